// How long an outage seems to a rule, and "What resumes" in docs/reference/devices.md.
import { blocksOn } from "./blocks.ts";
import type { Either, NodeState, Outage, RuleRun } from "./state.ts";

const SHORT_OUTAGE_MS = { hazardous: 10 * 60_000, harmless: 60 * 60_000 };

export function isMeasured(state: NodeState, { bootId }: Outage): boolean {
  return bootId === state.bootId || state.clock.isKnown;
}

/** How much longer than the truth the outage seems. The snapshot has the clock of the rule's last step, or a later one. */
export function errorOf(state: NodeState, { outage, stepOffsetMs }: RuleRun, either: Either): number {
  if (outage === undefined || outage.bootId === state.bootId) return 0;
  const offsetMs = stepOffsetMs ?? outage.offsetMs;
  return (
    state.clock.offsetMs - (Math.abs(offsetMs - outage.offsetMs) > 2 && either() ? offsetMs : outage.offsetMs)
  );
}

export function mayGoOnAgain(state: NodeState, outage: Outage, device: string, errorMs: number): boolean {
  const output = state.outputs.get(device);
  if (output === undefined) return true;
  const { afterRestart, class: kind, interlock, maxOnSeconds } = output.settings;
  const isHazardous = (kind ?? interlock ?? maxOnSeconds) !== undefined || blocksOn(state, output).length > 0;
  const hasCrashed = outage.how === "kill" && outage.bootId === state.bootId;
  if (afterRestart === "off" || (isHazardous && hasCrashed)) return false;
  return state.nowMs - outage.endedAtMs + errorMs <= SHORT_OUTAGE_MS[isHazardous ? "hazardous" : "harmless"];
}
