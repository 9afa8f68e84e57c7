// Finds the claims that are cut short by their own rule, or by their output's time limit or interlock.
import { describeSeconds } from "@pi-controller/device-model";
import { conditionOf, partsOf, type RuleWarning } from "../contract/index.ts";
import { type Claim, undoes } from "./claims.ts";
import { overruled, wishOf } from "./overruled.ts";
import { pairsOf } from "./ranges.ts";
import type { Reasoner } from "./reasoner.ts";

/** @param claims those of one rule, in their order */
export function cutShort(reasoner: Reasoner, claims: readonly Claim[]): RuleWarning[] {
  return claims.flatMap((claim, index) => {
    const later = claims.slice(index + 1);
    const next = later.find(({ device }) => device === claim.device);
    if (claim.form === "set" && next !== undefined && undoes(next, claim))
      return overruled(
        `Its action to ${wishOf(claim)} is overruled at once by a later one. Put a wait between them.`,
      );
    return switchesOn(claim) ? [...byInterlock(claim, later), ...byTimeLimit(reasoner, claim, next)] : [];
  });
}

function byInterlock({ afterSeconds, device }: Claim, later: readonly Claim[]): RuleWarning[] {
  if (device.interlock === undefined) return [];
  return later
    .filter((other) => switchesOn(other) && other.afterSeconds === afterSeconds && other.device !== device)
    .filter((other) => other.device.interlock === device.interlock && other.device.node === device.node)
    .map((other) =>
      overruled(
        `${device.displayName} and ${other.device.displayName} can never be on together, because they are interlocked.`,
      ),
    );
}

function byTimeLimit(reasoner: Reasoner, claim: Claim, next: Claim | undefined): RuleWarning[] {
  const { displayName, longestOnSeconds, momentary } = claim.device;
  if (longestOnSeconds === undefined || momentary === true) return [];
  const seconds =
    claim.form === "keep" ? shortestWindowSeconds(reasoner, claim) : commandSeconds(claim, next);
  if (seconds === Infinity || seconds <= longestOnSeconds) return [];
  const wanted = claim.form === "keep" ? "the whole time window" : describeSeconds(seconds);
  return [
    overruled(
      `${displayName} can never stay on for ${wanted}, because its longest time on is ${describeSeconds(longestOnSeconds)}.`,
    ),
  ];
}

/** Infinite for a command that leaves its end to others, which may well be the time limit. */
function commandSeconds({ afterSeconds, forSeconds = Infinity }: Claim, next: Claim | undefined): number {
  if (forSeconds === Infinity && next?.value !== "off") return Infinity;
  return Math.min(forSeconds, (next?.afterSeconds ?? Infinity) - afterSeconds);
}

/** Infinite unless the time alone decides the rule's condition. */
function shortestWindowSeconds(reasoner: Reasoner, { rule }: Claim): number {
  const { year } = reasoner.world;
  if (
    partsOf(conditionOf(rule)).some(
      ({ condition }) => (condition.device ?? condition.forSeconds) !== undefined,
    )
  )
    return Infinity;
  const holds = reasoner.condition(rule, true);
  // Both results are possible at once only if a window is unknown.
  if (reasoner.isPossible(holds, reasoner.condition(rule, false))) return Infinity;
  const windows = pairsOf(reasoner.timesOf(holds)).filter(([, endMs]) => endMs > year.options.nowMs);
  return Math.min(...windows.map(([startMs, endMs]) => (endMs - startMs) / 1_000));
}

function switchesOn({ form, value }: Claim): boolean {
  return form !== "block" && (value === "on" || typeof value === "number");
}
