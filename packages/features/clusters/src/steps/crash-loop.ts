import type { K3sState } from "@pi-controller/hosts";

/** A joining K3s exits while its server is busy, and systemd restarts it. For this long, that is no failure. */
const GRACE_MS = 45_000;
/** After two restarts, a failed K3s has crashed three times. */
const RESTARTS = 2;

/** Distinguishes a K3s that keeps crashing from one that crashed once or twice and is now starting slowly. */
export class CrashLoopDetector {
  /** systemd's count at the first observation: earlier restarts have nothing to do with this start. */
  #initialRestarts: number | undefined;
  #firstCrashMs: number | undefined;
  /** The time since which every observation has been `failed`. */
  #downSinceMs: number | undefined;

  /** Takes the next observation. An attempt that is still running never counts as broken. @param nowMs from a monotonic clock */
  observe({ state, restarts = 0 }: Pick<K3sState, "state" | "restarts">, nowMs: number): "broken" | "wait" {
    this.#initialRestarts = Math.min(this.#initialRestarts ?? restarts, restarts);
    if (state !== "failed") {
      this.#downSinceMs = undefined;
      return "wait";
    }
    this.#firstCrashMs ??= nowMs;
    this.#downSinceMs ??= nowMs;
    const keepsCrashing = restarts - this.#initialRestarts >= RESTARTS;
    const sinceMs = keepsCrashing ? this.#firstCrashMs : this.#downSinceMs;
    return nowMs - sinceMs >= GRACE_MS ? "broken" : "wait";
  }
}
