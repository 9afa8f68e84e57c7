import {
  type CallContext,
  demand,
  KEY_LIFETIME_MS,
  keyReused,
  requestKeyOf,
} from "@pi-controller/procedures";
import { type Unsubscribe, ulidFactory } from "@pi-controller/runtime";
import { MeshError, parseInput } from "@pi-controller/schema";
import type { OperationsComponents } from "./components.ts";
import type { OperationPage, OperationView } from "./contract/index.ts";
import { hasEnded, isSameSubject, type OperationStore, type StoredOperation } from "./operation-store.ts";
import { operationState, operationView } from "./operation-view.ts";
import type { ProgressGossip } from "./progress-gossip.ts";
import { cancellationsCollection, planSchema } from "./records.ts";
import { cancellationDigest, LIFETIME_MS, planDigest } from "./signatures.ts";
import type { StepQueries } from "./step-queries.ts";
import type { AskingNode, OperationPlan, Operations, ScheduleCheck } from "./use-cases.ts";

export interface MeshOperationsComponents
  extends Pick<OperationsComponents, "documents" | "events" | "nodes" | "action" | "now" | "random"> {
  readonly store: OperationStore;
  readonly progress: ProgressGossip;
  readonly queries: StepQueries;
  readonly scheduleChecks: Map<string, ScheduleCheck>;
}

/** Starts, cancels and lists operations for users. Any peer can do that, whichever one coordinates them. */
export class MeshOperations implements Operations {
  readonly #components: MeshOperationsComponents;
  readonly #nextId: () => string;

  constructor(components: MeshOperationsComponents) {
    this.#components = components;
    this.#nextId = ulidFactory({ clock: components, random: components.random });
  }

  get(id: string): OperationView {
    return this.#viewOf(this.#find(id));
  }

  handle(question: string, answer: (payload: unknown, from: AskingNode) => Promise<unknown>): Unsubscribe {
    const { queries } = this.#components;
    return queries.handle(question, answer);
  }

  preview(plan: OperationPlan, { requester }: CallContext): OperationView {
    const { nodes } = this.#components;
    const draft = { ...this.#draftOf(plan), by: requester.userName };
    const view = operationView(draft, {
      nameOf: (node) => nodes.nameOf(node),
      isAway: () => false,
      run: undefined,
      cancellation: undefined,
      outcomes: new Map(),
      progressOf: () => undefined,
    });
    return { ...view, state: "planned", cancellable: false };
  }

  async start(plan: OperationPlan, context: CallContext): Promise<OperationView> {
    const { correlationId, requester } = context;
    demand(requester, plan.access);
    const requestKey = requestKeyOf(context);
    const earlier = this.#findRepeated(plan, requestKey);
    if (earlier !== undefined) return this.get(earlier.id);
    const draft = this.#draftOf(plan);
    this.#requireNoConflict(draft);
    const signature = await context.signIntent(planDigest(draft), LIFETIME_MS);
    return this.#add({ ...draft, by: requester.userName, requestKey, signature }, correlationId);
  }

  async startScheduled(
    plan: OperationPlan,
    origin: Parameters<Operations["startScheduled"]>[1],
  ): Promise<OperationView> {
    return this.#add({ ...this.#draftOf(plan), ...origin, requestKey: null, signature: "" });
  }

  checkScheduled(kind: string, check: ScheduleCheck): Unsubscribe {
    const { scheduleChecks } = this.#components;
    scheduleChecks.set(kind, check);
    return () => void scheduleChecks.delete(kind);
  }

  list({ cursor, limit, state, subject }: Parameters<Operations["list"]>[0]): OperationPage {
    const { store } = this.#components;
    const found = store
      .all()
      .filter(({ plan }) => subject === undefined || plan.subject.id === subject)
      .map((operation) => this.#viewOf(operation))
      .filter((view) => state === undefined || view.state === state)
      .toReversed();
    const page = found.filter(({ id }) => cursor === undefined || id < cursor);
    const items = page.slice(0, limit);
    const nextCursor = page.length > limit ? (items.at(-1)?.id ?? null) : null;
    return { items, total: found.length, nextCursor };
  }

  plans(kind: string): ReturnType<Operations["plans"]> {
    const { store } = this.#components;
    return store
      .all()
      .filter(({ plan }) => plan.kind === kind)
      .map((operation) => {
        const { id, plan } = operation;
        const facts = { run: store.settledRun(operation), cancellation: store.cancellation(id) };
        return { plan, state: operationState(plan, facts) };
      });
  }

  async cancel(id: string, context: CallContext): Promise<OperationView> {
    const { documents, events, now, store } = this.#components;
    const { correlationId, requester } = context;
    const operation = this.#find(id);
    const { plan } = operation;
    demand(requester, plan.access);
    if (hasEnded(store.settledRun(operation)))
      throw new MeshError("FAILED_PRECONDITION", "The operation has already ended");
    if (!this.get(id).cancellable) return this.get(id);
    const signature = await context.signIntent(cancellationDigest(id), LIFETIME_MS);
    const at = new Date(now()).toISOString();
    const by = requester.userName;
    await documents.mesh.collection(cancellationsCollection).put(id, { id, by, at, signature });
    const data = { operation: id, ...planEventData(plan), state: "undoing", by };
    events.emit("operation.cancelled", data, correlationId);
    return this.get(id);
  }

  async #add(operation: StoredOperation, correlationId?: string): Promise<OperationView> {
    const { events, store } = this.#components;
    const { by, id, plan } = operation;
    await store.add(operation, () => this.#requireNoConflict(operation));
    events.emit(
      "operation.started",
      { operation: id, ...planEventData(plan), state: "running", by },
      correlationId,
    );
    return this.get(id);
  }

  #draftOf(plan: OperationPlan) {
    const { now } = this.#components;
    return {
      id: this.#nextId(),
      createdAt: new Date(now()).toISOString(),
      plan: checkPlan(plan, this.#components),
    };
  }

  /**
   * Finds the operation that the same request started earlier, possibly on another peer. Steps are not compared, because a
   * plan gets new ids each time it is made.
   *
   * @throws MeshError INVALID_ARGUMENT when the key was used for another request
   */
  #findRepeated(plan: OperationPlan, requestKey: string | null): StoredOperation | undefined {
    const { now, store } = this.#components;
    const isRecent = ({ createdAt }: StoredOperation) => now() - Date.parse(createdAt) < KEY_LIFETIME_MS;
    if (requestKey === null) return undefined;
    const earlier = store.all().findLast((each) => each.requestKey === requestKey && isRecent(each));
    if (earlier === undefined) return undefined;
    const { kind, title } = earlier.plan;
    if (kind === plan.kind && title === plan.title && isSameSubject(earlier, { plan })) return earlier;
    throw keyReused();
  }

  /** @throws MeshError ABORTED while another operation on the same subject is running */
  #requireNoConflict(draft: Pick<StoredOperation, "plan" | "id">): void {
    const { store } = this.#components;
    const other = store.all().find((each) => isSameSubject(each, draft) && !hasEnded(store.settledRun(each)));
    if (other === undefined) return;
    throw new MeshError(
      "ABORTED",
      `“${other.plan.title}” is still running: wait for it to finish, or cancel it`,
    );
  }

