import type { K3sState } from "@pi-controller/hosts";
import { unitOf } from "@pi-controller/hosts/k3s";
import { MINUTE_MS } from "@pi-controller/schema";
import type { ClusterRole } from "../contract/index.ts";
import { type Fault, SLOW_START_MS } from "./findings.ts";

/** A burst of crashes, as while the network comes up, counts as one. */
const BURST_MS = 90_000;
const LOOP_CRASHES = 3;
const LOOP_WITHIN_MS = 60 * MINUTE_MS;
/** A crash loop is over when K3s has stayed up for twice its last interval, and at least this long. */
const STABLE_MS = 5 * MINUTE_MS;
/** The log differs after every crash, and each new text is a write to the card. */
const KEEP_TEXT_MS = 60 * MINUTE_MS;
const NORMAL_START_MS = 3 * MINUTE_MS;
const REASON_LENGTH = 190;

/** Judges K3s' unit over time, since one that keeps crashing is often running at the moment of a check. */
export class UnitHistory {
  #restarts: number | undefined;
  #crashesMs: readonly number[] = [];
  #shown: { readonly problem: Fault; readonly isCrash: boolean; readonly sinceMs: number } | undefined;

  /** Discards the crashes so far, because something else explains them. */
  forget(): void {
    this.#crashesMs = [];
  }

  /** @param nowMs from a monotonic clock */
  observe(k3s: K3sState, role: ClusterRole, nowMs: number): Fault | null {
    const { reason, restarts = 0, state } = k3s;
    const isLooping = this.#isLooping(restarts, nowMs);
    if (state !== "failed" && state !== "starting" && !(state === "running" && isLooping)) {
      this.#shown = undefined;
      return settledProblem(k3s, role);
    }
    const isCrash = state === "failed" || this.#crashesMs.length > 0 || this.#shown?.isCrash === true;
    if (this.#shown?.isCrash !== isCrash || nowMs - this.#shown.sinceMs >= KEEP_TEXT_MS) {
      const rest = `${lastMessage(reason)}: see journalctl -u ${unitOf(role)} on this node`;
      const problem = isCrash
        ? { text: `K3s keeps crashing${rest}` }
        : {
            text: `K3s has not finished starting${rest}`,
            normalUntilMs: nowMs + NORMAL_START_MS,
            graceMs: SLOW_START_MS - NORMAL_START_MS,
          };
      this.#shown = { problem, isCrash, sinceMs: nowMs };
    }
    return this.#shown.problem;
  }

  #isLooping(restarts: number, nowMs: number): boolean {
    const before = this.#restarts ?? restarts;
    this.#restarts = restarts;
    // systemd resets its count when somebody restarts the unit.
    if (restarts < before) this.forget();
    const crashes = this.#crashesMs.filter((atMs) => nowMs - atMs < LOOP_WITHIN_MS);
    if (restarts > before && crashes.every((atMs) => nowMs - atMs >= BURST_MS)) crashes.push(nowMs);
    this.#crashesMs = crashes;
    const [previousMs = 0, lastMs = 0] = crashes.slice(-2);
    return crashes.length >= LOOP_CRASHES && nowMs - lastMs < Math.max(STABLE_MS, 2 * (lastMs - previousMs));
  }
}

function settledProblem(k3s: K3sState, role: ClusterRole): Fault | null {
  const advice = "remove this node from the cluster and add it again";
  if (k3s.role === null) return { text: `K3s was removed or replaced manually: ${advice}` };
  if (k3s.role !== role) return { text: `K3s is set up as ${k3s.role} instead of ${role}: ${advice}` };
  if (k3s.state === "running") return null;
  return { text: `K3s is stopped: run sudo systemctl start ${unitOf(role)} on this node` };
}

/** The last line of a log in parentheses, without K3s' timestamp and level. */
function lastMessage(log: string | null): string {
  const line = log?.split("\n").at(-1);
  if (line === undefined) return "";
  return ` (${(/ msg="(.*)"/.exec(line)?.[1] ?? line).slice(0, REASON_LENGTH)})`;
}
