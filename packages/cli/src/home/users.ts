// The users, roles and API tokens of a home file. They are statements of the mesh's authority, so each change takes the caller's password.
import { isDeepStrictEqual } from "node:util";
import {
  createUser,
  listApiTokens,
  listRoles,
  listUsers,
  putRole,
  removeRole,
  updateUser,
} from "@pi-controller/access/contract";
import { askPassword, type Caller } from "@pi-controller/cli-kit";
import { secretVariableOf } from "@pi-controller/procedures/resource-file";
import {
  displayNameSchema,
  MeshError,
  parseInput,
  roleNameSchema,
  userNameSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import { LOGIN_TOKEN_PREFIX } from "../connection/login.ts";
import { ifAllowed } from "../if-answered.ts";
import { changesBetween } from "../output/changes.ts";
import type { DeclaredItem } from "./declared.ts";
import type { Item, Section } from "./section.ts";

const details = (item: Item, before: Item | undefined) => (before ? changesBetween(before, item) : []);

const homeRoleSchema = z.strictObject({
  name: putRole.input.shape.name,
  description: z.string().max(200).default("").describe("What the role is for"),
  rules: putRole.input.shape.rules,
});

export const roles: Section<z.infer<typeof homeRoleSchema>> = {
  key: "roles",
  noun: "role",
  schema: homeRoleSchema,
  needsPassword: ["deletions", "saves"],
  isPrunedLast: true,
  details,
  accessFor: (verb, { name }) => ({ verb: verb === "delete" ? verb : "update", resource: "roles", name }),
  async load(mesh) {
    const { items = [] } = (await ifAllowed(mesh.call(listRoles, {}))) ?? {};
    return items
      .filter(({ builtIn }) => !builtIn)
      .map(({ description, name, rules }) => ({ name, description, rules }));
  },
  save: async (mesh, role, _before, environment) =>
    mesh.call(putRole, { ...role, password: await askPassword(environment) }),
  remove: async (mesh, { name }, environment) =>
    mesh.call(removeRole, { name, password: await askPassword(environment) }),
};

const homeUserSchema = z.strictObject({
  name: userNameSchema.describe("The name with which the user logs in"),
  displayName: displayNameSchema.optional().describe("The name that people see"),
  roles: z.array(roleNameSchema).max(32).describe("All of the user's roles"),
  disabled: z.boolean().default(false).describe("Keep the user from logging in"),
});
type HomeUser = z.infer<typeof homeUserSchema>;

const passwordVariable = ({ name }: Item): string => secretVariableOf("user", name);

/** A file sets only a user's first password, and deletes no user. */
export const users: Section<HomeUser> = {
  key: "users",
  noun: "user",
  schema: homeUserSchema,
  needsPassword: ["saves"],
  details: (user, before) => (before ? details(user, before) : [`password: from ${passwordVariable(user)}`]),
  satisfies: (stored, wanted) => isDeepStrictEqual(comparable(stored), comparable(wanted)),
  accessFor: (verb) => ({ verb, resource: "users", ...(verb === "update" && { anyName: true }) }),
  obstacle: (user, before, env) =>
    before === undefined && !env[passwordVariable(user)]
      ? `Put a first password in ${passwordVariable(user)}, or run: pictl users invite`
      : undefined,
  async preview(_mesh, user, before, env) {
    const variable = passwordVariable(user);
    if (before === undefined)
      parseInput(z.object({ [variable]: createUser.input.shape.newPassword }), env, "user");
    return user;
  },
  load: async (mesh) =>
    (await usersOf(mesh)).map(({ disabled, displayName, name, roles }) => ({
      name,
      ...(displayName !== undefined && { displayName }),
      roles,
      disabled,
    })),
  async save(mesh, wanted, before, environment) {
    const { disabled, displayName = null, name, roles } = wanted;
    const password = await askPassword(environment);
    if (before === undefined) {
      const newPassword = environment.env[passwordVariable(wanted)] ?? "";
      const { id } = await mesh.call(createUser, {
        name,
        ...(displayName && { displayName }),
        roles,
        newPassword,
        password,
      });
      return disabled && mesh.call(updateUser, { id, disabled, password });
    }
    const user = (await usersOf(mesh)).find((each) => each.name === name);
    if (user === undefined) throw new MeshError("NOT_FOUND", `There is no user named ${name}`);
    // Only what the plan has shown, so that a change made since then stays.
    return mesh.call(updateUser, {
      id: user.id,
      ...(displayName !== (before.displayName ?? null) && { displayName }),
      ...(!isDeepStrictEqual(roles, before.roles) && { roles }),
      ...(disabled !== before.disabled && { disabled }),
      password,
    });
  },
};

const homeTokenSchema = z.strictObject({
  user: userNameSchema.describe("The user in whose name it acts"),
  name: z.string().min(1).max(100).describe("What its user called it"),
  scope: putRole.input.shape.rules.optional().describe("Its rights, if it has fewer than its user"),
});
type HomeToken = z.infer<typeof homeTokenSchema>;

const tokenItem = (fields: HomeToken): DeclaredItem<HomeToken> => ({
  name: `${fields.user}/${fields.name}`,
  fields,
});

/** A token is shown only once, so a file only lists it. It has neither id nor dates, so that a token's successor still matches. */
export const apiTokens: Section<DeclaredItem<HomeToken>> = {
  key: "apiTokens",
  noun: "API token",
  schema: homeTokenSchema,
  keyFields: ["user", "name"],
  read: tokenItem,
  write: ({ fields }) => fields,
  obstacle: () => "Its user runs: pictl account api-tokens create",
  async load(mesh) {
    const listed =
      (await ifAllowed(mesh.call(listApiTokens, { all: "true" }))) ??
      (await ifAllowed(mesh.call(listApiTokens, {})));
    const tokens = (listed?.items ?? [])
      .filter(({ name, state }) => state === "valid" && !name.startsWith(LOGIN_TOKEN_PREFIX))
      .toSorted((one, other) => Date.parse(one.createdAt) - Date.parse(other.createdAt))
      .map(({ name, scope, userName }) => tokenItem({ user: userName, name, ...(scope && { scope }) }));
    // Of several with one name, the newest counts.
    return [...new Map(tokens.map((token) => [token.name, token])).values()];
  },
};

async function usersOf(mesh: Caller) {
  return (await ifAllowed(mesh.call(listUsers, {})))?.items ?? [];
}

function comparable({ disabled, displayName, name, roles }: HomeUser): object {
  return { displayName: displayName ?? name, roles: new Set(roles), disabled };
}
