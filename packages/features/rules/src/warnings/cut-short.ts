// Finds the claims that are cut short by their own rule, or by their output's time limit or interlock.
import { describeSeconds } from "@pi-controller/device-model";
import type { RuleWarning } from "../contract/index.ts";
import { type Claim, undoes } from "./claims.ts";

/** @param claims those of one rule, in their order */
export function cutShort(claims: readonly Claim[]): RuleWarning[] {
  return claims.flatMap((claim, index) => {
    const later = claims.slice(index + 1);
    const next = later.find(({ device }) => device === claim.device);
    if (claim.form === "set" && next !== undefined && undoes(next, claim))
      return overruled(
        `Its action to ${wishOf(claim)} is overruled at once by a later one. Put a wait between them.`,
      );
    return switchesOn(claim) ? [...byInterlock(claim, later), ...byTimeLimit(claim, next)] : [];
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

function byTimeLimit(claim: Claim, next: Claim | undefined): RuleWarning[] {
  const { displayName, longestOnSeconds, momentary } = claim.device;
  if (claim.form !== "set" || longestOnSeconds === undefined || momentary === true) return [];
  const seconds = commandSeconds(claim, next);
  if (seconds === Infinity || seconds <= longestOnSeconds) return [];
  return [
    overruled(
      `${displayName} can never stay on for ${describeSeconds(seconds)}, because its longest time on is ${describeSeconds(longestOnSeconds)}.`,
    ),
  ];
}

/** Infinite for a command that leaves its end to others, which may well be the time limit. */
function commandSeconds({ afterSeconds, forSeconds = Infinity }: Claim, next: Claim | undefined): number {
  if (forSeconds === Infinity && next?.value !== "off") return Infinity;
  return Math.min(forSeconds, (next?.afterSeconds ?? Infinity) - afterSeconds);
}

function switchesOn({ form, value }: Claim): boolean {
  return form !== "block" && (value === "on" || typeof value === "number");
}

function wishOf({ device: { displayName, kind }, value }: Claim): string {
  if (value === "on" || value === "off") return `switch ${displayName} ${value}`;
  if (kind === "cover" && (value === 0 || value === 100))
    return `${value === 0 ? "close" : "open"} ${displayName}`;
  return value === "toggle" ? `toggle ${displayName}` : `set ${displayName} to ${value}`;
}

function overruled(text: string): RuleWarning {
  return { kind: "overruled", text };
}
