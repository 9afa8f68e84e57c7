import { demand, type Requester } from "@pi-controller/procedures";
import type { Access } from "@pi-controller/schema";
import {
  blocksOf,
  devicesOf,
  type RuleSpec,
  rightsOf,
  rightsToChange,
  rightsToRun,
} from "./contract/index.ts";
import type { RulesComponents } from "./ports.ts";
import { publishedRules } from "./published.ts";

type Components = Pick<RulesComponents, "devices" | "documents" | "evidence" | "nodes" | "rights">;

/** A new rule has no `before`, and one that is being deleted or disabled has no `after`. */
export interface RuleChange {
  readonly before?: RuleSpec | undefined;
  /** The signature of `before`, which identifies its author. */
  readonly signature?: string | undefined;
  readonly after?: RuleSpec | undefined;
}

/**
 * Checks the rights to everything that a change of a rule starts or ends. Both the user's node and the rule's nodes call it:
 * only the latter have the genuine rule, but they may be down.
 *
 * @throws MeshError PERMISSION_DENIED
 */
export function demandEffects(components: Components, requester: Requester, change: RuleChange): void {
  for (const access of rightsFor(components, requester, change)) demand(requester, access);
}

/** Whether the user could still delete a rule once the grants that name it or its thermostat have ended. */
export function mayDeleteWithoutGrants(
  components: Components,
  requester: Requester,
  before: RuleSpec,
): boolean {
  const names = [before.name, deviceOfRule(components, before.name)];
  const needed: Access[] = [
    { verb: "delete", resource: "rules", name: before.name },
    ...rightsFor(components, requester, { before }),
  ];
  return needed.every(
    ({ name, ...unnamed }) => !names.includes(name) || requester.refusal(unnamed) === undefined,
  );
}

/**
 * An author who cannot lift blocks may still take back their own. Any other author needs that right in this very request, so
 * that an admin's limited token cannot end the admin's blocks.
 */
function rightsToEnd(
  { evidence, rights }: Components,
  requester: Requester,
  { before, signature }: RuleChange,
): Access[] {
  if (before === undefined) return [];
  const needed = rightsToChange(before, rights);
  if (signature === undefined || needed.every((access) => requester.refusal(access) === undefined))
    return needed;
  const { signer } = evidence.recallIntent(signature);
  if (signer === undefined || signer.userId !== requester.userId) return needed;
  return [...rightsToRun(before, rights), ...needed.filter((access) => signer.refusal(access) === undefined)];
}

function rightsFor(
  components: Components,
  requester: Requester,
  { after, before, signature }: RuleChange,
): Access[] {
  const { rights } = components;
  const losesThermostat = before?.thermostat !== undefined && wiringOf(before) !== wiringOf(after);
  // Rules refer to a sequence by name, so they also depend on a new one that takes that name.
  const sequence = [before, after].find((spec) => spec?.kind === "sequence");
  const changesSequence = sequence !== undefined && stepsOf(before) !== stepsOf(after);
  return [
    ...rightsToEnd(components, requester, { before, signature }),
    ...(losesThermostat
      ? rightsOfDependents(components, before.name, deviceOfRule(components, before.name))
      : []),
    ...(changesSequence ? rightsOfDependents(components, sequence.name, sequence.name) : []),
    ...(after === undefined ? [] : [...rightsOf(after, rights), ...rightsToOutrank(components, after)]),
  ];
}

/** The name of the device that stands for a thermostat rule or a sequence. */
export function deviceOfRule({ devices }: Pick<Components, "devices">, rule: string): string | undefined {
  return devices.list().find(({ definedByRule }) => definedByRule === rule)?.name;
}

function stepsOf(spec: RuleSpec | undefined): string {
  return JSON.stringify([spec?.kind, spec?.enabled, spec?.actions]);
}

function wiringOf(spec: RuleSpec | undefined): string {
  return [
    spec?.enabled,
    spec?.thermostat?.output,
    spec?.thermostat?.sensor,
    spec?.thermostat?.channel,
  ].join();
}

function rightsOfDependents(components: Components, name: string, device: string | undefined): Access[] {
  return otherRules(components, name)
    .filter((other) => device !== undefined && devicesOf(other).includes(device))
    .flatMap((other) => rightsToChange(other, components.rights));
}

/** A second block can move a cover away from where the first one holds it. */
function rightsToOutrank(components: Components, spec: RuleSpec): Access[] {
  const { devices, rights } = components;
  const covers = blocksOf(spec).filter(({ device }) => devices.get(device)?.kind === "cover");
  if (covers.length === 0) return [];
  return otherRules(components, spec.name)
    .flatMap(blocksOf)
    .filter((other) => covers.some(({ device, value }) => device === other.device && value !== other.value))
    .map(({ device }) => rights.lifting(device));
}

function otherRules(components: Components, except: string): RuleSpec[] {
  return publishedRules(components)
    .map(({ spec }) => spec)
    .filter(({ enabled, name }) => enabled && name !== except);
}
