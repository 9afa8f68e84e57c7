import {
  type Finding,
  isProblem,
  isUndecided,
  type Problem,
  type ProblemSource,
} from "@pi-controller/feature/problems";
import { unlessLate } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { ProblemsComponents } from "./ports.ts";

export const CHECK_TIMEOUT_MS = 3_000;

type Components = Pick<ProblemsComponents, "clock" | "logger" | "nodes" | "sources">;

/** Asks this node's features what is wrong. A source that fails or hangs hides no other, and is itself a problem. */
export class OwnProblems {
  readonly #components: Components;
  /** The latest results of `current`, which stand while it fails. */
  readonly #found = new Map<ProblemSource, readonly Finding[]>();
  /** The latest results of `onRequest`. */
  readonly #requested = new Map<ProblemSource, readonly Problem[]>();
  /** A check that hangs is not started a second time. */
  readonly #running = new Map<ProblemSource, Promise<unknown>>();
  /** The sources' functions whose latest call has failed. */
  readonly #failing = new Set<unknown>();
  #listed: readonly Problem[] = [];
  #refreshedMs = Number.NEGATIVE_INFINITY;

  constructor(components: Components) {
    this.#components = components;
  }

  /** The findings that cost no I/O. */
  findings(): readonly Finding[] {
    const sources = this.#components.sources();
    const findings = sources.flatMap((source) => this.#current(source));
    const undecided = this.#listed.filter(({ key }) => isUndecided(key, findings));
    this.#listed = [...findings.filter(isProblem), ...undecided];
    // Any open alert may belong to a source that has never answered.
    return sources.every((source) => this.#found.has(source)) ? findings : [...findings, { undecided: "*" }];
  }

  /** All problems. Those that are costly to find are as of the last `refresh`. */
  list(): readonly Problem[] {
    this.findings();
    const failures = this.#failing.size === 0 ? [] : [this.#failedCheck()];
    return [...this.#listed, ...[...this.#requested.values()].flat(), ...failures];
  }

  /** Whether the absence of a key from the list means that it has no problem. */
  canJudge(key: string): boolean {
    return !isUndecided(key, this.findings()) && this.#failing.size === 0;
  }

  /** Runs the costly checks, unless they ran within `maxAgeMs`. Resolves within `CHECK_TIMEOUT_MS`, and never rejects. */
  async refresh(maxAgeMs = 0): Promise<void> {
    const nowMs = this.#components.clock.monotonic();
    if (nowMs - this.#refreshedMs < maxAgeMs) return;
    this.#refreshedMs = nowMs;
    await Promise.all(this.#components.sources().map((source) => this.#request(source)));
  }

  #current(source: ProblemSource): readonly Finding[] {
    try {
      this.#found.set(source, source.current?.() ?? []);
      this.#failing.delete(source.current);
    } catch (error) {
      this.#noteFailure(source.current, error);
    }
    return this.#found.get(source) ?? [];
  }

  async #request(source: ProblemSource): Promise<void> {
    if (source.onRequest === undefined) return;
    const timedOut = () => Promise.reject(new MeshError("DEADLINE_EXCEEDED", "The check took too long"));
    try {
      const check = this.#running.get(source) ?? this.#keepResult(source, source.onRequest());
      this.#running.set(source, check);
      await unlessLate(this.#components.clock, CHECK_TIMEOUT_MS, check, timedOut);
    } catch (error) {
      this.#noteFailure(source.onRequest, error);
    }
  }

  async #keepResult(source: ProblemSource, result: Promise<readonly Problem[]>): Promise<void> {
    try {
      this.#requested.set(source, await result);
      this.#failing.delete(source.onRequest);
    } finally {
      this.#running.delete(source);
    }
  }

  #noteFailure(check: unknown, error: unknown): void {
    if (!this.#failing.has(check)) this.#components.logger.warn({ error }, "Could not check for problems");
    this.#failing.add(check);
  }

  #failedCheck(): Problem {
    const { nodes } = this.#components;
    return {
      key: "checks",
      severity: "warning",
      title: `${nodes.nameOf(nodes.self)} could not check everything`,
      text: "Some of its problems may be missing from this list.",
      remedy: "If this lasts, look for the cause in the node's log.",
      page: `nodes/${nodes.self}`,
      right: { verb: "list", resource: "nodes" },
    };
  }
}
