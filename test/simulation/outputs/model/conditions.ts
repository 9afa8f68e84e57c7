// The conditions of `if` and `while`, as in docs/reference/rules.md.

import { dueTimes } from "./berlin-time.ts";
import type { Condition, RuleSpec } from "./events.ts";
import { awaitedFeed, feedReading } from "./feeds.ts";
import { formulaInputsOf, resultOf } from "./formulas.ts";
import { type Judgement, type NodeState, type Rule, type Truth, wallTimeOf } from "./state.ts";

export const ALARM_GAP_MS = 5 * 60_000;

function childrenOf({ all = [], any = [], not }: Condition): Condition[] {
  return [...all, ...any, ...(not === undefined ? [] : [not])];
}

function partsOf(condition: Condition | undefined): Condition[] {
  return condition === undefined ? [] : [condition, ...childrenOf(condition).flatMap(partsOf)];
}

/** The devices that a rule's condition reads, including those in the formulas of its thresholds. */
export function conditionInputsOf(spec: RuleSpec): string[] {
  const named = partsOf(spec.while ?? spec.if).flatMap(({ above, below, device }) => [device, above, below]);
  return [...new Set(named.filter((name) => typeof name === "string").flatMap(formulaInputsOf))];
}

export function hasFormula(spec: RuleSpec): boolean {
  return partsOf(spec.while ?? spec.if).some(({ above, below }) => String(above ?? below).includes(" "));
}

export function hasWindow(spec: RuleSpec): boolean {
  return partsOf(spec.while ?? spec.if).some(({ after }) => after !== undefined);
}

export function hasDuration(spec: RuleSpec): boolean {
  return partsOf(spec.while ?? spec.if).some(({ forSeconds }) => forSeconds !== undefined);
}

export function dependsOnPast(spec: RuleSpec): boolean {
  return partsOf(spec.while).some(({ forSeconds, hysteresis }) => (forSeconds ?? hysteresis) !== undefined);
}

/** What a rule that starts now makes of its condition. Undefined if it has none. */
export function firstJudgement(
  state: NodeState,
  { isBlocking, spec, units }: Rule,
  parts: Judgement["parts"] = [],
): Judgement | undefined {
  if ((spec.while ?? spec.if) === undefined) return undefined;
  const feeds = conditionInputsOf(spec).map((name) => {
    const feed = awaitedFeed(state);
    const input = state.inputs.get(name);
    const expected = { unit: units[name], staleAfterSeconds: spec.staleAfterSeconds };
    if (input !== undefined) feedReading(state, feed, input, expected);
    return [name, feed] as const;
  });
  const known = isBlocking && parts.length === 0 ? heldParts(spec.while ?? {}, true) : parts;
  return judge(state, spec, { feeds: Object.fromEntries(feeds), parts: known });
}

/** The parts of a condition that is known to have held, so that its hysteresis applies from the first reading. */
export function heldParts(condition: Condition, hasHeld: boolean): Judgement["parts"] {
  const inner = childrenOf(condition).flatMap((child) =>
    heldParts(child, hasHeld === (condition.not === undefined)),
  );
  return [...inner, { hasHeld, wasFalse: false }];
}

/** Whether an input has neither reported nor run out of time. */
export function isAwaiting({ feeds }: Judgement): boolean {
  return Object.values(feeds).some(({ input }) => input === "awaited");
}

