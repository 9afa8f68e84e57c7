// Carries the rights to a device over to its new name.
import { isDeepStrictEqual } from "node:util";
import { putRole } from "@pi-controller/access/contract";
import type { Renaming } from "@pi-controller/device-model";
import type { MeshContext } from "@pi-controller/feature";
import type { CallContext } from "@pi-controller/procedures";
import { fieldError, type Resource, type Rule } from "@pi-controller/schema";
import type { TrustView } from "@pi-controller/trust";

const MAX_NAMES_PER_RULE = 64;

export interface GrantsComponents extends Pick<MeshContext, "calls" | "logger"> {
  readonly trust: { readonly view: Pick<TrustView, "apiTokens" | "roles"> };
  /** Those whose names refer to devices. */
  readonly resources: readonly Resource[];
}

interface RoleEdit {
  readonly name: string;
  readonly before: Rule[];
  readonly after: Rule[];
}

/**
 * Adds the new name to each role that has the old one, as the caller. A token's scope is signed for good, so it cannot follow.
 *
 * @returns a warning for each such token, and a function that puts the roles back as they were
 * @throws MeshError INVALID_ARGUMENT if a role has to be saved, and there is no password; as `roles.put`, after putting back the others
 */
export async function renameGrants(
  components: GrantsComponents,
  renaming: Renaming,
  password: string | undefined,
  call: CallContext,
): Promise<{ readonly warnings: string[]; undo(): Promise<void> }> {
  const { calls, logger, trust } = components;
  const saved: RoleEdit[] = [];
  async function put(name: string, rules: Rule[]): Promise<void> {
    if (password === undefined)
      throw fieldError(
        "Cannot rename the device",
        "password",
        `is required, because the role ${name} names it`,
      );
    await calls.call(putRole, { name, rules, password }, call);
  }
  async function undo(): Promise<void> {
    for (const { after, before, name } of saved) {
      // An edit that somebody has made since must stand.
      if (!isDeepStrictEqual(trust.view.roles.get(name)?.rules, after)) continue;
      await put(name, before).catch((error: unknown) =>
        logger.warn({ role: name, error }, "A role keeps the name that a device was to get"),
      );
    }
  }
  try {
    for (const edit of roleEdits(components, renaming)) {
      await put(edit.name, edit.after);
      saved.push(edit);
    }
  } catch (error) {
    await undo();
    throw error;
  }
  return { warnings: tokenWarnings(components, renaming.from), undo };
}

/** Whether any role names this device. */
export function isInRole({ resources, trust }: GrantsComponents, name: string): boolean {
  return [...trust.view.roles.values()].some(({ rules }) => namesDevice(rules, resources, name));
}

function roleEdits({ resources, trust }: GrantsComponents, { from, to }: Renaming): RoleEdit[] {
  return [...trust.view.roles.values()]
    .map(({ name, rules }) => ({
      name,
      before: [...rules],
      after: rules.flatMap((rule) => withNewName(rule, coveredBy(rule, resources, from), to, rules)),
    }))
    .filter(({ after, before }) => !isDeepStrictEqual(after, before));
}

function tokenWarnings({ resources, trust }: GrantsComponents, from: string): string[] {
  return [...trust.view.apiTokens.values()]
    .filter(({ revoked, scope }) => !revoked && namesDevice(scope ?? [], resources, from))
    .map(
      ({ name }) =>
        `The API token ${name} was limited to ${from}, and has lost that right. Create a new token`,
    );
}

function namesDevice(rules: readonly Rule[], resources: readonly Resource[], name: string): boolean {
  return rules.some((rule) => coveredBy(rule, resources, name).length > 0);
}

/** Those of the resources for which a rule lists this name. */
function coveredBy(
  { names = [], resources: own }: Rule,
  resources: readonly Resource[],
  name: string,
): Resource[] {
  return names.includes(name) ? resources.filter((each) => own.includes(each) || own.includes("*")) : [];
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
