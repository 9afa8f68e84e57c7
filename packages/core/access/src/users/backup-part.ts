import { isDeepStrictEqual } from "node:util";
import {
  type BackupPart,
  type Difference,
  describeChanges,
  type PartRestoreRequest,
} from "@pi-controller/feature/backup";
import { fieldError, type RoleView, type UserView } from "@pi-controller/schema";
import { type StatementOf, savedStatements, type Trust, verifySaved } from "@pi-controller/trust";
import * as z from "zod";
import { createUser, listRoles, listUsers, putRole, updateUser } from "../contract/index.ts";

/**
 * The signed statements about users, roles, API tokens and members. The part has no `restore`, because a restored mesh is
 * founded from these statements: see `refoundMesh`.
 */
export function usersBackupPart(trust: Pick<Trust, "envelopes">): BackupPart<readonly unknown[]> {
  return {
    name: "users",
    description: "Users and roles",
    needsPassword: true,
    schema: z.array(z.unknown()),
    save: () => savedStatements(trust),
    async compare(statements, request) {
      const { calls, context, origin } = request;
      const { view } = verifySaved(statements, origin.meshId, origin.node);
      const { items: currentUsers } = await calls.call(listUsers, {}, context);
      const { items: currentRoles } = await calls.call(listRoles, {}, context);
      const users = [...view.users.values()].filter(({ deleted }) => !deleted);
      const roles = [...view.roles.values()];
      return {
        names: [...users, ...roles].map(({ name }) => name),
        // Roles come first, because a user can only be given a role that exists.
        differences: [
          ...roles.flatMap((role) => compareRole(role, currentRoles, request) ?? []),
          ...users.flatMap((user) => compareUser(user, currentUsers, request) ?? []),
        ],
      };
    },
  };
}

function compareRole(
  { deleted, description, name, rules }: StatementOf<"role">,
  roles: readonly RoleView[],
  request: PartRestoreRequest,
): Difference | undefined {
  const current = roles.find((role) => role.name === name);
  const hasSameRights = isDeepStrictEqual(current?.rules, rules);
  const changes =
    current === undefined
      ? ["Add the role again"]
      : [hasSameRights ? undefined : "Restore the role's rights", describeChanges(current, { description })];
  const change = changes.filter((each) => each !== undefined).join("; ");
  if (deleted || change === "") return undefined;
  const role = { name, description, rules };
  return {
    name,
    change,
    validate: () => ownPassword(request),
    apply: () => request.calls.call(putRole, { ...role, password: ownPassword(request) }, request.context),
  };
}

function compareUser(
  user: StatementOf<"user">,
  users: readonly UserView[],
  request: PartRestoreRequest,
): Difference | undefined {
  const { disabled, displayName, name, oidcSubject, roles } = user;
  const current = users.find((each) => each.name === name);
  if (current === undefined) return recreateUser(user, request);
  const saved = { roles: [...roles], disabled, displayName: displayName ?? null, oidcSubject };
  const change = describeChanges(current, saved);
  if (change === undefined) return undefined;
  const { calls, context } = request;
  return {
    name,
    change,
    validate: () => ownPassword(request),
    apply: () =>
      calls.call(updateUser, { id: current.id, ...saved, password: ownPassword(request) }, context),
  };
}

function recreateUser(
  { disabled, displayName, name, oidcSubject, roles }: StatementOf<"user">,
  request: PartRestoreRequest,
): Difference {
  const { calls, context } = request;
  const passwords = () => ({
    password: ownPassword(request),
    newPassword: request.newPassword ?? missing("newPassword", `choose a password for ${name}`),
  });
  const user = {
    name,
    roles: [...roles],
    oidcSubject,
    ...(displayName === undefined ? {} : { displayName }),
  };
  return {
    name,
    change: `Add the user again, with a new password and ${describeRoles(roles)}`,
    validate: passwords,
    async apply() {
      const { id } = await calls.call(createUser, { ...user, ...passwords() }, context);
      if (disabled) await calls.call(updateUser, { id, disabled, password: ownPassword(request) }, context);
    },
  };
}

function describeRoles(roles: readonly string[]): string {
  if (roles.length === 0) return "no role";
  return `the role${roles.length === 1 ? "" : "s"} ${roles.join(", ")}`;
}

function ownPassword({ password }: PartRestoreRequest): string {
  return password ?? missing("password", "enter your own password");
}

function missing(field: string, message: string): never {
  throw fieldError(`Cannot restore users: ${field}`, field, message);
}
