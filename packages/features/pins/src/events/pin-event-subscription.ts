import {
  type Batch,
  type CallContext,
  demandRight,
  Follower,
  type MeshNodes,
  type Poll,
  type Procedures,
  type StreamMessage,
} from "@pi-controller/procedures";
import {
  type Clock,
  type Logger,
  type Random,
  SingleTimer,
  type Unsubscribe,
  ulidFactory,
} from "@pi-controller/runtime";
import type { MeshEvent, NodeId, PinEventStreamMessage } from "@pi-controller/schema";
import { pollPinStates } from "../mesh/owner-procedures.ts";
import type { PinState } from "./pin-states.ts";

export interface PinEventComponents {
  readonly calls: Pick<Procedures, "call">;
  readonly membership: MeshNodes;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export interface PinEventOptions {
  /** Defaults to all nodes, including those that join later. */
  readonly node?: NodeId | undefined;
  /** The subscriber was connected before and may have missed changes, so it first gets the state of each pin. */
  readonly isResuming: boolean;
  readonly context: CallContext;
  /** Called when `take` has something to return. Must not throw. */
  readonly onAvailable: () => void;
}

export type PinEventMessage =
  | { readonly kind: "event"; readonly event: MeshEvent }
  | Extract<PinEventStreamMessage, { kind: "dropped" | "interrupted" }>;

/** The pause before a node that has reported changes is asked again. */
const INTERVAL_MS = 100;
/** A node that is slower to answer at the start does not hold up the others. */
const START_TIMEOUT_MS = 2_000;
/** Time allowed for a poll, on top of its waiting time. */
const ANSWERED_WITHIN_MS = 3_000;
/** Belongs to no run of any node. */
const SNAPSHOT_CURSOR = "snapshot";

/**
 * One subscriber's `gpio.state.changed` events. It holds at most one batch for each node, and asks that node again only after the
 * batch was taken. Until then, changes stay in the owner's ring buffer.
 */
export class PinEventSubscription {
  readonly #components: PinEventComponents;
  readonly #options: PinEventOptions;
  readonly #nextId: () => string;
  readonly #followers = new Map<NodeId, Follower<PinState>>();
  readonly #resumers = new Map<NodeId, () => void>();
  readonly #untaken = new Map<NodeId, PinEventMessage[]>();
  /** The nodes to ask again when the timer fires. */
  readonly #paused = new Set<NodeId>();
  readonly #pauseTimer: SingleTimer;
  /** The nodes that `start` waits for. */
  readonly #unanswered = new Set<NodeId>();
  readonly #answered = Promise.withResolvers<void>();
  #isStarted = false;
  #unsubscribe: Unsubscribe | undefined;

  constructor(components: PinEventComponents, options: PinEventOptions) {
    this.#components = components;
    this.#options = options;
    this.#nextId = ulidFactory(components);
    this.#pauseTimer = new SingleTimer(components.clock, () => {
      for (const node of this.#paused) this.#resumers.get(node)?.();
      this.#paused.clear();
    });
  }

  /**
   * Resolves once the nodes have answered, so that no later change is missed.
   *
   * @throws MeshError PERMISSION_DENIED if the subscriber may watch no pins at all
   */
  async start(): Promise<void> {
    const { clock, membership } = this.#components;
    demandRight(pollPinStates, {}, this.#options.context);
    this.#unsubscribe = membership.observe(() => this.#followMembers());
    this.#followMembers();
    const timer = clock.setTimer(() => this.#answered.resolve(), START_TIMEOUT_MS);
    if (this.#unanswered.size > 0) await this.#answered.promise;
    timer.cancel();
    this.#isStarted = true;
  }

  /** Returns the waiting messages. Call it whenever the client has room. */
  take(): readonly PinEventMessage[] {
    if (this.#untaken.size === 0) return [];
    const messages = [...this.#untaken.values()].flat();
    for (const node of this.#untaken.keys()) this.#paused.add(node);
    this.#untaken.clear();
    this.#pauseTimer.ensure(INTERVAL_MS);
    return messages;
  }

  close(): void {
    this.#unsubscribe?.();
    this.#pauseTimer.cancel();
    this.#answered.resolve();
    this.#untaken.clear();
    for (const follower of this.#followers.values()) follower.close();
  }

  #followMembers(): void {
    const { node: only } = this.#options;
    const wanted = new Set(
      this.#components.membership.all().filter((node) => only === undefined || node === only),
    );
    for (const [node, follower] of this.#followers) {
      if (wanted.has(node)) continue;
      follower.close();
      this.#followers.delete(node);
    }
    for (const node of wanted) if (!this.#followers.has(node)) this.#follow(node);
  }

  #follow(node: NodeId): void {
    const reader = {
      tell: (message: StreamMessage<PinState>) => this.#receive(node, message),
      ready: (resume: () => void) => {
        this.#resumers.set(node, resume);
        return () => void this.#resumers.delete(node);
      },
    };
    const nodes = this.#components.membership;
    const follower = new Follower({ ...this.#components, nodes, reader, poll: this.#pollerOf(node) }, node);
    this.#followers.set(node, follower);
    this.#unanswered.add(node);
    follower.start();
  }

  #pollerOf(node: NodeId): (poll: Poll, signal: AbortSignal) => Promise<Batch<PinState>> {
    const { calls, membership } = this.#components;
    const ask = async (poll: Poll, context: CallContext): Promise<Batch<PinState>> => {
      try {
        return await calls.call(pollPinStates, { ...poll, node }, context);
      } catch (error) {
        if (!membership.all().includes(node)) this.#followMembers();
        throw error;
      }
    };
    return async (poll, signal) => {
      const context = {
        ...this.#options.context,
        signal,
        timeoutMs: poll.waitMs + poll.gatherMs + ANSWERED_WITHIN_MS,
      };
      if (poll.cursor !== undefined) return ask(poll, context);
      const snapshot = { ...poll, cursor: SNAPSHOT_CURSOR };
      if (this.#options.isResuming || this.#isStarted) return ask(snapshot, context);
      const first = await ask(poll, context);
      // If it took so long that the stream has begun, the subscriber may have missed changes.
      return this.#isStarted ? ask(snapshot, context) : first;
    };
  }

  /** @returns whether the node may be asked again at once */
  #receive(node: NodeId, message: StreamMessage<PinState>): boolean {
    if (message.kind === "hello") {
      this.#unanswered.delete(node);
      if (this.#unanswered.size === 0) this.#answered.resolve();
      return true;
    }
    this.#untaken.set(node, [...(this.#untaken.get(node) ?? []), ...this.#translate(node, message)]);
    this.#options.onAvailable();
    return false;
  }

  #translate(node: NodeId, message: Exclude<StreamMessage<PinState>, { kind: "hello" }>): PinEventMessage[] {
    if (message.kind === "interrupted") return [{ ...message, node }];
    const events = message.changes.map(({ timestamp, ...data }): PinEventMessage => {
      const id = this.#nextId();
      const event = {
        id,
        type: "gpio.state.changed",
        timestamp,
        source: node,
        node,
        correlationId: id,
        data,
      };
      return { kind: "event", event };
    });
    return message.coalesced === 0
      ? events
      : [{ kind: "dropped", count: message.coalesced, node }, ...events];
  }
}
