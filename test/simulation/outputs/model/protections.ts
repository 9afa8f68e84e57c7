// What blocks and trips do to commands, and how people end them: docs/guides/protections.md.
import { blocksInForce, blocksOn, lockoutOf, lowestFirst, protectedNameOf } from "./blocks.ts";
import { endCommands, interrupt } from "./commands.ts";
import { followLockout } from "./covers.ts";
import type { CopiedProtection } from "./events.ts";
import { isPaused } from "./outputs.ts";
import { followRise } from "./rise.ts";
import type { NodeState, Output, Protected } from "./state.ts";

export function protectedDevices({ covers, outputs }: NodeState): Protected[] {
  return [...outputs.values(), ...covers.values()];
}

export function deviceNamed(state: NodeState, name: string): Protected | undefined {
  return state.covers.get(name) ?? state.outputs.get(protectedNameOf(state, name));
}

/** Call it after anything has happened. */
export function enforceProtections(state: NodeState): void {
  for (const device of protectedDevices(state)) {
    device.lifts = device.lifts.filter(
      ({ rule, untilMs }) =>
        state.phase !== "down" &&
        state.nowMs < untilMs &&
        blocksOn(state, device).some((block) => block.rule === rule),
    );
    const latching = blocksInForce(state, device)
      .toSorted(lowestFirst)
      .find(({ latches }) => latches);
    if (latching !== undefined) device.trip ??= { cause: "block", rule: latching.rule, hold: latching.hold };
  }
  for (const cover of state.covers.values()) followLockout(state, cover);
  if (state.phase === "ready") for (const output of state.outputs.values()) stopCommands(state, output);
  for (const output of state.outputs.values()) {
    if (output.usedMs !== undefined && !output.isOn && !isPaused(state, output)) output.usedMs = undefined;
  }
  followRise(state);
}

/** A trip ends commands, a block that holds interrupts them, and any other block pauses them. */
function stopCommands(state: NodeState, output: Output): void {
  const { status } = lockoutOf(state, output) ?? {};
  if (status === undefined) return;
  if (output.trip !== undefined) endCommands(output, ({ isOn }) => isOn);
  if (status === "holds" || status === "tripped") {
    interrupt(output);
    output.mayRestore = false;
  }
  // A timed command keeps counting.
  const { command, fallbacks } = output;
  if (command?.forMs !== undefined && command.sinceMs === undefined && fallbacks.length === 0)
    output.command = { ...command, sinceMs: state.nowMs };
}

/** An old card loses neither a trip nor a block. */
export function tripOnOldCard(state: NodeState, { name, rules, trip }: CopiedProtection): void {
  const device = deviceNamed(state, name);
  if (device === undefined) return;
  const known = blocksOn(state, device).map(({ rule }) => rule);
  if (trip === undefined && rules.every((rule) => known.includes(rule))) return;
  const hold = trip?.position === undefined ? "stop" : trip.position === 0 ? "close" : "open";
  device.trip ??= { cause: "old-card", rule: trip?.rule, hold };
}

/** It is refused while a latching block holds. */
export function reset(state: NodeState, name: string): void {
  const device = deviceNamed(state, name);
  if (device !== undefined && !blocksInForce(state, device).some(({ latches }) => latches))
    device.trip = undefined;
}

/** Lifts the blocks that apply now or have tripped it, and gives earlier lifts the same end. */
export function lift(state: NodeState, name: string, forSeconds: number): void {
  const device = deviceNamed(state, name);
  if (device === undefined) return;
  const untilMs = state.nowMs + 1_000 * forSeconds;
  const rules = [...device.lifts, ...blocksInForce(state, device), device.trip].flatMap(
    (each) => each?.rule ?? [],
  );
  device.lifts = Array.from(new Set(rules), (rule) => ({ rule, untilMs }));
}