  #find(id: string): StoredOperation {
    const { store } = this.#components;
    const operation = store.get(id);
    if (operation === undefined) throw new MeshError("NOT_FOUND", "Operation not found");
    return operation;
  }

  #viewOf(operation: StoredOperation): OperationView {
    const { nodes, progress, store } = this.#components;
    const { id } = operation;
    return operationView(operation, {
      nameOf: (node) => nodes.nameOf(node),
      isAway: (node) => !["alive", "suspect"].includes(nodes.stateOf(node)),
      run: store.settledRun(operation),
      cancellation: store.cancellation(id),
      outcomes: store.outcomes(operation),
      progressOf: (step) => progress.get(id, step),
    });
  }
}

/**
 * Checks a plan before anybody signs it: its steps must be valid, and must not wait for each other in a cycle.
 *
 * @returns the plan as it is stored
 * @throws MeshError INVALID_ARGUMENT that names the step
 */
function checkPlan(plan: OperationPlan, { action, nodes }: MeshOperationsComponents) {
  const checked = parseInput(planSchema, plan, "plan");
  const fail = (step: string, problem: string): never => {
    throw new MeshError("INVALID_ARGUMENT", `Invalid plan: step ${step}: ${problem}`);
  };
  const ids = new Set<string>();
  for (const step of checked.steps) {
    if (ids.has(step.id)) fail(step.id, "duplicate step id");
    if (!nodes.all().includes(step.node)) fail(step.id, `${step.node} is not a member of the mesh`);
    const known = action(step.action);
    if (known === undefined) return fail(step.id, `unknown action ${step.action}`);
    parseInput(known.input, step.input, `plan: step ${step.id}`);
    ids.add(step.id);
  }
  const done = new Set<string>();
  for (let open = checked.steps; open.length > 0; open = open.filter(({ id }) => !done.has(id))) {
    const ready = open.filter(({ after }) => after.every((id) => done.has(id)));
    if (ready.length === 0) fail(open[0]?.id ?? "", "it depends on a missing step, or on a cycle of steps");
    for (const { id } of ready) done.add(id);
  }
  return checked;
}

/** The part of an operation's events that describes its plan. */
export function planEventData({ subject, title }: Pick<OperationPlan, "subject" | "title">): {
  readonly title: string;
  readonly cluster?: string;
} {
  return { title, ...(subject.type === "cluster" && { cluster: subject.id }) };
}
