import type { CallContext } from "@pi-controller/procedures";
import { unlessLate } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { NEEDS_PENDING } from "@pi-controller/schema/save-pending";
import type { Edit } from "../edit.ts";
import type { Wanted } from "./behaviour.ts";
import { briefly, countDown, explained, isUnanswered, nothingChanged, type requestsOf } from "./calls.ts";
import type { Progress } from "./progress.ts";

/** A node whose check takes longer is asked whether it is there at all. */
const USUAL_CHECK_MS = 1_000;
/** Kept back from a request's time, to tell the caller that the edit is pending. */
const ANSWER_MS = 500;

export interface DeliveryOptions extends Pick<Edit, "parentState"> {
  /** Whether the edit may stay pending for this node if it is absent. By default, for none. */
  readonly mayWaitFor?: (node: NodeId) => boolean;
  /** Nodes that count as up, but that this request has already found not to answer. */
  readonly absentNodes?: readonly NodeId[] | undefined;
}

interface Components<Spec extends object> {
  readonly progress: Progress<Spec>;
  readonly requests: ReturnType<typeof requestsOf>;
  isAbsent(node: NodeId, call: CallContext): Promise<boolean>;
}

/** Takes one edit to its nodes in three steps: `check`, `store` and `send`. A stop may leave out the first. */
export class Delivery<Spec extends object> {
  /** What each node has published. */
  readonly holders: Readonly<Record<NodeId, string>>;
  /** The nodes that are down, or have not answered. */
  readonly absent: Set<NodeId>;
  readonly #components: Components<Spec>;
  readonly #name: string;
  readonly #id: string;
  readonly #spec: Spec | undefined;
  readonly #targets: readonly NodeId[];
  /** The nodes that have it, and are to let go. */
  readonly #leaving: readonly NodeId[];
  readonly #call: CallContext;
  readonly #restOfCall: () => CallContext;
  readonly #mayWaitFor: (node: NodeId) => boolean;
  readonly #parentState: Edit["parentState"];
  readonly #answers = new Map<NodeId, unknown>();
  #edits: readonly Edit[] = [];

