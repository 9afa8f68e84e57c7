// A sequence's stages are the actions between its waits. All of its nodes count them alike, whichever outputs they have.
import type { DeviceDirectory } from "@pi-controller/device-model";
import { type Action, type ActionOf, isOff, type RuleSpec, settingsOf } from "../contract/index.ts";
import { holdsValue, switchedOffBy } from "./sequence.ts";

type Devices = Pick<DeviceDirectory, "get" | "lastCommandOf" | "stateOf">;

/** Each stage but the last ends with the action that it waits for. */
export function stagesOf(actions: readonly Action[]): Action[][] {
  const stages: Action[][] = [[]];
  for (const action of actions) {
    stages.at(-1)?.push(action);
    if (action.type === "wait" || (action.type === "set" && action.wait === true)) stages.push([]);
  }
  return stages;
}

/** Such as "step 2 of 5 (Lawn)". */
export function describeStage(devices: Devices, stages: readonly Action[][], stage: number): string {
  const done = stages.slice(0, stage + 1).flat();
  const last = done.at(-1);
  const label = last?.type === "set" ? ` (${devices.get(last.device)?.displayName ?? last.device})` : "";
  return `step ${done.length} of ${stages.flat().length}${label}`;
}

/** The outputs of the sequences that it starts, and of those that they start. */
export function innerOutputsOf(outer: RuleSpec, all: readonly RuleSpec[]): string[] {
  const sequences = new Map(all.filter(({ kind }) => kind === "sequence").map((each) => [each.name, each]));
  const reached = new Set([outer]);
  const outputs = new Set<string>();
  for (const spec of reached) {
    for (const { device, value } of settingsOf(spec)) {
      const inner = sequences.get(device);
      if (inner !== undefined && !isOff(value)) reached.add(inner);
      if (inner === undefined && spec !== outer) outputs.add(device);
    }
  }
  return [...outputs];
}

/** Whether a rule's actions switch on a real output other than a light. */
export function startsEquipment(devices: Devices, { actions = [] }: RuleSpec): boolean {
  return actions.some((action) => {
    if (action.type !== "set" || isOff(action.value) || holdsValue(devices, action.device)) return false;
    const info = devices.get(action.device);
    return info?.kind !== "sequence" && info?.virtual !== true && info?.class !== "light";
  });
}

/** A run that ends early, as one of its nodes sees it. */
export interface Unfinished {
  readonly name: string;
  /** The actions that it has run on this node. */
  readonly done: readonly ActionOf<"set">[];
  /** The outputs that its remaining actions would switch off. */
  readonly pendingOff: readonly string[];
}

/** The outputs that it has on only for a while. They go off however it ends. */
export function temporaryOutputs(devices: Devices, run: Unfinished): string[] {
  const timed = ownActions(devices, run).filter(({ forSeconds }) => forSeconds !== undefined);
  const pending = run.pendingOff.filter((output) => run.done.some(({ device }) => device === output));
  return [...new Set([...pending, ...switchedOffBy(devices, timed)])];
}

/** The other outputs that it has switched on or set moving. A command to stop it switches those off too. */
export function startedOutputs(devices: Devices, run: Unfinished): string[] {
  const isStarted = ({ device, overSeconds, value }: ActionOf<"set">): boolean => {
    const { kind, virtual = false } = devices.get(device) ?? {};
    if (kind === "cover") return devices.stateOf(device).cover?.motion !== "stopped";
    if (virtual || holdsValue(devices, device)) return false;
    if (isOff(value)) return overSeconds !== undefined;
    // "Off, wait, on" has only put the output back, as when it power-cycles a router.
    return !isOff(run.done.find((each) => each.device === device)?.value ?? value);
  };
  return ownActions(devices, run)
    .filter(isStarted)
    .map(({ device }) => device);
}

/** Its pauses and timed targets that still apply. */
export function runningOverrides(devices: Devices, run: Unfinished): ActionOf<"set">[] {
  return ownActions(devices, run).filter(({ device, forSeconds, value }) => {
    const { source, until } = devices.stateOf(device).reason ?? {};
    if (forSeconds === undefined || until === undefined) return false;
    if (holdsValue(devices, device)) return source === "override";
    return isOff(value) && source === "command" && Object.values(devices.stateOf(device).values)[0] === 0;
  });
}

/** Its last action for each device that nobody else has set since, other than to share it, the latest first. */
function ownActions(devices: Devices, { done, name }: Unfinished): ActionOf<"set">[] {
  const last = new Map(done.map((action) => [action.device, action]));
  return [...last.values()].toReversed().filter(({ device, value }) => {
    const { by, isShared = false } = devices.lastCommandOf(device) ?? {};
    const isStillOwn = isShared && !isOff(value);
    return by === undefined || isStillOwn || (by.isSequence === true && by.name === name);
  });
}
