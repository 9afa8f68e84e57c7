// Outputs without a peer: "What happens to an output" in docs/reference/output-guard.md.
import { blocksOn } from "./blocks.ts";
import { currentCommand, endCommands, thermostatOf } from "./commands.ts";
import { interruptOrder } from "./covers.ts";
import type { End, Ending } from "./events.ts";
import { limitOf, notePin, verdictOf } from "./outputs.ts";
import { keptValueOf } from "./standing.ts";
import type { Either, Kept, NodeState, Output } from "./state.ts";

const UNATTENDED_MS = 90_000;
const HANG_MS = 5_000;
/** "At most 0.1 s late". */
const LATE_MS = 100;
/** Deadlines count from their last renewal, or from the beginning of a stop. */
const EARLY_MS = 1_500;
const ROUNDING_MS = 5;

/** Leaves the outputs of a process that was ready to the guard. */
export function keepOutputs(state: NodeState, { how, stopped }: End): void {
  const { isStopped, nowMs } = state;
  for (const output of state.outputs.values()) {
    if (isStopped || (nowMs <= state.graceEndsAtMs && stopped.includes(output.name))) continue;
    const outlastsKill = how === "restart" || isHarmless(state, output);
    const waitMs = how === "hang" && !output.isOn ? Infinity : outlastsKill ? UNATTENDED_MS : HANG_MS;
    const command = keptValueOf(state, output) === "on" ? undefined : currentCommand(state, output);
    const until = { earliestMs: nowMs + waitMs - EARLY_MS, latestMs: nowMs + waitMs };
    const sharing = command?.isShared === true ? (command.earlier ?? []).filter((each) => each.isShared) : [];
    const limitMs = Math.max(...[command, ...sharing].map((each) => limitOf(output, each)));
    output.kept = { until, outlastsKill, limitMs: output.isOn ? limitMs : Infinity };
  }
}

function isHarmless(state: NodeState, output: Output): boolean {
  const { interlock, maxOnSeconds } = output.settings;
  const isRegulated =
    thermostatOf(state, output) !== undefined || state.climate?.settings.output === output.name;
  const isHazardous = output.settings.class !== undefined || blocksOn(state, output).length > 0;
  return !isRegulated && !isHazardous && interlock === undefined && maxOnSeconds === undefined;
}

/** Gives up the outputs that do not outlast this end of a process. One whose time has run out is safe already. */
export function releaseOutputs(state: NodeState, how: Ending): void {
  const { nowMs } = state;
  for (const output of state.outputs.values()) {
    const { kept } = output;
    if (how === "off") output.isOn = false;
    if (kept === undefined || how === "off") release(output);
    else if (how === "kill" && !kept.outlastsKill && !hasRunOut(kept, nowMs)) release(output);
  }
  for (const cover of state.covers.values()) {
    const { run } = cover;
    const waitMs = how === "hang" ? HANG_MS : how === "restart" && run?.relay === "pulse" ? Infinity : 0;
    interruptOrder(state, cover, how);
    cover.run =
      run === undefined || how === "off"
        ? undefined
        : { ...run, earliestEndMs: nowMs, latestEndMs: Math.min(run.latestEndMs, nowMs + waitMs) + LATE_MS };
  }
}

function hasRunOut({ limitMs, offAtMs = Infinity }: Kept, nowMs: number): boolean {
  return limitMs <= Math.min(offAtMs, nowMs) + ROUNDING_MS;
}

function release(output: Output): void {
  if (output.kept?.offAtMs !== undefined) output.isOn = false;
  endCommands(output);
  Object.assign(output, {
    kept: undefined,
    onSinceMs: undefined,
    onBy: undefined,
    waitedMs: undefined,
    usedMs: undefined,
    mustGoOff: false,
    mayRestore: true,
  });
}

/** Decides which outputs the new process carries on with. @param wasStopped by an emergency stop since the last process */
export function adoptOutputs(state: NodeState, wasStopped: boolean, either: Either): void {
  const { nowMs } = state;
  for (const output of state.outputs.values()) {
    const { kept } = output;
    if (kept === undefined) continue;
    const isOverdue =
      !hasRunOut(kept, nowMs) && nowMs >= kept.until.earliestMs && (nowMs >= kept.until.latestMs || either());
    if (wasStopped || isOverdue) release(output);
    else output.last = undefined;
    if (wasStopped) output.mustGoOff = output.isOn;
    // Whether it was still wanted at its longest time on cannot be told from what rules want now.
    const hasReachedLimit = hasRunOut(kept, nowMs) && limitOf(output, undefined) <= kept.limitMs;
    if (hasReachedLimit && output.settings.afterMaxOn === "trip" && either())
      output.trip ??= { cause: "limit" };
  }
}

/** Follows a pin that goes off before the next process is ready. @returns whether it is one */
export function noteGuardedOff(state: NodeState, output: Output): boolean {
  if (state.phase === "ready" || output.kept === undefined) return false;
  output.kept = { ...output.kept, offAtMs: state.nowMs };
  return true;
}

/** @returns the first output that the guard should have switched off by now, or should have left on, if any */
export function wrongGuard({ nowMs, outputs, phase }: NodeState): string | undefined {
  for (const { isOn, kept, name } of outputs.values()) {
    if (kept === undefined || !isOn) continue;
    const { limitMs, offAtMs, until } = kept;
    if (offAtMs === undefined) {
      if (nowMs > Math.min(limitMs + LATE_MS, until.latestMs)) return `${name} is still on without a peer`;
      // A node that is starting may have learned of an emergency stop, which shows once it is ready.
    } else if (phase !== "starting" && !hasRunOut(kept, nowMs) && offAtMs < until.earliestMs) {
      return `${name} went off, although the guard should have kept it`;
    }
  }
  return undefined;
}

/** Call it after the events of each moment. In the one in which a process gets ready, it takes the outputs from the guard. */
export function endGuarding(state: NodeState): void {
  if (state.phase !== "ready") return;
  for (const output of state.outputs.values()) {
    if (output.kept?.offAtMs !== undefined && verdictOf(state, output).isOn === false)
      notePin(state, output, false);
    output.kept = undefined;
  }
}