/** Judges a condition again, with the inputs and the time as they are now. */
export function judge(
  state: NodeState,
  spec: RuleSpec,
  before: Pick<Judgement, "feeds" | "parts">,
): Judgement {
  const { feeds } = before;
  const wallMs = Math.round(wallTimeOf(state));
  const parts: Judgement["parts"][number][] = [];
  let durationEndsAtMs = Infinity;
  let edgeWallMs = Infinity;
  let mayBeOverdue = false;
  const findings = new Map<Condition, Finding>();
  const valueOf = (source: string | number | undefined): number | undefined => {
    if (typeof source !== "string") return source;
    return resultOf(source, (name) =>
      feeds[name]?.input === "present" ? feeds[name].reading?.value : undefined,
    );
  };
  const compare = ({ above, below, device, hysteresis = 0, is }: Condition, hasHeld: boolean): Truth => {
    const [value, low, high] = [device, above ?? -Infinity, below ?? Infinity].map(valueOf);
    if (value === undefined || low === undefined || high === undefined) return undefined;
    if (is !== undefined) return (value === 1) === (is === "on");
    const margin = hasHeld ? hysteresis : 0;
    return value > low - margin && value < high + margin;
  };
  const isInWindow = ({ after = "", before: end = "" }: Condition): Truth => {
    if (!state.clock.isKnown) return undefined;
    const startsMs = dueTimes(after, wallMs);
    const endsMs = dueTimes(end, wallMs).slice(end < after ? 1 : 0);
    edgeWallMs = Math.min(edgeWallMs, ...[...startsMs, ...endsMs].filter((edgeMs) => edgeMs > wallMs));
    return startsMs.some((startMs, day) => startMs <= wallMs && wallMs < (endsMs[day] ?? Infinity));
  };
  const visit = (condition: Condition): Truth => {
    const inner = childrenOf(condition).map(visit);
    const part = before.parts[parts.length];
    const resumed = state.nowMs < (part?.resumed?.untilMs ?? 0) ? part?.resumed : undefined;
    const { hasHeld = false, sinceMs = resumed?.sinceMs ?? state.nowMs, wasFalse = false } = part ?? {};
    const simple = (): Truth =>
      condition.after === undefined ? compare(condition, hasHeld) : isInWindow(condition);
    const truth = inner.length > 0 ? combine(condition, inner) : simple();
    parts.push(
      truth
        ? { hasHeld: true, sinceMs, wasFalse }
        : {
            hasHeld: truth ?? hasHeld,
            wasFalse: truth === false,
            resumed: truth === false ? undefined : (alarmGapOf(state, spec, part?.sinceMs) ?? resumed),
          },
    );
    const endsAtMs = sinceMs + 1_000 * (condition.forSeconds ?? 0);
    findings.set(condition, truth);
    if (truth !== true || endsAtMs <= state.nowMs) return truth;
    findings.set(condition, wasFalse ? "counting" : "counting-again");
    durationEndsAtMs = Math.min(durationEndsAtMs, endsAtMs);
    mayBeOverdue ||= !wasFalse;
    return false;
  };
  const root = spec.while ?? spec.if ?? {};
  const truth = visit(root);
  const hasBegun = truthAssuming(root, findings, false) === true;
  const hasEnded = truthAssuming(root, findings, undefined) === false;
  return { feeds, parts, truth, durationEndsAtMs, edgeWallMs, mayBeOverdue, hasBegun, hasEnded };
}

/** The durations of an alarm continue through a short gap in its inputs. */
function alarmGapOf(
  { nowMs }: NodeState,
  { alert }: RuleSpec,
  sinceMs: number | undefined,
): Judgement["parts"][number]["resumed"] {
  return alert === undefined || sinceMs === undefined
    ? undefined
    : { sinceMs, untilMs: nowMs + ALARM_GAP_MS };
}

/** A part's truth, unless its duration runs. That counts again after a start or a gap. */
type Finding = Truth | "counting" | "counting-again";

/** Takes durations that count again as unknown. @param counting what to take the other running durations as */
function truthAssuming(
  condition: Condition,
  findings: ReadonlyMap<Condition, Finding>,
  counting: Truth,
): Truth {
  const finding = findings.get(condition);
  if (typeof finding === "string") return finding === "counting" ? counting : undefined;
  const inner = childrenOf(condition).map((child) => truthAssuming(child, findings, counting));
  return inner.length > 0 ? combine(condition, inner) : finding;
}

/** `any` with a true part and `all` with a false one are known, whatever their other parts are. */
function combine({ all, any }: Condition, inner: readonly Truth[]): Truth {
  if (any !== undefined && inner.includes(true)) return true;
  if (all !== undefined && inner.includes(false)) return false;
  if (inner.includes(undefined)) return undefined;
  return all !== undefined || (any === undefined && inner[0] === false);
}
