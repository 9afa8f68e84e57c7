// Which of a device's blocks, or its trip, is in force. These are pure functions.
import { type Actor, type DeviceTrip, type RuleBlock, tripAdvice } from "@pi-controller/device-model";
import { MeshError } from "@pi-controller/schema";

const MAX_TEXT_LENGTH = 300;

/** One rule's block of one device. */
export interface Block extends Omit<RuleBlock, "targets"> {
  readonly rule: string;
  readonly position: number | undefined;
}

/** The block or trip that a controller has to enforce. */
export interface Lockout {
  readonly source: "block" | "trip";
  /** A trip always `holds`. */
  readonly state: Block["state"];
  readonly by: Actor;
  /** Completes "Off: ". */
  readonly text: string;
  /** Where a cover has to be. Undefined holds it where it is. */
  readonly position: number | undefined;
  /** See `RuleBlock.onsetMs`. */
  readonly onsetMs?: number | undefined;
  /** What to do about a trip. */
  readonly advice?: string;
}

/**
 * A block that is known to hold comes first, then the trip, and then the blocks that cannot be checked.
 *
 * @param blocks those that are not lifted
 */
export function lockoutOf(blocks: readonly Block[], trip: DeviceTrip | undefined): Lockout | undefined {
  const inState = (state: Block["state"]) => byBlocks(blocks.filter((block) => block.state === state));
  return inState("holds") ?? (trip && byTrip(trip)) ?? inState("unknown") ?? inState("starting");
}

/** The lowest position wins. Standing still comes last, so that a storm retracts an awning even in frost. */
export function winnerOf(blocks: readonly Block[]): Block | undefined {
  const rankOf = ({ position }: Block) => position ?? Number.MAX_VALUE;
  return blocks.toSorted((one, other) => rankOf(one) - rankOf(other))[0];
}

function byBlocks(blocks: readonly Block[]): Lockout | undefined {
  const block = winnerOf(blocks);
  if (block === undefined) return undefined;
  const { onsetMs, position, rule, state } = block;
  const by = { type: "rule", name: rule } as const;
  return { source: "block", state, by, text: describeBlock("blocked", block), position, onsetMs };
}

function byTrip(trip: DeviceTrip): Lockout {
  const { cause, position, rule, text } = trip;
  const by: Actor =
    rule === undefined ? { type: cause === "time-limit" ? "timer" : "stop" } : { type: "rule", name: rule };
  return { source: "trip", state: "holds", by, text, position, advice: tripAdvice(trip) };
}

/** Such as "blocked by rule dry-run while tank is below 300 L". */
export function describeBlock(verb: "blocked" | "tripped", { text }: Block): string {
  return `${verb} by ${text}`.slice(0, MAX_TEXT_LENGTH);
}

/** The error for a command that a lockout forbids. */
export function refusalOf(device: string, { advice, source, text }: Lockout): MeshError {
  return source === "block"
    ? new MeshError("FAILED_PRECONDITION", `${device} is ${text}`, {
        manual: "guides/protections#blocks",
        reason: "OUTPUT_BLOCKED",
      })
    : new MeshError("FAILED_PRECONDITION", `${device} was ${text}. ${advice}`, {
        manual: "guides/protections#trips",
        reason: "OUTPUT_TRIPPED",
      });
}
