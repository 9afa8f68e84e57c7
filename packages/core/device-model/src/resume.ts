// The one decision on what goes on after the peer was down.

/** `restart` is a planned one, as for an upgrade. `reboot` is any other orderly stop, which makes the outputs safe. */
export type OutageCause = "restart" | "crash" | "reboot" | "power-cut" | "old-card";

/** The interruption since a snapshot was taken. */
export interface Outage {
  readonly cause: OutageCause;
  /**
   * How long it has lasted until now; after a crash or a power cut, at most. After a boot it is undefined until the clock is
   * confirmed, and infinite if the clocks cannot tell.
   */
  readonly lengthMs: number | undefined;
  /** Whether there was an emergency stop. Undefined until the pins have found out. */
  readonly wasStopped: boolean | undefined;
}

/** The risk if something resumes, from the least to the most. */
const RESUME_CLASSES = [
  // It switches nothing on, like a reading, an average or a pause.
  "passive",
  // The owner has asked for it to come back, as with `afterRestart: last`.
  "wanted",
  "harmless",
  "hazardous",
  // A pulse, a door, or an output with an explicit `afterRestart: off`.
  "never",
] as const;
export type ResumeClass = (typeof RESUME_CLASSES)[number];

/** `wait`: ask again when more is known about the outage, and switch nothing on until then. */
export type Verdict = "continue" | "wait" | "drop";

/** Ten minutes cover the reboot of a slow Pi. After an hour, nobody expects even a light to come back on. */
const MAX_OUTAGE_MS = { hazardous: 10 * 60_000, harmless: 60 * 60_000, wanted: Infinity } as const;

/** Whether the work in a snapshot goes on. Its own deadlines, and its outputs' blocks and limits, apply in any case. */
export function resume({ cause, lengthMs, wasStopped }: Outage, resumeClass: ResumeClass): Verdict {
  if (cause === "old-card" || resumeClass === "never") return "drop";
  if (resumeClass === "passive") {
    if (lengthMs === undefined) return "wait";
    return lengthMs < Infinity ? "continue" : "drop";
  }
  // The guard has switched it off on purpose, and a peer that keeps crashing must not keep starting it.
  const isSuspect = resumeClass === "hazardous" && cause === "crash";
  if (wasStopped === true || isSuspect) return "drop";
  if (lengthMs === undefined || wasStopped === undefined) return "wait";
  return lengthMs <= MAX_OUTAGE_MS[resumeClass] ? "continue" : "drop";
}

/** The class of work that involves all of these. Without any, it is passive. */
export function strictestOf(classes: readonly ResumeClass[]): ResumeClass {
  return RESUME_CLASSES.findLast((each) => classes.includes(each)) ?? "passive";
}
