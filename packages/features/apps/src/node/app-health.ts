// Judges a running app from its containers.
import type { AppState } from "../contract/index.ts";
import type { InstanceReport } from "../records.ts";
import type { ContainerStatus } from "../root/index.ts";

/** A container is crashing from this many restarts within the window, until it has run for a whole window. */
const CRASH_RESTARTS = 3;
const CRASH_WINDOW_MS = 5 * 60_000;

const MAX_PORTS = 256;

type Service = InstanceReport["services"][number];

export interface AppHealth {
  readonly state: AppState;
  readonly problem: string | null;
}

/** Tells a crash loop from a single restart. A container in a loop is often seen running. */
export class CrashDetector {
  /** By the container's id: its count of restarts when it last ran steadily, and when that count last rose. */
  #seen = new Map<string, { readonly base: number; readonly restarts: number; readonly atMs: number }>();

  /** @param containers all of this node's; others are forgotten */
  observe(containers: readonly ContainerStatus[], nowMs: number): void {
    this.#seen = new Map(
      containers.map(({ id, restarts, state }) => {
        const last = this.#seen.get(id);
        // Docker resets the count when it is told to start a container.
        if (last === undefined || restarts < last.restarts)
          return [id, { base: state === "restarting" ? 0 : restarts, restarts, atMs: nowMs }];
        if (restarts > last.restarts || state === "restarting")
          return [id, { ...last, restarts, atMs: nowMs }];
        return [id, nowMs - last.atMs < CRASH_WINDOW_MS ? last : { ...last, base: restarts }];
      }),
    );
  }

  isCrashing({ id, restarts }: ContainerStatus): boolean {
    return restarts - (this.#seen.get(id)?.base ?? restarts) >= CRASH_RESTARTS;
  }
}

type Crashes = Pick<CrashDetector, "isCrashing">;

/** Worst first. */
const STATES: readonly AppState[] = [
  "crashing",
  "unhealthy",
  "unknown",
  "pending",
  "starting",
  "running",
  "stopped",
];

export function worstOf<Item extends Pick<AppHealth, "state">>(items: readonly Item[]): Item | undefined {
  return items.toSorted((one, other) => STATES.indexOf(one.state) - STATES.indexOf(other.state))[0];
}

/** Judges a container of an app that should be running. One that has finished without an error is fine. */
export function healthOf(container: ContainerStatus, crashes: Crashes): AppHealth {
  const { exitCode, health, isOutOfMemory, service, state } = container;
  const bad = (verdict: AppState, what: string): AppHealth => ({
    state: verdict,
    problem: `Service ${service} ${what}`,
  });
  if (crashes.isCrashing(container)) return bad("crashing", "keeps restarting");
  if (state === "exited" && exitCode !== 0)
    return bad("crashing", isOutOfMemory ? "ran out of memory" : `exited with code ${exitCode}`);
  if (state === "paused") return bad("unhealthy", "is paused");
  if (health === "unhealthy") return bad("unhealthy", "fails its health check");
  const isStarting = state === "created" || state === "restarting" || health === "starting";
  return { state: isStarting ? "starting" : "running", problem: null };
}

/** Describes a service by its worst container. One that is crashing always looks the same, which spares the card. */
export function serviceStatusOf(
  containers: readonly ContainerStatus[],
  crashes: Crashes,
): Pick<Service, "exitCode" | "health" | "ports" | "state"> {
  const worst = worstOf(
    containers.map((container) => ({ ...healthOf(container, crashes), container })),
  )?.container;
  if (worst === undefined) return { state: "missing", health: "none", exitCode: null, ports: [] };
  const ports = containers.flatMap((container) => container.ports).slice(0, MAX_PORTS);
  if (crashes.isCrashing(worst)) return { state: "restarting", health: "none", exitCode: null, ports };
  return { state: worst.state, health: worst.health, exitCode: worst.exitCode, ports };
}
