import type { Gossip, GossipMessage } from "@pi-controller/mesh";
import {
  type Logger,
  limitedLogger,
  RateLimiter,
  type Service,
  SingleTimer,
  type Unsubscribe,
  ulidFactory,
} from "@pi-controller/runtime";
import {
  type CoreEvents,
  coreManifest,
  type EventsOf,
  type EventTypes,
  eventTypesOf,
  type Manifest,
  type MeshEvent,
  type NodeId,
} from "@pi-controller/schema";
import type { EventBus, EventInput } from "./event-bus.ts";
import { decodeEvents, encodeEvents } from "./event-codec.ts";
import type { EventLog, EventLogComponents } from "./event-log.ts";

export interface EventsComponents extends EventLogComponents {
  readonly gossip: Gossip;
  readonly log: Pick<EventLog, "append" | "observe">;
  /**
   * Whether any other peer is connected. While none is, events are queued for up to a minute, because
   * `cluster.node.started` is emitted before the first connection. Without this function, events never wait.
   */
  readonly hasAudience?: () => boolean;
}

export interface EventsOptions {
  readonly self: NodeId;
  /** The manifests of all features. Events from other peers are validated against them. */
  readonly manifests: readonly Manifest[];
}

const EVENTS_TOPIC = "events";
/** Batches events that happen together. Well below the 250 ms in which they should reach all peers. */
const BATCH_DELAY_MS = 10;
/** For events with `isBatched`. It leaves the network 100 ms. */
const LONG_BATCH_DELAY_MS = 150;
/** The time that gossip needs after the first connection to learn the other peer's subscriptions. */
const AUDIENCE_DELAY_MS = 500;
const AUDIENCE_TIMEOUT_MS = 60_000;
const MAX_QUEUE = 1_000;
const LOG_PERIOD_MS = 60_000;
/** The message rate limit per sender, far above normal traffic. */
const SENDER_LIMIT = { burst: 200, perSecond: 20, maxSenders: 2_000 };

/** Gossips this peer's events, and logs the events of all peers. */
export class Events implements Service {
  readonly name = "events";
  readonly #components: EventsComponents;
  readonly #self: NodeId;
  readonly #types: EventTypes;
  readonly #nextId: () => string;
  readonly #limitedLogger: Logger;
  readonly #senders = new RateLimiter(SENDER_LIMIT);
  readonly #sendTimer: SingleTimer;
  readonly #longBatchTimer: SingleTimer;
  #queue: MeshEvent[] = [];
  /** When queued events began to wait for a connection. */
  #aloneSinceMs: number | undefined;
  #unsubscribe: Unsubscribe | undefined;

  constructor(components: EventsComponents, options: EventsOptions) {
    this.#components = components;
    this.#self = options.self;
    this.#types = eventTypesOf(options.manifests);
    this.#nextId = ulidFactory(components);
    this.#sendTimer = new SingleTimer(components.clock, () => {
      if (this.#shouldWait()) this.#sendTimer.set(AUDIENCE_DELAY_MS);
      else void this.#send();
    });
    this.#longBatchTimer = new SingleTimer(components.clock, () => this.#sendTimer.ensure(0));
    this.#limitedLogger = limitedLogger(components, LOG_PERIOD_MS);
  }

  async start(): Promise<void> {
    this.#unsubscribe ??= this.#components.gossip.subscribe(EVENTS_TOPIC, (message) =>
      this.#receive(message),
    );
  }

  /** Sends the queued events before it stops. */
  async stop(): Promise<void> {
    this.#unsubscribe?.();
    this.#unsubscribe = undefined;
    await this.flush();
  }

  /** Sends the queued events now. Resolves once the network has taken them. */
  async flush(): Promise<void> {
    this.#sendTimer.cancel();
    await this.#send();
  }

  /** Emits one of core's events. See `EventBus.emit`. */
  emit<Type extends keyof CoreEvents>(type: Type, input: EventInput<CoreEvents[Type]>): MeshEvent {
    return this.#emit(coreManifest, type, input);
  }

  /** The typed bus for the events that a manifest declares. */
  of<Declared extends Manifest>(manifest: Declared): EventBus<EventsOf<Declared>> {
    return {
      emit: (type, input) => this.#emit(manifest, type, input as EventInput<object>),
      subscribe: (type, listener) =>
        this.#components.log.observe(({ event }) => {
          // The data fits: the compiler checks local events, and `decodeEvents` checks those of other peers.
          if (event.type === type) listener(event as Parameters<typeof listener>[0]);
        }),
    };
  }

  #emit(manifest: Manifest, type: string, { node, data, correlationId }: EventInput<object>): MeshEvent {
    const id = this.#nextId();
    const event: MeshEvent = {
      id,
      type,
      timestamp: new Date(this.#components.clock.now()).toISOString(),
      source: this.#self,
      node,
      correlationId: correlationId ?? id,
      data: { ...data },
    };
    this.#components.log.append(event);
    const definition = manifest.events?.[type];
    if (!definition?.isLocal) this.#enqueue(event, definition?.isBatched === true);
    return event;
  }

  #enqueue(event: MeshEvent, isBatched: boolean): void {
    this.#queue.push(event);
    if (this.#queue.length > MAX_QUEUE) {
      this.#queue.shift();
      this.#limitedLogger.warn({}, "The event broadcast queue is full; dropped the oldest event");
    }
    if (isBatched) this.#longBatchTimer.ensure(LONG_BATCH_DELAY_MS);
    else this.#sendTimer.ensure(BATCH_DELAY_MS);
  }

  /**
   * True while no peer is connected, and once more afterwards, because a new connection does not carry gossip
   * yet.
   */
  #shouldWait(): boolean {
    const { hasAudience, clock } = this.#components;
    const nowMs = clock.monotonic();
    const waitedMs = this.#aloneSinceMs === undefined ? 0 : nowMs - this.#aloneSinceMs;
    if (waitedMs >= AUDIENCE_TIMEOUT_MS) {
      this.#aloneSinceMs = undefined;
      return false;
    }
    if (hasAudience?.() === false) {
      this.#aloneSinceMs ??= nowMs;
      return true;
    }
    const wasAlone = this.#aloneSinceMs !== undefined;
    this.#aloneSinceMs = undefined;
    return wasAlone;
  }

  async #send(): Promise<void> {
    const { gossip } = this.#components;
    const events = this.#queue;
    this.#queue = [];
    this.#longBatchTimer.cancel();
    for (const payload of encodeEvents(events)) {
      try {
        await gossip.publish(EVENTS_TOPIC, payload);
      } catch (error) {
        this.#limitedLogger.warn({ error }, "Could not broadcast events; they are only in this peer's log");
      }
    }
  }

  #receive({ from, payload }: GossipMessage): void {
    if (from === this.#self) return;
    const { log, clock } = this.#components;
    if (this.#senders.take(from, clock.monotonic()) > 0) {
      this.#limitedLogger.warn({ from }, "Skipped events from a peer that exceeded its rate limit");
      return;
    }
    const { events, refused } = decodeEvents(payload, from, this.#types);
    for (const event of events) log.append(event);
    const [reason] = refused;
    if (reason === undefined) return;
    this.#limitedLogger.warn({ from, reason, skipped: refused.length }, "Skipped invalid events from a peer");
  }
}
