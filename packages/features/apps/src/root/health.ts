// Judges whether an app has started. Compose's `--wait` fails when a one-off container finishes, and misses crash loops.
import type { ContainerStatus } from "./results.ts";

/** An app may crash a few times while its database starts. */
const MAX_RESTARTS = 5;

export type Verdict =
  | { readonly state: "ready" }
  | { readonly state: "waiting" | "failed"; readonly reason: string };

/** A container, and what was seen of it since the app was started. */
export interface Observation
  extends Pick<
    ContainerStatus,
    "service" | "state" | "health" | "exitCode" | "isOutOfMemory" | "restartsOnFailure"
  > {
  readonly newRestarts: number;
  /** How long it has run without a restart. */
  readonly steadyMs: number;
}

/** @param settleMs how long a container without a health check must run */
export function judgeApp(containers: readonly Observation[], settleMs: number): Verdict {
  const verdicts = containers.map((container) => judgeContainer(container, settleMs));
  return (
    verdicts.find(({ state }) => state === "failed") ??
    verdicts.find(({ state }) => state === "waiting") ?? { state: "ready" }
  );
}

function judgeContainer(container: Observation, settleMs: number): Verdict {
  const { exitCode, health, isOutOfMemory, newRestarts, restartsOnFailure, service, state, steadyMs } =
    container;
  const verdict = (outcome: "waiting" | "failed", what: string): Verdict => ({
    state: outcome,
    reason: `Service ${service} ${what}`,
  });
  const exit = isOutOfMemory ? "ran out of memory" : `exited with code ${exitCode}`;
  if (state === "exited" && exitCode === 0) return { state: "ready" };
  if (state === "exited") return verdict(restartsOnFailure ? "waiting" : "failed", exit);
  if (state === "restarting") {
    return verdict(newRestarts >= MAX_RESTARTS ? "failed" : "waiting", `keeps restarting: it ${exit}`);
  }
  if (state !== "running") return verdict("waiting", "is not running");
  if (health === "unhealthy") return verdict("failed", "fails its health check");
  if (health === "starting") return verdict("waiting", "has not passed its health check");
  if (health === "healthy" || steadyMs >= settleMs) return { state: "ready" };
  return verdict("waiting", `has not run for ${settleMs / 1_000} s without a restart`);
}
