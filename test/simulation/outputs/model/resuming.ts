// Rules that carry on with their outputs: "Restarts" in docs/reference/rules.md.
import { ALARM_GAP_MS, dependsOnPast, hasDuration, heldParts, isAwaiting } from "./conditions.ts";
import { FIRST_REPORT_MS, loseFeed } from "./feeds.ts";
import { offTimesOf } from "./sequences.ts";
import { demand } from "./standing.ts";
import {
  askOnce,
  type Either,
  type Judgement,
  type NodeState,
  type Rule,
  type RuleRun,
  type RunningRule,
} from "./state.ts";

/** For each device that a rule sets or blocks on this node, whether it is as the previous process left it. */
export function keptDevicesOf(
  state: NodeState,
  { spec: { actions = [], block = [], keep = [], thermostat } }: Rule,
): boolean[] {
  const names = [...actions.filter((action) => action.type === "set"), ...keep].map(({ device }) => device);
  names.push(...block.map((entry) => (typeof entry === "string" ? entry : entry.device)));
  const isLocal = (name: string) => name.startsWith(state.namePrefix);
  return (thermostat === undefined ? names : [thermostat.output])
    .filter(isLocal)
    .map((name) => isKept(state, name));
}

/** Only switches can go safe. */
export function isKept({ outputs }: NodeState, name: string): boolean {
  return !outputs.has(name) || outputs.get(name)?.kept !== undefined;
}

function describesState({ spec: { when } }: Rule): boolean {
  return when?.type === "reading" || (when?.type === "change" && when.forSeconds !== undefined);
}

/** A condition that was known to be false has begun unseen, if it holds now. */
function recallOnset(run: RuleRun, old: RuleRun): void {
  if (old.onset !== "resumed" && old.phase !== "delayed")
    Object.assign(run, { onset: "late", isCatchingUp: true });
}

/** Gives a rule whose outputs were not kept what the card says. @returns the parts of its condition */
export function recallRun(
  state: NodeState,
  rule: RunningRule,
  old: RuleRun,
  either: Either,
): Judgement["parts"] {
  const { onCard = [], run } = rule;
  // Within one boot, the output guard may still have what the rule has not written to the card.
  const mayAskGuard = old.outage?.bootId === state.bootId;
  const hasValue = rule.spec.when !== undefined && (old.reading ?? old.resumed) !== undefined;
  const hasTrigger = onCard.includes("trigger") || (mayAskGuard && hasValue && either());
  if (onCard.includes("wasFalse") || hasTrigger) recallOnset(run, old);
  if (hasTrigger) {
    const value = old.reading?.value ?? old.resumed?.value;
    // A firing that was still waiting for its `if` is not done.
    const isOpen = old.isDeferred && old.restores === undefined && either();
    run.resumed = { value: isOpen && value !== undefined ? 1 - value : value, firesAtMs: undefined };
    if (!isOpen && old.firesAtMs === undefined) run.condition = old.condition;
    if (run.condition === "fired" && describesState(rule))
      Object.assign(run, { restores: "awaited", wasSkipped: old.wasSkipped && old.restores !== "due" });
  }
  // Durations count on through a planned restart, unless a stop or a full card has lost the snapshots.
  const isPlanned = old.outage?.how === "restart" && old.outage.bootId === state.bootId;
  const countsOn = (): boolean => isPlanned && askOnce(state, "do durations count on", either);
  const firesAtMs = old.firesAtMs ?? old.resumed?.firesAtMs;
  if (firesAtMs !== undefined && countsOn()) run.resumed = { value: run.resumed?.value, firesAtMs };
  if (hasDuration(rule.spec) && countsOn()) {
    const held = rule.isBlocking ? heldParts(rule.spec.while ?? {}, true) : [];
    return resumedParts(state, rule, old).map((part, index) => ({ ...part, ...held[index] }));
  }
  const isRecalled = onCard.includes("parts") || (mayAskGuard && dependsOnPast(rule.spec) && either());
  const parts = isRecalled ? old.judgement?.parts : undefined;
  return (parts ?? []).map(({ hasHeld }) => ({ hasHeld, wasFalse: false }));
}

/** Gives a rule that is starting the state that it had. @returns the parts of its condition */
export function resumeRun(state: NodeState, rule: RunningRule, old: RuleRun): Judgement["parts"] {
  const { run, spec } = rule;
  const { delayEndsAtMs, isDeferred, phase, wait, wasSkipped } = old;
  const isWhole = keptDevicesOf(state, rule).every(Boolean);
  const firesAtMs = old.firesAtMs ?? old.resumed?.firesAtMs;
  // The guard may have switched off an output that the steps after the wait still need.
  const offTimes = [...offTimesOf(spec.actions ?? [], wait).values()];
  const isIntact = isWhole && offTimes.every((atMs) => atMs === wait?.endsAtMs || atMs > state.nowMs);
  Object.assign(run, {
    effects: isIntact ? old.effects?.map((each) => ({ ...each, repeatsAtMs: undefined })) : undefined,
    isBridging: isWhole && old.block?.status === "clear" && old.judgement?.hasEnded === true,
    stepOffsetMs: old.stepOffsetMs,
    delayEndsAtMs,
    isDeferred,
    phase,
    started: isIntact ? old.started : undefined,
    wait: isIntact && old.only === undefined ? wait : undefined,
    wasSkipped,
  });
  if (old.judgement !== undefined && old.judgement.truth === undefined && isAwaiting(old.judgement))
    run.waitingSinceMs = old.waitingSinceMs;
  run.isOverdue = state.nowMs - run.waitingSinceMs >= FIRST_REPORT_MS;
  run.resumed = { value: old.reading?.value ?? old.resumed?.value, firesAtMs };
  if (firesAtMs === undefined) run.condition = old.condition;
  if (old.restores === "due") Object.assign(run, { isDeferred: false, wasSkipped: false });
  const wasRestoring = old.restores !== undefined || (old.only !== undefined && wait !== undefined);
  if (run.condition === "fired" && describesState(rule) && (!isWhole || wasRestoring))
    run.restores = "awaited";
  recallOnset(run, old);
  if (isWhole && old.input === "lost") loseFeed(run);
  for (const each of rule.before?.demands ?? []) {
    if (state.outputs.get(each.device)?.kept !== undefined) continue;
    if (each.value === "off" || isKept(state, each.device)) demand(state, spec.name, each);
  }
  return resumedParts(state, rule, old);
}

function resumedParts({ nowMs }: NodeState, { spec }: Rule, old: RuleRun): Judgement["parts"] {
  const untilMs = nowMs + (spec.alert === undefined ? FIRST_REPORT_MS : ALARM_GAP_MS);
  return (old.judgement?.parts ?? []).map(({ hasHeld, resumed, sinceMs = resumed?.sinceMs }) => ({
    hasHeld,
    wasFalse: false,
    resumed: sinceMs === undefined ? undefined : { sinceMs, untilMs },
  }));
}
