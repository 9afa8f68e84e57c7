import { isDeepStrictEqual } from "node:util";
import { abortable, pollPauseMs, sleep } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { OperationsComponents } from "../components.ts";
import { hasEnded, isSameSubject, type StoredOperation } from "../operation-store.ts";
import type { OperationRun, StepOutcome, StepProblem } from "../records.ts";
import { isCancelled, type SignaturesComponents } from "../signatures.ts";
import type { PlannedStep } from "../use-cases.ts";
import { highestTerm, type StepAnswer, type StepRequest } from "../wire.ts";
import { type Direction, type Moves, nextMoves, type OperationFacts } from "./decisions.ts";

export interface OperationRunnerComponents
  extends SignaturesComponents,
    Pick<OperationsComponents, "nodes" | "action" | "now" | "clock" | "logger"> {
  /** Members that are believed to be alive, this one among them. */
  readonly alive: () => readonly NodeId[];
  /** Sends a request to a step's node, which may be this one. */
  readonly send: (node: NodeId, request: StepRequest, signal: AbortSignal) => Promise<StepAnswer>;
  readonly onTakeOver: (operation: StoredOperation, from: NodeId) => void;
  readonly onEnd: (operation: StoredOperation, end: NonNullable<Moves["end"]>) => void;
}

export interface OperationsOptions {
  /** How long to wait for an unreachable node. */
  readonly awayMs: number;
  /** The same, where the operation can go on without that node. */
  readonly leaveOutMs: number;
  /** How long to retry a node that refuses a step: it may not have received the plan yet. */
  readonly refusedMs: number;
}

export interface OperationRunnerOptions extends OperationsOptions {
  readonly self: NodeId;
  /** The highest term that this peer has seen from other coordinators. */
  readonly leastTerm: number;
}

const WAIT_MS = 10_000;
const PAUSE_MS = 1_000;
/** Time for operations that were started concurrently on other peers to arrive. */
const SETTLE_MS = 500;
const MAX_PARALLEL_STEPS = 64;

const CUT_OFF: StepProblem = {
  step: null,
  message: "Part of the mesh was disconnected, and rolled back its steps",
  advice: "Start the operation again",
};

type Known = Pick<StepOutcome, "state" | "problem">;

/** Which outcome supersedes which, because documents may lag behind a node's responses. */
const RANK: Readonly<Record<StepOutcome["state"], number>> = {
  running: 0,
  failed: 1,
  done: 1,
  undoing: 2,
  undone: 3,
  stuck: 3,
};

/**
 * Runs one operation for as long as this peer coordinates it. It keeps no durable state: the
 * next coordinator reads the outcomes in the nodes' documents.
 */
export class OperationRunner {
  readonly #components: OperationRunnerComponents;
  readonly #options: OperationRunnerOptions;
  readonly #operation: StoredOperation;
  readonly #answered = new Map<string, Known>();
  readonly #abandoned = new Map<string, StepProblem>();
  readonly #followed = new Map<string, { readonly direction: Direction; readonly abort: AbortController }>();
  #term = 0;
  #news = Promise.withResolvers<void>();
  /** Set when a node follows another coordinator. */
  #higherTerm: number | undefined;

  constructor(
    components: OperationRunnerComponents,
    operation: StoredOperation,
    options: OperationRunnerOptions,
  ) {
    this.#components = components;
    this.#operation = operation;
    this.#options = options;
  }

  /** Re-evaluates the operation after a change to the mesh document. */
  wake(): void {
    this.#news.resolve();
  }

