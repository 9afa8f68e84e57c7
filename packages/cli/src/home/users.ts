// The users and roles of a home file. They are statements of the mesh's authority, so each change takes the caller's password.
import { isDeepStrictEqual } from "node:util";
import { listRoles, listUsers, putRole, removeRole, updateUser } from "@pi-controller/access/contract";
import { askPassword, type Caller } from "@pi-controller/cli-kit";
import { displayNameSchema, MeshError, roleNameSchema, userNameSchema } from "@pi-controller/schema";
import * as z from "zod";
import { ifAllowed } from "../if-answered.ts";
import { changesBetween } from "../output/changes.ts";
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

/** A file changes users. It adds none, since each chooses a password, and it deletes none. */
export const users: Section<HomeUser> = {
  key: "users",
  noun: "user",
  schema: homeUserSchema,
  needsPassword: ["saves"],
  details,
  satisfies: (stored, wanted) => isDeepStrictEqual(comparable(stored), comparable(wanted)),
  accessFor: () => ({ verb: "update", resource: "users", anyName: true }),
  obstacle: (_user, before) => (before === undefined ? "Run: pictl users invite" : undefined),
  load: async (mesh) =>
    (await usersOf(mesh)).map(({ disabled, displayName, name, roles }) => ({
      name,
      ...(displayName !== undefined && { displayName }),
      roles,
      disabled,
    })),
  async save(mesh, { disabled, displayName = null, name, roles }, before, environment) {
    const user = (await usersOf(mesh)).find((each) => each.name === name);
    if (user === undefined) throw new MeshError("NOT_FOUND", `There is no user named ${name}`);
    // Only what the plan has shown, so that a change made since then stays.
    return mesh.call(updateUser, {
      id: user.id,
      ...(displayName !== (before?.displayName ?? null) && { displayName }),
      ...(!isDeepStrictEqual(roles, before?.roles) && { roles }),
      ...(disabled !== before?.disabled && { disabled }),
      password: await askPassword(environment),
    });
  },
};

async function usersOf(mesh: Caller) {
  return (await ifAllowed(mesh.call(listUsers, {})))?.items ?? [];
}

function comparable({ disabled, displayName, name, roles }: HomeUser): object {
  return { displayName: displayName ?? name, roles: new Set(roles), disabled };
}
