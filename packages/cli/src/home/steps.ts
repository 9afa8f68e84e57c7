// The calls that carry out a plan, and their order.
import type { Caller, Environment } from "@pi-controller/cli-kit";
import { type NewDevice, sidesOf } from "@pi-controller/devices/contract";
import { setLocation } from "@pi-controller/nodes/contract";
import { devicesOf, type RuleSpec } from "@pi-controller/rules/contract";
import { MeshError } from "@pi-controller/schema";
import { type BlockRole, blockedBy, blockRoleOf } from "./blocks.ts";
import { changeZone } from "./other-zones.ts";
import type { Plan } from "./plan.ts";
import type { Item, Section } from "./section.ts";
import { devices, rules, sections } from "./sections.ts";

export interface Step extends Partial<BlockRole> {
  readonly description: string;
  readonly run: () => Promise<unknown>;
}

/** Deletions come first, because they free pins. */
export function stepsOf(plan: Plan, mesh: Caller, environment: Environment): Step[] {
  const deletions = sections.toReversed().flatMap((section) =>
    plan.of(section).deletions.map((before) => ({
      ...roleOf(plan, section, { before }),
      description: `delete ${section.noun} ${before.name}`,
      run: () => section.remove(mesh, before.name, environment),
    })),
  );
  const saves = sections.flatMap((section) =>
    plan.of(section).saves.map(({ before, label, node, request, spec }) => ({
      ...roleOf(plan, section, { before, spec }),
      description: `${before === undefined ? "create" : "update"} ${label} (line ${node.line})`,
      run: () => section.save(mesh, request ?? spec, before, environment),
    })),
  );
  const { location, timeZone } = plan;
  const settings: Step[] = [];
  if (timeZone !== undefined)
    settings.push({
      description: "set the time zone",
      run: async () => environment.terminal.note(await changeZone(mesh, timeZone)),
    });
  if (location !== undefined)
    settings.push({ description: "set the location", run: () => mesh.call(setLocation, { location }) });
  return [...settings, ...deletions, ...saves];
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

/**
 * A step that is refused is tried again after the others, since one of them may free its pin or create what it refers to. A step that
 * exposes an output waits until the plan's blocks of that output are saved.
 *
 * @throws MeshError that names the steps that were refused or held back
 */
export async function carryOut(steps: readonly Step[]): Promise<void> {
  const pending = new Set(steps);
  const blocks = steps.filter(({ protects = [] }) => protects.length > 0);
  const refused = new Map<Step, MeshError>();
  const waits = ({ exposes = [] }: Step): boolean =>
    blocks.some((block) => pending.has(block) && exposes.some((output) => block.protects?.includes(output)));
  const attempt = async (step: Step): Promise<void> => {
    refused.delete(step);
    try {
      await step.run();
      pending.delete(step);
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      refused.set(step, error);
      if (!["ALREADY_EXISTS", "FAILED_PRECONDITION", "INVALID_ARGUMENT"].includes(error.code))
        throw failure(error);
    }
  };
  const failure = ({ code, details }: MeshError): MeshError => {
    const lines = [
      ...[...refused].map(([{ description }, { message }]) => `Could not ${description}: ${message}`),
      ...[...pending]
        .filter(waits)
        .map(({ description }) => `Did not ${description}, because a block of its output is not saved.`),
      `Made ${steps.length - pending.size} of ${count(steps.length, "change")}. Apply the file again to make the rest.`,
    ];
    return new MeshError(code, lines.join("\n"), details);
  };
  while (pending.size > 0) {
    const before = pending.size;
    for (const step of pending) if (!waits(step)) await attempt(step);
    if (pending.size < before) continue;
    const last = [...refused.values()].at(-1);
    if (last !== undefined) throw failure(last);
    // Rules that each block what another one sets wait for each other, so one has to go first.
    for (const step of blocks.filter((block) => pending.has(block)).slice(0, 1)) await attempt(step);
  }
}

export function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? "" : "s"}`;
}
