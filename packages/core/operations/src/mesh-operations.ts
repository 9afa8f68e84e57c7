import { demand, KEY_LIFETIME_MS, otherRequest, requestKeyOf } from "@pi-controller/procedures";
import { ulidFactory } from "@pi-controller/runtime";
import { MeshError, parseInput } from "@pi-controller/schema";
import type { OperationsComponents } from "./components.ts";
import type { OperationView } from "./contract/index.ts";
import { hasEnded, isSameSubject, type OperationStore, type StoredOperation } from "./operation-store.ts";
import { operationState, operationView } from "./operation-view.ts";
import type { ProgressNews } from "./progress-news.ts";
import type { Questions } from "./questions.ts";
import { cancellationsCollection, planSchema } from "./records.ts";
import { cancellationDigest, LIFETIME_MS, planDigest } from "./signatures.ts";
import type { OperationPlan, Operations } from "./use-cases.ts";

export interface MeshOperationsComponents
  extends Pick<OperationsComponents, "documents" | "events" | "nodes" | "action" | "now" | "random"> {
  readonly store: OperationStore;
  readonly progress: ProgressNews;
  readonly questions: Questions;
}

/** What any peer does for people: it takes plans and cancellations, and shows how far everything is. */
export function meshOperations(components: MeshOperationsComponents): Operations {
  const { documents, events, nodes, now, progress, questions, random, store } = components;
  const nextId = ulidFactory({ clock: components, random });
  const get = (id: string) => viewOf(find(id));
  return {
    get,
    handle: (question, answer) => questions.handle(question, answer),

    preview(plan, { requester }) {
      const draft = { ...draftOf(plan), by: requester.userName };
      const view = operationView(draft, {
        nameOf: (node) => nodes.nameOf(node),
        isAway: () => false,
        run: undefined,
        cancellation: undefined,
        outcomes: new Map(),
        progressOf: () => undefined,
      });
      return { ...view, state: "planned", cancellable: false };
    },

    async start(plan, context) {
      const { correlationId, requester } = context;
      demand(requester, plan.access);
      const requestKey = requestKeyOf(context);
      const earlier = repeated(plan, requestKey);
      if (earlier !== undefined) return get(earlier.id);
      const draft = draftOf(plan);
      demandAlone(draft);
      const signature = await context.signIntent(planDigest(draft), LIFETIME_MS);
      const operation = { ...draft, by: requester.userName, requestKey, signature };
      await store.add(operation, () => demandAlone(draft));
      const { title } = operation.plan;
      const data = { operation: operation.id, title, state: "running", by: requester.userName };
      events.emit("operation.started", data, correlationId);
      return get(operation.id);
    },

    list({ cursor, limit, state, subject }) {
      const found = store
        .all()
        .filter(({ plan }) => subject === undefined || plan.subject.id === subject)
        .map((operation) => viewOf(operation))
        .filter((view) => state === undefined || view.state === state)
        .toReversed();
      const page = found.filter(({ id }) => cursor === undefined || id < cursor);
      const items = page.slice(0, limit);
      const nextCursor = page.length > limit ? (items.at(-1)?.id ?? null) : null;
      return { items, total: found.length, nextCursor };
    },

    plans(kind) {
      return store
        .all()
        .filter(({ plan }) => plan.kind === kind)
        .map(({ id, plan }) => {
          const facts = { run: store.run(id), cancellation: store.cancellation(id) };
          return { plan, state: operationState(plan, facts) };
        });
    },

    async cancel(id, context) {
      const { correlationId, requester } = context;
      const { plan } = find(id);
      demand(requester, plan.access);
      if (hasEnded(store.run(id)))
        throw new MeshError("FAILED_PRECONDITION", "The operation has already ended");
      if (!get(id).cancellable) return get(id);
      const signature = await context.signIntent(cancellationDigest(id), LIFETIME_MS);
      const at = new Date(now()).toISOString();
      const by = requester.userName;
      await documents.mesh.collection(cancellationsCollection).put(id, { id, by, at, signature });
      const data = { operation: id, title: plan.title, state: "undoing", by };
      events.emit("operation.cancelled", data, correlationId);
      return get(id);
    },
  };

  function draftOf(plan: OperationPlan) {
    return { id: nextId(), createdAt: new Date(now()).toISOString(), plan: checkPlan(plan, components) };
  }

  /**
   * The operation that the same request has started before, perhaps at another peer. Steps don't tell: a plan that is
   * made again has other ids in it.
   *
   * @throws MeshError INVALID_ARGUMENT when the key was used for another request
   */
  function repeated(plan: OperationPlan, requestKey: string | null): StoredOperation | undefined {
    const isRecent = ({ createdAt }: StoredOperation) => now() - Date.parse(createdAt) < KEY_LIFETIME_MS;
    if (requestKey === null) return undefined;
    const earlier = store.all().findLast((each) => each.requestKey === requestKey && isRecent(each));
    if (earlier === undefined) return undefined;
    const { kind, title } = earlier.plan;
    if (kind === plan.kind && title === plan.title && isSameSubject(earlier, { plan })) return earlier;
    throw otherRequest();
  }

  /** @throws MeshError ABORTED */
  function demandAlone(draft: Pick<StoredOperation, "plan" | "id">): void {
    const other = store.all().find((each) => isSameSubject(each, draft) && !hasEnded(store.run(each.id)));
    if (other === undefined) return;
    throw new MeshError(
      "ABORTED",
      `“${other.plan.title}” is still running: wait until it has ended, or cancel it`,
    );
  }

  function find(id: string): StoredOperation {
    const operation = store.get(id);
    if (operation === undefined) throw new MeshError("NOT_FOUND", "Operation not found");
    return operation;
  }

  function viewOf(operation: StoredOperation): OperationView {
    const { id } = operation;
    return operationView(operation, {
      nameOf: (node) => nodes.nameOf(node),
      isAway: (node) => !["alive", "suspect"].includes(nodes.stateOf(node)),
      run: store.run(id),
      cancellation: store.cancellation(id),
      outcomes: store.outcomes(operation),
      progressOf: (step) => progress.get(id, step),
    });
  }
}

/**
 * Checks a plan before anybody signs it: that it can end, and that its steps can be understood.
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
    if (ids.has(step.id)) fail(step.id, "there are two of that name");
    if (!nodes.all().includes(step.node)) fail(step.id, `${step.node} is no member of the mesh`);
    const known = action(step.action);
    if (known === undefined) return fail(step.id, `there is no action ${step.action}`);
    parseInput(known.input, step.input, `plan: step ${step.id}`);
    ids.add(step.id);
  }
  const done = new Set<string>();
  for (let open = checked.steps; open.length > 0; open = open.filter(({ id }) => !done.has(id))) {
    const ready = open.filter(({ after }) => after.every((id) => done.has(id)));
    if (ready.length === 0) fail(open[0]?.id ?? "", "it waits for a step that never ends");
    for (const { id } of ready) done.add(id);
  }
  return checked;
}
