// The invariants `blocks` and `trips`. They compare only the pins with the lockouts, whatever commands and other rules want.
import { type Lockout, lockoutOf } from "./blocks.ts";
import type { Effect } from "./events.ts";
import { deviceNamed } from "./protections.ts";
import type { NodeState } from "./state.ts";

export interface Breach {
  readonly invariant: "blocks" | "trips" | "outputs";
  readonly text: string;
}

/** @returns the first output that is still on although it is blocked or has tripped, if any */
export function lastingBreach(state: NodeState): Breach | undefined {
  // Without a peer, nothing can learn of a block, and the guard's deadlines apply.
  if (state.phase !== "ready") return undefined;
  for (const output of state.outputs.values()) {
    const lockout = output.isOn ? lockoutOf(state, output) : undefined;
    if (lockout !== undefined) return breachOf(lockout, `${output.name} is on`);
  }
  return undefined;
}

/** @returns the breach, if this switches on a blocked or tripped output, or moves such a cover away from its position */
export function breachBy(state: NodeState, effect: Effect): Breach | undefined {
  if (effect.type === "alarm" || !effect.isOn) return undefined;
  const device = deviceNamed(state, effect.name);
  const lockout = device && lockoutOf(state, device);
  if (lockout === undefined) return undefined;
  if (effect.type === "pin") return breachOf(lockout, `${effect.name} went on`);
  // A pulse has no direction, so the order that it follows is judged instead.
  const isAllowed = effect.relay === "pulse" ? lockout.hold !== "stop" : effect.relay === lockout.hold;
  return isAllowed ? undefined : breachOf(lockout, `the ${effect.relay} relay of ${effect.name} went on`);
}

function breachOf({ status, why }: Lockout, what: string): Breach {
  return { invariant: status === "tripped" ? "trips" : "blocks", text: `${what}, although ${why}` };
}