  /** @param edit.spec has passed the kind's own checks. It is undefined for a deletion */
  constructor(
    components: Components<Spec>,
    { name, spec }: { readonly name: string; readonly spec: Spec | undefined },
    call: CallContext,
    { absentNodes = [], mayWaitFor = () => false, parentState }: DeliveryOptions,
  ) {
    const { progress } = components;
    const { clock, nodes } = progress.store.context;
    this.#components = components;
    this.#name = name;
    this.#id = progress.store.idFor(name);
    this.#spec = spec;
    this.holders = progress.holdersOf(this.#id);
    this.#targets = progress.targetsOf(spec);
    const asksNothing = spec !== undefined && progress.behaviour.nodesOf(spec) === undefined;
    this.#leaving = asksNothing
      ? []
      : Object.keys(this.holders).filter((node) => !this.#targets.includes(node));
    this.absent = new Set(this.#nodes.filter((node) => absentNodes.includes(node) || !nodes.isAlive(node)));
    this.#call = call;
    this.#restOfCall = countDown(clock, { ...call, timeoutMs: call.timeoutMs - ANSWER_MS });
    this.#mayWaitFor = mayWaitFor;
    this.#parentState = parentState;
  }

  /** Asks all its nodes, and changes nothing. @throws MeshError as a node; UNAVAILABLE for an absent one that it may not wait for */
  async check(): Promise<void> {
    this.#requireNodes();
    await Promise.all(this.#nodes.map((node) => this.#checkAt(node)));
    this.#requireNodes();
  }

  /**
   * From here on the edit takes effect, whatever becomes of the call.
   *
   * @param onChecked runs first, once the edit can no longer be refused as stale
   * @throws MeshError as `ResourceStore.put`
   */
  async store(onChecked?: () => Promise<void>): Promise<void> {
    const { store } = this.#components.progress;
    const seen = { holders: this.holders, parentState: this.#parentState, onChecked };
    this.#edits = await store.put(this.#name, this.#spec, this.#call, seen);
  }

  /**
   * Has the nodes that are up apply the stored edit. Those that let go come last, so that it is never missing.
   *
   * @returns the answers of the nodes that have applied it
   * @throws MeshError that names a node which has failed, and says that the edit stays pending
   */
  async send(): Promise<ReadonlyMap<NodeId, unknown>> {
    const { progress } = this.#components;
    const wanted = progress.wantedWith(this.#edits[0] as Edit);
    const errors = new Map<NodeId, unknown>();
    for (const nodes of [this.#targets, this.#leaving])
      await Promise.all(
        nodes.map((node) => this.#sendTo(node, wanted).catch((error: unknown) => errors.set(node, error))),
      );
    const failed = this.#nodes.find((node) => errors.has(node));
    if (failed !== undefined) throw explained(errors.get(failed), this.#outcome(failed));
    // A node's answer can arrive before its report.
    const isWaiting = (node: NodeId) =>
      !this.#answers.has(node) && progress.statusAt(node, wanted).state !== "applied";
    this.#call.tell?.({ isPending: progress.store.context.nodes.all().some(isWaiting) });
    return this.#answers;
  }

  get #nodes(): NodeId[] {
    return [...this.#targets, ...this.#leaving];
  }

  #requireNodes(): void {
    const { context, kind } = this.#components.progress.store;
    const missing = [...this.absent].find((node) => !this.#mayWaitFor(node));
    if (missing === undefined) return;
    const advice = `${this.#spec === undefined ? "Delete" : "Save"} the ${kind.noun} when it is back, or send allowPending`;
    throw new MeshError("UNAVAILABLE", `${nothingChanged(context.nodes, missing)}. ${advice}`, NEEDS_PENDING);
  }

  async #checkAt(node: NodeId): Promise<void> {
    const { behaviour, store } = this.#components.progress;
    const { clock, nodes } = store.context;
    if (this.absent.has(node)) return;
    const mayWait = node !== nodes.self && this.#mayWaitFor(node);
    const checked = behaviour.checkAt?.(
      node,
      this.#id,
      this.#spec,
      mayWait ? briefly(this.#call) : this.#call,
    );
    if (checked === undefined) return this.#noteIfAbsent(node);
    // A slow or full card looks like a lost node, but such a node still answers a request that needs no card.
    const isInDoubt = checked.then(() => false, isUnanswered);
    if (!mayWait && (await unlessLate(clock, USUAL_CHECK_MS, isInDoubt, async () => true)))
      await this.#noteIfAbsent(node);
    if (this.absent.has(node)) return;
    try {
      await checked;
    } catch (error) {
      if (mayWait && isUnanswered(error)) return void this.absent.add(node);
      if (this.#targets.length <= 1) throw error;
      const refusal = `${nodes.nameOf(node)} did not accept the ${store.kind.noun}, so nothing was changed`;
      throw explained(error, refusal);
    }
  }

  async #noteIfAbsent(node: NodeId): Promise<void> {
    if (await this.#components.isAbsent(node, this.#call)) this.absent.add(node);
  }

  async #sendTo(node: NodeId, wanted: Wanted<Spec>): Promise<void> {
    const { progress, requests } = this.#components;
    const { calls, clock } = progress.store.context;
    if (this.absent.has(node)) return;
    const mayWait = this.#mayWaitFor(node);
    const rest = this.#restOfCall();
    // Half of the time is left for what follows if the node does not answer.
    const call = mayWait ? { ...rest, timeoutMs: rest.timeoutMs / 2 } : rest;
    const records = this.#edits.map(({ record }) => JSON.stringify(record));
    const outcome = await calls.call(requests.apply, { node, records }, call).catch((error: unknown) => {
      if (!mayWait || !isUnanswered(error)) throw error;
    });
    if (outcome === undefined || outcome.state === "pending") return;
    await unlessLate(
      clock,
      this.#restOfCall().timeoutMs,
      progress.awaitReports(wanted, [node]),
      async () => {},
    );
    if (outcome.state === "failed") throw new MeshError(outcome.code, outcome.message);
    this.#answers.set(node, outcome.answer);
  }

  #outcome(failed: NodeId): string {
    const { progress } = this.#components;
    const { context, kind } = progress.store;
    const { done } = progress.verbOf(this.#spec);
    const others = Array.from(this.#answers.keys(), (node) => context.nodes.nameOf(node));
    const what = others.length === 0 ? `was not ${done}` : `was ${done} on ${others.join(" and ")}, but not`;
    return `The ${kind.noun} ${what} on ${context.nodes.nameOf(failed)}. The change stays pending until it is applied, replaced or cancelled`;
  }
}
