// The calls that carry out a plan, and their order.
import type { Caller, Environment } from "@pi-controller/cli-kit";
import { type NewDevice, sidesOf } from "@pi-controller/devices/contract";
import { devicesOf, type RuleSpec } from "@pi-controller/rules/contract";
import { type BlockRole, blockedBy, blockRoleOf } from "./blocks.ts";
import { actionOf, type Plan } from "./plan.ts";
import type { Batchable, Item, Section } from "./section.ts";
import type { Save } from "./section-plan.ts";
import { devices, rules, sections } from "./sections.ts";

export interface Step extends Partial<BlockRole> {
  readonly description: string;
  readonly run: () => Promise<unknown>;
  /** Set if a batch can take the place of `run`. */
  readonly batch?: Batchable | undefined;
}

/** Deletions come first, because they free pins. */
export function stepsOf(plan: Plan, mesh: Caller, environment: Environment): Step[] {
  const deletionsOf = (section: Section): Step[] =>
    plan.of(section).deletions.map((before) => ({
      ...roleOf(plan, section, { before }),
      description: `delete ${section.noun} ${before.name}`,
      run: async () => section.remove?.(mesh, before, environment),
    }));
  const first = sections.filter(({ isPrunedLast }) => !isPrunedLast).toReversed();
  const last = sections.filter(({ isPrunedLast }) => isPrunedLast);
  const saves = sections
    .flatMap((section) => plan.of(section).saves.map((save) => ({ section, save })))
    .toSorted((one, other) => Number(isSavedLast(one)) - Number(isSavedLast(other)))
    .map(({ save, section }) => {
      const { before, node, request, spec } = save;
      return {
        ...roleOf(plan, section, { before, spec }),
        description: `${actionOf(section, save)} (line ${node.line})`,
        run: async () => section.save?.(mesh, request ?? spec, before, environment),
        batch: section.batchable?.(request ?? spec, before),
      };
    });
  return [...first.flatMap(deletionsOf), ...saves, ...last.flatMap(deletionsOf)];
}

/** A setting keeps its place before the time zone. It refers only to nodes and roles, which come earlier. */
function isSavedLast({ save, section }: { readonly save: Save; readonly section: Section }): boolean {
  return save.needsOthers === true && section.keyFields?.length !== 0;
}

function roleOf(
  plan: Plan,
  section: Section,
  { before, spec }: { readonly before: Item | undefined; readonly spec?: Item },
): Partial<BlockRole> {
  if (section === rules)
    return blockRoleOf(plan, before as RuleSpec | undefined, spec as RuleSpec | undefined);
  const sides = section === devices && spec !== undefined ? sidesOf(spec as NewDevice) : [];
  if (sides.length === 0) return {};
  // A thermostat cannot wait for a block that names it.
  const isNamed = plan
    .of(rules)
    .saves.some((save) => blockedBy(save.spec).length > 0 && devicesOf(save.spec).includes(spec?.name ?? ""));
  return isNamed ? {} : { exposes: sides.map(({ output }) => output) };
}

export function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? "" : "s"}`;
}
