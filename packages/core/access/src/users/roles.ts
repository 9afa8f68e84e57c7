import { hash } from "node:crypto";
import { requireRevision } from "@pi-controller/procedures";
import {
  type Confirmation,
  isBuiltInRole,
  isReservedRole,
  MeshError,
  parseInput,
  type RoleChange,
  type RoleView,
  requireKnownResources,
  roleNameSchema,
} from "@pi-controller/schema";
import {
  type AuthorityKey,
  coversRules,
  type Keyring,
  type StatementOf,
  type Trust,
  type TrustView,
} from "@pi-controller/trust";
import { effectiveRules } from "../authorize.ts";
import type { Acting } from "../caller.ts";
import { keepSignatures, type ValidSignatures } from "../tokens/withdrawal.ts";
import { WITHDRAWAL_LEAD, withOwnAuthority } from "./user-rules.ts";

export interface RolesComponents {
  readonly trust: Pick<Trust, "view" | "sign" | "publish" | "nextVersion" | "now">;
  readonly validSignatures: ValidSignatures;
  readonly keyring: Pick<Keyring, "unlockAuthority">;
}

export const MAX_ROLES = 200;
/** Maximum number of users that the error for a role in use lists. */
const MAX_NAMED = 5;

export function listRoles({ accessModel, roles }: Pick<TrustView, "accessModel" | "roles">): RoleView[] {
  const builtIn = Object.entries(accessModel.builtInRoles).map(([name, { description, rules }]) => ({
    name,
    description,
    rules: [...rules],
    builtIn: true,
  }));
  const custom = [...roles.values()]
    .filter(({ name }) => !isReservedRole(name))
    .toSorted((one, other) => (one.name < other.name ? -1 : 1))
    .map(({ name, description, rules }) => ({ name, description, rules, builtIn: false }));
  return [...builtIn.filter(({ name }) => isReservedRole(name) || !roles.has(name)), ...custom];
}

/** The entity tag, which is `none` if the role does not exist. */
export function revisionOfRole(role: Pick<RoleView, "description" | "rules"> | undefined): string {
  if (role === undefined) return "none";
  // The order of a rule's fields depends on who has parsed it.
  const rules = role.rules.map((rule) =>
    Object.entries(rule).sort(([one], [other]) => (one < other ? -1 : 1)),
  );
  return hash("sha256", JSON.stringify([role.description, rules])).slice(0, 16);
}

/**
 * Creates or replaces a role. Only the built-in `admin` makes a user a keeper of the authority, whatever a custom role allows.
 */
export async function putRole(
  components: RolesComponents,
  name: string,
  change: RoleChange,
  acting: Acting,
): Promise<RoleView> {
  const { keyring, trust } = components;
  requireKnownResources(trust.view.accessModel, { field: "rules", subject: "role" }, change.rules);
  if (isReservedRole(parseInput(roleNameSchema, name, "role name"))) throw builtInError(name);
  const before = unchangedRole(trust, name, acting);
  if (before === undefined && trust.view.roles.size >= MAX_ROLES) {
    throw new MeshError(
      "RESOURCE_EXHAUSTED",
      `There are already ${MAX_ROLES} roles: remove one that is no longer needed`,
    );
  }
  const description = await withOwnAuthority(keyring, acting, change.password, async (authority) => {
    const users = [...trust.view.users.values()]
      .filter(({ roles }) => roles.includes(name))
      .map(({ id }) => id);
    // A custom role may take the place of a built-in one.
    if (users.length > 0 && !coversRules(change.rules, effectiveRules([name], trust.view, null)))
      await keepSignatures(components, { users, stolen: acting.stolen }, authority);
    const current = unchangedRole(trust, name, acting);
    const description = change.description ?? current?.description ?? "";
    await publishRole(trust, { name, description, rules: change.rules, deleted: false }, authority);
    return description;
  });
  return { name, description, rules: change.rules, builtIn: false };
}

export async function removeRole(
  { trust, keyring }: RolesComponents,
  name: string,
  { password }: Confirmation,
  acting: Acting,
): Promise<void> {
  const before = unchangedRole(trust, name, acting);
  if (before === undefined)
    throw isBuiltInRole(name) ? builtInError(name) : new MeshError("NOT_FOUND", `Role ${name} not found`);
  const users = [...trust.view.users.values()].filter(({ roles }) => roles.includes(name));
  if (users.length > 0) {
    const named = users.slice(0, MAX_NAMED).map((user) => user.name);
    const rest = users.length > MAX_NAMED ? ` and ${users.length - MAX_NAMED} more` : "";
    throw new MeshError("FAILED_PRECONDITION", `Role ${name} is still used by ${named.join(", ")}${rest}`);
  }
  const { description } = before;
  await withOwnAuthority(keyring, acting, password, (authority) => {
    unchangedRole(trust, name, acting);
    return publishRole(trust, { name, description, rules: [], deleted: true }, authority);
  });
}

/** Call it again after the password is checked, since a change may arrive meanwhile. @throws MeshError for a stale revision */
function unchangedRole({ view }: RolesComponents["trust"], name: string, acting: Acting) {
  const role = view.roles.get(name);
  requireRevision(revisionOfRole(role), `The role ${name}`, acting);
  return role;
}

function publishRole(
  trust: RolesComponents["trust"],
  role: Pick<StatementOf<"role">, "deleted" | "description" | "name" | "rules">,
  authority: AuthorityKey,
): Promise<void> {
  const withdraws = role.deleted || !coversRules(role.rules, trust.view.roles.get(role.name)?.rules ?? []);
  const version = trust.nextVersion(`role/${role.name}`) + (withdraws ? WITHDRAWAL_LEAD : 0);
  return trust.publish([trust.sign({ kind: "role", ...role, version }, [authority])]);
}

function builtInError(name: string): MeshError {
  return new MeshError("FAILED_PRECONDITION", `Role ${name} is built in and cannot be changed`);
}
