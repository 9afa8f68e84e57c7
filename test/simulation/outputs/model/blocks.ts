// When a rule blocks, and what that means for a device: "Blocks" in docs/guides/protections.md.
import { dependsOnPast, isAwaiting } from "./conditions.ts";
import type { Hold } from "./events.ts";
import type { BlockStatus, Either, NodeState, Protected, Rule, RunningRule } from "./state.ts";

/** From the lowest position to standing still. The first wins. */
const HOLDS: readonly (Hold | undefined)[] = ["close", "open", "stop"];

/** One rule's block of one device. */
export interface Block {
  readonly rule: string;
  readonly status: BlockStatus;
  readonly hold: Hold | undefined;
  readonly latches: boolean;
  /** When its condition began, if the rule saw that. */
  readonly onsetMs?: number | undefined;
}

/** The block or trip that is in force. */
export interface Lockout extends Pick<Block, "hold" | "onsetMs"> {
  readonly status: BlockStatus | "tripped";
  readonly why: string;
}

/** Lets a rule's block follow the latest judgement of its condition. */
export function followBlock(state: NodeState, rule: RunningRule): void {
  const { isBlocking, run, spec } = rule;
  const status = findingOf(state, rule);
  run.isBridging &&= status === "starting" && run.judgement !== undefined && isAwaiting(run.judgement);
  if (status !== "clear" || !isBlocking || spec.offDelaySeconds === undefined)
    enterBlock(state, rule, status);
  else enterBlock(state, rule, "holds", run.block?.endsAtMs ?? state.nowMs + 1_000 * spec.offDelaySeconds);
}

function findingOf(
  { clock }: NodeState,
  { isBlocking, run: { block, judgement } }: RunningRule,
): BlockStatus {
  if (judgement === undefined) return "starting";
  const { feeds, hasBegun, hasEnded, mayBeOverdue, truth } = judgement;
  const before = block?.status ?? "starting";
  if (truth === undefined) {
    const inputs = Object.values(feeds).map(({ input }) => input);
    const isWaiting = inputs.includes("awaited") || (before === "starting" && !clock.isKnown);
    return isWaiting && !inputs.includes("lost") ? "starting" : "unknown";
  }
  // A duration that counts again after a restart or a gap neither begins nor ends a block.
  if (truth) return hasBegun || isBlocking || before === "clear" ? "holds" : before;
  if (!mayBeOverdue || hasEnded) return "clear";
  return isBlocking ? "holds" : before === "unknown" ? "unknown" : "clear";
}

/** @param endsAtMs the end of its off delay */
export function enterBlock(
  { nowMs }: NodeState,
  rule: RunningRule,
  status: BlockStatus,
  endsAtMs?: number,
): void {
  const { block: before, judgement } = rule.run;
  const onsetMs = status !== "holds" ? undefined : before?.sawFalse === true ? nowMs : before?.onsetMs;
  const sawFalse = status === "clear" && judgement?.mayBeOverdue === false;
  rule.run.block = { status, sawFalse, onsetMs, endsAtMs };
  if (status === "holds" || status === "clear") rule.isBlocking = status === "holds";
}

/** Call it at a start. A block is saved at once only if it has hysteresis, a duration or an off delay. */
export function recallBlocks({ rules }: NodeState, either: Either): void {
  for (const rule of rules.values()) {
    const { offDelaySeconds, whileUnknown } = rule.spec;
    if (whileUnknown === "allow" && offDelaySeconds === undefined && !dependsOnPast(rule.spec))
      rule.isBlocking = either();
  }
}

function statusOf({ isBlocking, run, spec, status }: Rule): BlockStatus {
  if (run?.isBridging === true) return "clear";
  const found =
    run?.block?.status ?? (status === "inactive" || status === "running" ? "starting" : "unknown");
  const isUnchecked = found === "unknown" || (found === "starting" && !isBlocking);
  return isUnchecked && spec.whileUnknown === "allow" ? "clear" : found;
}

/** A thermostat stands for its output. */
export function protectedNameOf({ climate }: NodeState, name: string): string {
  return name === climate?.name ? climate.settings.output : name;
}

/** The blocks of all enabled rules for a device, including those that are clear or lifted. */
export function blocksOn(state: NodeState, { name }: Protected): Block[] {
  const blocks: Block[] = [];
  for (const rule of state.rules.values()) {
    const { isEnabled, run, spec } = rule;
    if (spec.block === undefined || !isEnabled) continue;
    for (const entry of spec.block) {
      if (protectedNameOf(state, typeof entry === "string" ? entry : entry.device) !== name) continue;
      const status = statusOf(rule);
      blocks.push({
        rule: spec.name,
        status,
        hold: typeof entry === "string" ? undefined : entry.value,
        latches: spec.reset === "manual" && status === "holds" && run?.judgement?.hasBegun === true,
        onsetMs: run?.block?.onsetMs,
      });
    }
  }
  return blocks;
}

export function blocksInForce(state: NodeState, device: Protected): Block[] {
  return blocksOn(state, device).filter(
    ({ rule, status }) => status !== "clear" && !device.lifts.some((lift) => lift.rule === rule),
  );
}

export function lowestFirst(one: Pick<Lockout, "hold">, other: Pick<Lockout, "hold">): number {
  return HOLDS.indexOf(one.hold) - HOLDS.indexOf(other.hold);
}

/** A block that holds comes first, then a trip, and then a block that cannot be checked. */
export function lockoutOf(state: NodeState, device: Protected): Lockout | undefined {
  const { trip } = device;
  const blocks = blocksInForce(state, device);
  if (blocks.length === 0 && trip === undefined) return undefined;
  blocks.sort(lowestFirst);
  const byBlock = (status: BlockStatus): Lockout | undefined => {
    const block = blocks.find((each) => each.status === status);
    return block && { ...block, why: `${block.rule} blocks it (${status})` };
  };
  const byTrip =
    trip && ({ status: "tripped", hold: trip.hold, why: `it has tripped (${trip.cause})` } as const);
  return byBlock("holds") ?? byTrip ?? byBlock("unknown") ?? byBlock("starting");
}

/** Whether even rules are refused. Their commands only wait while a block waits for its first readings. */
export function isLockedOut(state: NodeState, device: Protected): boolean {
  return (lockoutOf(state, device)?.status ?? "starting") !== "starting";
}
