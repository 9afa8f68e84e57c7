// Carries the rights to a device over to its new name.
import { isDeepStrictEqual } from "node:util";
import { putRole } from "@pi-controller/access/contract";
import type { Renaming } from "@pi-controller/device-model";
import type { MeshContext } from "@pi-controller/feature";
import type { CallContext } from "@pi-controller/procedures";
import { fieldError, MAX_NAMES_PER_RULE, MeshError, type Resource, type Rule } from "@pi-controller/schema";
import type { Trust } from "@pi-controller/trust";
import {
  coveredBy,
  draftRenamedGrants,
  publishRenamedGrants,
  type RenamedGrantDraft,
} from "@pi-controller/trust/renamed-tokens";
import type { MemberSecurity } from "./security.ts";

export interface GrantsComponents extends Pick<MeshContext, "calls" | "logger"> {
  readonly trust: Pick<Trust, "now" | "publish" | "sign" | "view">;
  readonly security: Pick<MemberSecurity, "unlockUser" | "withAuthority">;
  /** Those whose names refer to devices. */
  readonly resources: readonly Resource[];
}

interface RoleEdit {
  readonly name: string;
  readonly before: Rule[];
  readonly after: Rule[];
}

type Undo = () => Promise<void>;

/**
 * Adds the new name to each role and API token that has the old one, as the caller. With an admin's password, it also
 * adds it to the rights that former authors' records keep.
 *
 * @returns a function that puts them back as they were, and never rejects
 * @throws MeshError INVALID_ARGUMENT if one has to follow, and there is no password; PERMISSION_DENIED for another user's token,
 *   unless the caller is an admin; as `roles.put`. The others are put back first
 */
export async function renameGrants(
  components: GrantsComponents,
  renaming: Renaming,
  password: string | undefined,
  call: CallContext,
): Promise<{ readonly undo: Undo }> {
  const { logger, resources, trust } = components;
  const steps: Undo[] = [];
  async function undo(): Promise<void> {
    for (const step of steps)
      await step().catch((error: unknown) =>
        logger.warn(
          { device: renaming.to, error },
          "A role or API token keeps the name that a device was to get",
        ),
      );
  }
  try {
    for (const edit of roleEdits(components, renaming))
      steps.push(await saveRole(components, edit, requirePassword(password, `the role ${edit.name}`), call));
    const grants = draftRenamedGrants(trust, resources, renaming);
    if (grants.length > 0)
      steps.push(await extendTokens(components, grants, requirePassword(password, "an API token"), call));
    if (password !== undefined && isAdmin(components, call))
      steps.push(await extendKeptRights(components, renaming, password, call));
  } catch (error) {
    await undo();
    throw error;
  }
  return { undo };
}

/** Whether any role, and any API token, names this device. */
export function grantsNaming(
  { resources, trust: { view } }: GrantsComponents,
  name: string,
): { readonly roles: boolean; readonly tokens: boolean } {
  return {
    roles: [...view.roles.values()].some(({ rules }) => namesDevice(rules, resources, name)),
    tokens: [...view.apiTokens.values()].some(
      ({ revoked, scope }) => !revoked && namesDevice(scope ?? [], resources, name),
    ),
  };
}

function requirePassword(password: string | undefined, holder: string): string {
  if (password !== undefined) return password;
  throw fieldError("Cannot rename the device", "password", `is required, because ${holder} names it`);
}

async function saveRole(
  { calls, trust }: GrantsComponents,
  { after, before, name }: RoleEdit,
  password: string,
  call: CallContext,
): Promise<Undo> {
  await calls.call(putRole, { name, rules: after, password }, call);
  return async () => {
    // An edit that somebody has made since must stand.
    if (isDeepStrictEqual(trust.view.roles.get(name)?.rules, after))
      await calls.call(putRole, { name, rules: before, password }, call);
  };
}

/** As for a revocation, users sign for their own tokens, and the authority for those of others. */
async function extendTokens(
  components: GrantsComponents,
  grants: readonly RenamedGrantDraft[],
  password: string,
  call: CallContext,
): Promise<Undo> {
  const { security, trust } = components;
  const { userId } = call.requester;
  if (grants.every(({ user }) => user === userId))
    return publishRenamedGrants(trust, grants, await security.unlockUser(password, call));
  if (!isAdmin(components, call))
    throw new MeshError(
      "PERMISSION_DENIED",
      "Only an admin can rename this device, because another user's API token names it",
    );
  return security.withAuthority(password, call, (key) => publishRenamedGrants(trust, grants, key));
}

/** A list keeps its time, because a theft ends those that were issued before it. */
async function extendKeptRights(
  { resources, security, trust }: GrantsComponents,
  renaming: Renaming,
  password: string,
  call: CallContext,
): Promise<Undo> {
  const edits = (trust.view.keptSignatures ?? []).flatMap((before) => {
    // Only its author can sign a list without rules.
    if (before.rules === null) return [];
    const rules = renamed(before.rules, resources, renaming);
    const after = { ...before, rules, scope: before.scope && renamed(before.scope, resources, renaming) };
    return isDeepStrictEqual(after, before) ? [] : [{ after, before }];
  });
  if (edits.length === 0) return async () => {};
  return security.withAuthority(password, call, async (key) => {
    const restored = edits.map(({ before }) => trust.sign({ ...before, version: before.version + 2 }, [key]));
    await trust.publish(
      edits.map(({ after }) => trust.sign({ ...after, version: after.version + 1 }, [key])),
    );
    return () => trust.publish(restored);
  });
}

function isAdmin({ trust }: GrantsComponents, { requester: { userId } }: CallContext): boolean {
  return userId !== null && trust.view.users.get(userId)?.roles.includes("admin") === true;
}

function roleEdits({ resources, trust }: GrantsComponents, renaming: Renaming): RoleEdit[] {
  return [...trust.view.roles.values()]
    .map(({ name, rules }) => ({ name, before: [...rules], after: renamed(rules, resources, renaming) }))
    .filter(({ after, before }) => !isDeepStrictEqual(after, before));
}

function renamed(rules: readonly Rule[], resources: readonly Resource[], { from, to }: Renaming): Rule[] {
  return rules.flatMap((rule) => withNewName(rule, coveredBy(rule, resources, from), to, rules));
}

function namesDevice(rules: readonly Rule[], resources: readonly Resource[], name: string): boolean {
  return rules.some((rule) => coveredBy(rule, resources, name).length > 0);
}

/**
 * A rule that covers other resources too gets a companion, so that their objects of the new name gain nothing.
 *
 * @param all the rules of its role, which have the companion already if a rename is repeated
 */
function withNewName(rule: Rule, covered: Resource[], to: string, all: readonly Rule[]): Rule[] {
  const { names = [], resources } = rule;
  const companion = { ...rule, resources: covered, names: [to] };
  if (covered.length === 0 || names.includes(to) || all.some((each) => isDeepStrictEqual(each, companion)))
    return [rule];
  const fits = names.length < MAX_NAMES_PER_RULE && resources.every((each) => covered.includes(each));
  return fits ? [{ ...rule, names: [...names, to] }] : [rule, companion];
}