  /**
   * @returns undefined when the operation has ended; otherwise the term of a competing coordinator
   * @throws the signal's reason; MeshError when this peer cannot write
   */
  async run(signal: AbortSignal): Promise<number | undefined> {
    try {
      if (this.#components.store.run(this.#operation.id) === undefined) {
        await sleep(this.#components.clock, SETTLE_MS, signal);
      }
      await this.#takeOver();
      for (;;) {
        signal.throwIfAborted();
        this.#news = Promise.withResolvers();
        const moves = nextMoves(await this.#facts());
        signal.throwIfAborted();
        const higherTerm = this.#higherTerm ?? this.#contestedTerm();
        if (higherTerm !== undefined) return higherTerm;
        if (moves.end !== null) {
          await this.#end(moves);
          return undefined;
        }
        await this.#noteProblem(moves);
        this.#ask(moves, signal);
        await abortable(this.#news.promise, signal);
      }
    } finally {
      for (const { abort } of this.#followed.values())
        abort.abort(new MeshError("CANCELLED", "This peer is no longer coordinating the operation"));
    }
  }

  /** Terms only rise: nodes refuse earlier coordinators. */
  async #takeOver(): Promise<void> {
    const { onTakeOver, store } = this.#components;
    const { leastTerm, self } = this.#options;
    const { id } = this.#operation;
    const seen = [...store.outcomes(this.#operation).values()].map(({ term }) => term);
    const before = store.run(id);
    await store.changeRun(id, (run) => {
      const believable = [leastTerm, run?.term ?? 0, ...seen].filter((term) => this.#isBelievable(term));
      this.#term = Math.max(0, ...believable) + 1;
      return { id, problem: null, end: null, ...run, term: this.#term, coordinator: self };
    });
    if (before?.end === null && before.coordinator !== self) onTakeOver(this.#operation, before.coordinator);
  }

  /**
   * Another peer may have taken over while this one was paused. Or two took over at once, and the merge kept the other's claim,
   * whatever its term.
   *
   * @returns the term that this peer must exceed to coordinate again; undefined while the record names this peer and term
   */
  #contestedTerm(): number | undefined {
    const run = this.#components.store.run(this.#operation.id);
    if (run === undefined || !this.#isBelievable(run.term)) return undefined;
    const isOwnClaim = run.coordinator === this.#options.self && run.term === this.#term;
    return isOwnClaim ? undefined : Math.max(run.term, this.#term);
  }

  /** Whether a term is plausible: see `highestTerm`. */
  #isBelievable(term: number): boolean {
    return term <= highestTerm(this.#operation.createdAt, this.#components.now());
  }

  async #facts(): Promise<OperationFacts> {
    const { store } = this.#components;
    const { id, plan } = this.#operation;
    const outcomes = new Map<string, Known>(store.outcomes(this.#operation));
    for (const [step, answered] of this.#answered) {
      const stored = outcomes.get(step);
      if (stored === undefined || RANK[answered.state] >= RANK[stored.state]) outcomes.set(step, answered);
    }
    const run = store.run(id);
    const objection = outcomes.size === 0 ? await this.#objection() : undefined;
    const leftOut = new Set(run?.leftOut);
    const [, abandoned = null] = [...this.#abandoned].find(([step]) => !leftOut.has(step)) ?? [];
    return {
      steps: plan.steps,
      onFailure: plan.onFailure,
      tolerance: plan.tolerance,
      outcomes,
      isCancelled: run?.end?.state !== "done" && (await isCancelled(this.#components, this.#operation)),
      problem: run?.problem ?? objection ?? abandoned,
      abandoned: new Set(this.#abandoned.keys()),
      leftOut,
      isIrreversible: (name) => this.#components.action(name)?.isIrreversible === true,
    };
  }

  /** If two operations on one subject were started concurrently, only the older one proceeds. */
  async #objection(): Promise<StepProblem | undefined> {
    const { store } = this.#components;
    const { id, plan } = this.#operation;
    const older = store
      .all()
      .find(
        (each) => each.id < id && isSameSubject(each, this.#operation) && !hasEnded(store.settledRun(each)),
      );
    if (older === undefined) return undefined;
    const message = `“${older.plan.title}” was started at the same time`;
    return {
      step: null,
      message,
      advice: `Start “${plan.title}” again when the other operation has finished`,
    };
  }

  async #noteProblem({ direction, problem }: Moves): Promise<void> {
    const { store } = this.#components;
    const { id } = this.#operation;
    const isNoted = (store.run(id)?.problem ?? null) !== null;
    if (isNoted || (problem === null && direction === "run")) return;
    if (problem === null && (await isCancelled(this.#components, this.#operation))) return;
    await this.#write({ problem: problem ?? CUT_OFF });
  }

  async #end({ end, problem }: Moves): Promise<void> {
    const { now, onEnd, store } = this.#components;
    const { id } = this.#operation;
    if (end === null || store.run(id)?.end?.state === end) return;
    await this.#write({
      problem: end === "done" ? null : this.#withLeftovers(problem),
      end: { state: end, at: new Date(now()).toISOString() },
    });
    onEnd(this.#operation, end);
  }

  /** Adds the names of the nodes where the rollback may be incomplete. */
  #withLeftovers(problem: StepProblem | null): StepProblem | null {
    const { nodes, store } = this.#components;
    const { plan } = this.#operation;
    if (plan.onFailure === "keep") return problem;
    const outcomes = store.outcomes(this.#operation);
    const leftOut = new Set(store.run(this.#operation.id)?.leftOut);
    const isLeft = ({ id }: PlannedStep) =>
      (this.#abandoned.has(id) && !leftOut.has(id)) || outcomes.get(id)?.state === "stuck";
    const left = new Set(plan.steps.filter(isLeft).map(({ node }) => nodes.nameOf(node)));
    if (left.size === 0) return problem;
    const names = [...left].slice(0, 10).join(", ") + (left.size > 10 ? ` and ${left.size - 10} more` : "");
    const note = `Some changes may remain on ${names}: check them manually`;
    const advice = problem?.advice ?? null;
    return {
      step: problem?.step ?? null,
      message: problem?.message ?? "Could not roll back all changes",
      advice: advice === null ? note : `${advice}. ${note}`.slice(0, 1_000),
    };
  }

  /** @throws MeshError ABORTED once another peer has taken over */
  async #write(change: Partial<Pick<OperationRun, "problem" | "end" | "leftOut">>): Promise<void> {
    const { id } = this.#operation;
    const mine = { id, term: this.#term, coordinator: this.#options.self };
    await this.#components.store.changeRun(id, (run) => {
      if (run !== undefined && run.term > this.#term && this.#isBelievable(run.term)) {
        throw new MeshError("ABORTED", "Another peer has taken over the operation");
      }
      return { problem: null, end: null, ...run, ...change, ...mine };
    });
  }

  #ask({ direction, steps }: Moves, signal: AbortSignal): void {
    const wanted = new Set(steps);
    for (const [step, followed] of this.#followed) {
      if (followed.direction === direction && wanted.has(step)) continue;
      followed.abort.abort(new MeshError("CANCELLED", "The step is no longer needed"));
      this.#followed.delete(step);
    }
    for (const step of this.#operation.plan.steps) {
      if (this.#followed.size >= MAX_PARALLEL_STEPS) return;
      if (!wanted.has(step.id) || this.#followed.has(step.id)) continue;
      const followed = { direction, abort: new AbortController() };
      this.#followed.set(step.id, followed);
      this.#follow(step, direction, AbortSignal.any([signal, followed.abort.signal]))
        .catch((error: unknown) => {
          if (followed.abort.signal.aborted || signal.aborted) return;
          this.#components.logger.error({ error, step: step.id }, "Failed to track a step");
        })
        .finally(() => {
          if (this.#followed.get(step.id) === followed) this.#followed.delete(step.id);
          this.wake();
        });
    }
  }

  /** Polls a step until it has ended, or its node has been unreachable for too long. */
  async #follow(step: PlannedStep, direction: Direction, signal: AbortSignal): Promise<void> {
    const { clock, send } = this.#components;
    const { awayMs, leaveOutMs, refusedMs } = this.#options;
    const operation = this.#operation.id;
    const request = { operation, step: step.id, direction, term: this.#term, waitMs: WAIT_MS };
    let heardMs = clock.monotonic();
    let acceptedMs = heardMs;
    for (;;) {
      signal.throwIfAborted();
      const isMember = this.#components.nodes.all().includes(step.node);
      const silentMs = isMember ? clock.monotonic() - heardMs : Number.POSITIVE_INFINITY;
      const canLeaveOut = () => this.#canLeaveOut(step.node, { isLost: silentMs >= awayMs });
      if (direction === "run" && silentMs >= leaveOutMs && canLeaveOut()) return this.#leaveOut(step);
      if (!isMember) {
        this.#abandoned.set(step.id, this.#goneProblem(step));
        return;
      }
      const askedMs = clock.monotonic();
      const answer = await send(step.node, request, signal).catch((error: unknown) => {
        if (signal.aborted || !(error instanceof MeshError)) throw error;
        return error;
      });
      const nowMs = clock.monotonic();
      let reason = "";
      if (answer instanceof MeshError) {
        // An outright refusal shows that the node is reachable.
        if (answer.code === "INVALID_ARGUMENT") heardMs = nowMs;
        else acceptedMs = nowMs;
        reason = answer.message;
      } else if (answer.kind === "superseded" && this.#isBelievable(answer.term)) {
        this.#higherTerm = answer.term;
        return;
      } else if (answer.kind === "superseded") {
        heardMs = nowMs;
        reason = "it reported an invalid coordinator term";
      } else if (answer.kind === "refused") {
        heardMs = nowMs;
        reason = answer.reason;
      } else {
        heardMs = nowMs;
        acceptedMs = nowMs;
        const { problem, state } = answer.outcome;
        this.#answered.set(step.id, { state, problem });
        const isRunning = state === "running" || (state === "undoing" && direction === "undo");
        const isNotYetUndone = direction === "undo" && (state === "done" || state === "failed");
        if (!isRunning && !isNotYetUndone) return;
        // The long poll ran its course. An immediate answer means that the node is stuck, for example on a full disk.
        if (isRunning && nowMs - askedMs >= PAUSE_MS) continue;
      }
      const isLost = nowMs - heardMs >= awayMs;
      if (direction === "run" && isLost && this.#canLeaveOut(step.node, { isLost }))
        return this.#leaveOut(step);
      if (isLost || nowMs - acceptedMs >= refusedMs) {
        this.#abandoned.set(step.id, this.#awayProblem(step, isLost, reason));
        return;
      }
      // Retry quickly at first: the node usually receives the plan within moments.
      const refusingMs = nowMs - Math.min(heardMs, acceptedMs);
      await sleep(clock, refusingMs === 0 ? PAUSE_MS : pollPauseMs(refusingMs), signal);
    }
  }

  /**
   * Whether the operation can skip a node: nothing in use was changed there, or the node was lost during a step that
   * succeeded on others, which should not be rolled back because one machine is down. At least half of the nodes must be
   * alive, or an isolated peer would skip all others.
   */
  #canLeaveOut(node: NodeId, { isLost }: { readonly isLost: boolean }): boolean {
    const { action, alive, store } = this.#components;
    const { onAway, steps } = this.#operation.plan;
    if (onAway !== "leave-out") return false;
    const outcomes = store.outcomes(this.#operation);
    const isProven = ({ action: name, input }: PlannedStep) =>
      steps.some(
        (other) =>
          other.node !== node &&
          other.action === name &&
          outcomes.get(other.id)?.state === "done" &&
          isDeepStrictEqual(other.input, input),
      );
    const changesMachine = (step: PlannedStep) => {
      const known = action(step.action);
      return known?.undo !== undefined && known.isPreparation !== true;
    };
    const isBegun = (step: PlannedStep) =>
      (outcomes.has(step.id) || this.#answered.has(step.id)) &&
      changesMachine(step) &&
      !(isLost && isProven(step));
    const nodes = new Set(steps.map((step) => step.node));
    const present = alive().filter((each) => nodes.has(each));
    return 2 * present.length >= nodes.size && !steps.some((step) => step.node === node && isBegun(step));
  }

  async #leaveOut({ node }: PlannedStep): Promise<void> {
    const { store } = this.#components;
    const outcomes = store.outcomes(this.#operation);
    const left = this.#operation.plan.steps.filter(
      (step) => step.node === node && outcomes.get(step.id)?.state !== "done",
    );
    // A later rollback does not wait for them either.
    for (const step of left) this.#abandoned.set(step.id, this.#awayProblem(step, true, ""));
    const earlier = store.run(this.#operation.id)?.leftOut ?? [];
    await this.#write({ leftOut: [...new Set([...earlier, ...left.map(({ id }) => id)])] });
  }

  #goneProblem({ id, node }: PlannedStep): StepProblem {
    const message = `${this.#components.nodes.nameOf(node)} is no longer in the mesh`;
    return { step: id, message, advice: "Start again without this node" };
  }

  #awayProblem({ id, node }: PlannedStep, isAway: boolean, reason: string): StepProblem {
    const name = this.#components.nodes.nameOf(node);
    if (!isAway)
      return { step: id, message: `${name} rejected the step: ${reason}`.slice(0, 1_000), advice: null };
    const message = `${name} did not respond for ${Math.round(this.#options.awayMs / 60_000)} minutes`;
    return { step: id, message, advice: `Bring ${name} back up, then start again` };
  }
}
