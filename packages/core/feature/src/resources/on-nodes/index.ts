import { type CallContext, type Implementation, implement } from "@pi-controller/procedures";
import type { Service } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { NodeStatus } from "../../node-status.ts";
import { nodeProblemKey, type Problem } from "../../problems.ts";
import { capitalized } from "../../sentence.ts";
import type { Edit } from "../edit.ts";
import { ancestorsOf } from "../history.ts";
import type { ResourceStore } from "../store.ts";
import { isUnreadable, type NodeBehaviour, type Waiting, type Wanted } from "./behaviour.ts";
import { briefly, isUnanswered, requestsOf } from "./calls.ts";
import { Delivery, type DeliveryOptions } from "./delivery.ts";
import { NodeReconciler } from "./node-reconciler.ts";
import { Progress } from "./progress.ts";

export * from "./behaviour.ts";
export {
  briefly,
  countDown,
  explained,
  isStale,
  isUnanswered,
  nothingChanged,
  SYNC_WITHIN_MS,
} from "./calls.ts";
export type { Delivery, DeliveryOptions } from "./delivery.ts";

/** Makes a kind run on nodes. The feature lists it among its services, and adds its `procedures` and `problems`. */
export class OnNodes<Spec extends object> implements Service {
  readonly name: string;
  readonly store: ResourceStore<Spec, unknown>;
  readonly procedures: readonly Implementation[];
  readonly #requests: ReturnType<typeof requestsOf>;
  readonly #progress: Progress<Spec>;
  readonly #reconciler: NodeReconciler<Spec>;

  constructor(store: ResourceStore<Spec, unknown>, behaviour: NodeBehaviour<Spec>) {
    this.name = `${store.kind.kind} on this node`;
    this.store = store;
    this.#requests = requestsOf(store.kind.kind);
    this.#progress = new Progress(store, behaviour);
    this.#reconciler = new NodeReconciler(this.#progress);
    this.procedures = [
      implement(this.#requests.ping, () => null),
      implement(this.#requests.apply, ({ records }) => this.#reconciler.receive(records)),
    ];
    store.runOnNodes({
      holdersOf: (id) => this.#progress.holdersOf(id),
      isPending: (edit) => this.waitingFor(this.wantedWith(edit)).length > 0,
    });
  }

  start(): Promise<void> {
    return this.#reconciler.start();
  }

  stop(): Promise<void> {
    return this.#reconciler.stop();
  }

  /** Every resource that has an edit, including the deleted ones. */
  all(): Wanted<Spec>[] {
    return this.store.log.ids().flatMap((id) => this.wanted(id) ?? []);
  }

  /** Undefined for a resource without an edit. It stays the same object until the resource changes. */
  wanted(id: string): Wanted<Spec> | undefined {
    return this.#progress.wanted(id);
  }

  /** What would be wanted if this edit won. It need not be verified. */
  wantedWith(edit: Edit): Wanted<Spec> {
    return this.#progress.wantedWith(edit);
  }

  /** According to the node's report. A node that has nothing to do with the edit counts as having applied it. */
  statusAt(node: NodeId, wanted: Wanted<Spec>): NodeStatus {
    return this.#progress.statusAt(node, wanted);
  }

  /** Those of the nodes that have not applied it. */
  waitingFor(wanted: Wanted<Spec>, nodes: readonly NodeId[] = this.store.context.nodes.all()): Waiting[] {
    return nodes.flatMap((node) => {
      const status = this.statusAt(node, wanted);
      return status.state === "applied" ? [] : { ...status, node };
    });
  }

  /** The latest edits of a resource without parts, newest first, as far as the history has them. */
  async trailOf(name: string, call: CallContext): Promise<Wanted<Spec>[]> {
    return (await ancestorsOf(this.store, name, call)).map((edit) => this.wantedWith(edit));
  }

  /** Takes a spec that has passed its kind's checks to its nodes. */
  delivery(
    name: string,
    spec: Spec | undefined,
    call: CallContext,
    options: DeliveryOptions,
  ): Delivery<Spec> {
    const isAbsent = (node: NodeId, each: CallContext) => this.isAbsent(node, each);
    const components = { progress: this.#progress, requests: this.#requests, isAbsent };
    return new Delivery(components, { name, spec }, call, options);
  }

  /** Whether a node is down or does not answer, as in the seconds before an unplugged node is declared down. Never rejects. */
  async isAbsent(node: NodeId, call: CallContext): Promise<boolean> {
    const { calls, nodes } = this.store.context;
    if (node === nodes.self) return false;
    if (!nodes.isAlive(node)) return true;
    return calls.call(this.#requests.ping, { node }, briefly(call)).then(() => false, isUnanswered);
  }

  /** Resolves once this node has tried all that the document has now, or at once before the start. Never rejects. */
  catchUp(): Promise<void> {
    return this.#reconciler.catchUp();
  }

  /** Looks at every resource again. Call it when `nodesOf` may have changed. */
  retry(): void {
    this.#reconciler.trigger();
  }

  /** Call it when the cause of a failure may have gone. It costs nothing while all edits are applied. */
  retryUnfinished(): void {
    this.#reconciler.retryUnfinished();
  }

  /** One for each resource that waits for a node, or has failed on one. */
  problems(): Problem[] {
    const { nodes } = this.store.context;
    return this.all().flatMap((wanted) => {
      // A node with a full card applies a stop, but cannot report that. So each node that is up speaks for itself.
      const waiting = this.waitingFor(wanted).flatMap((each): Waiting[] => {
        if (each.state === "failed" || !nodes.isAlive(each.node)) return [each];
        if (each.node !== nodes.self) return [];
        const own = this.#reconciler.statusOf(wanted);
        return own.state === "applied" ? [] : [{ ...own, node: nodes.self }];
      });
      return waiting.length === 0 ? [] : this.#problemOf(wanted, waiting);
    });
  }

  #problemOf(wanted: Wanted<Spec>, waiting: readonly Waiting[]): Problem {
    const { edit, id, spec } = wanted;
    const { store } = this;
    const { nodes } = store.context;
    const { noun, rights } = store.kind;
    const name = store.nameOfId(id);
    const what = `${isUnreadable(wanted) ? "Changing" : this.#progress.verbOf(spec).doing} the ${noun}`;
    const pending = waiting.filter(({ state }) => state === "pending").map(({ node }) => node);
    const hasFailed = pending.length < waiting.length;
    const isStillHeld = waiting.some(({ node }) => this.#progress.behaviour.heldAt(node, id) !== undefined);
    const sentences = [
      ...(pending.length === 0
        ? []
        : [`${what} is pending on ${pending.map((node) => nodes.nameOf(node)).join(" and ")}`]),
      ...waiting.flatMap((each) =>
        each.state === "failed" ? `${what} has failed on ${nodes.nameOf(each.node)}: ${each.problem}` : [],
      ),
      ...(isStillHeld ? ["The earlier version may still be running there"] : []),
    ];
    return {
      key: `${noun} change ${id}`,
      severity: "warning",
      title: `${capitalized(store.subjectOf(name))} has a ${hasFailed ? "change that failed" : "pending change"}`,
      text: `${sentences.join(". ")}.`,
      remedy: `${hasFailed ? `Check the ${noun} and save it again` : "Bring its nodes back"}, or take the change back.`,
      page: store.pageOf(name),
      right: { verb: rights.get.verb, resource: rights.get.resource, ...(rights.get.name && { name }) },
      isMeshWide: waiting.every(({ node }) => node !== nodes.self),
      sinceMs: Date.parse(edit.changedAt),
      causes: hasFailed ? [] : pending.map(nodeProblemKey),
    };
  }
}
