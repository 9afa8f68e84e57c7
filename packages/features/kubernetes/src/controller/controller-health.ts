import type { Clock, Timer } from "@pi-controller/runtime";

/** Kubernetes needs a moment to serve a new kind or honor a new role, and a watch retries every 4 s at most. */
export const REFUSAL_GRACE_MS = 6_000;

export interface ControllerHealthComponents {
  readonly clock: Clock;
  /** Called with a sentence for users when it changes; undefined when all is well. */
  readonly onProblem: (problem: string | undefined) => void;
}

/** Collects the problems of the controller's parts, and reports the oldest. */
export class ControllerHealth {
  readonly #components: ControllerHealthComponents;
  /** Both maps are keyed by part. */
  readonly #problems = new Map<string, string>();
  readonly #delays = new Map<string, Timer>();
  #reported: string | undefined;
  #isStopped = false;

  constructor(components: ControllerHealthComponents) {
    this.#components = components;
  }

  /** @param problem undefined if the part works */
  set(part: string, problem: string | undefined): void {
    this.#delays.get(part)?.cancel();
    this.#delays.delete(part);
    if (problem === undefined) this.#problems.delete(part);
    else if (!this.#isStopped) this.#problems.set(part, problem);
    const [oldest] = this.#problems.values();
    if (oldest === this.#reported) return;
    this.#reported = oldest;
    this.#components.onProblem(oldest && `The pins controller is degraded: ${oldest}`);
  }

  /** For a problem that counts only if it lasts for `REFUSAL_GRACE_MS`. */
  setIfLasting(part: string, problem: string): void {
    if (this.#isStopped || this.#delays.has(part)) return;
    const timer = this.#components.clock.setTimer(() => this.set(part, problem), REFUSAL_GRACE_MS);
    this.#delays.set(part, timer);
  }

  /** Clears all problems: from now on the next leader reports them. */
  stop(): void {
    this.#isStopped = true;
    const parts = [...this.#delays.keys(), ...this.#problems.keys()];
    this.#problems.clear();
    for (const part of parts) this.set(part, undefined);
  }
}
