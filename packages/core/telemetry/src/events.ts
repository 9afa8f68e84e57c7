import type { Gossip, GossipMessage, SelfReportSigner } from "@pi-controller/mesh";
import {
  type Logger,
  limitedLogger,
  RateLimiter,
  randomInteger,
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
  MeshError,
  type MeshEvent,
  type NodeId,
} from "@pi-controller/schema";
import type { EventBus, EventInput } from "./event-bus.ts";
import { decodeEvents, encodeEvents, type SentEvent, type Stamp, stampEvent } from "./event-codec.ts";
import type { EventLog, EventLogComponents } from "./event-log.ts";

export interface EventsComponents extends EventLogComponents {
  readonly gossip: Gossip;
  readonly log: Pick<EventLog, "append" | "observe">;
  /**
   * Whether any other peer is connected. While none is, events are queued for up to a minute, because
   * `cluster.node.started` is emitted before the first connection. Without this function, events never wait.
   */
  readonly hasAudience?: () => boolean;
  /** Called when events were gossiped, but reached no peer. */
  readonly onUnheard?: () => void;
  /** Without it, events are not numbered, and a node that misses one cannot fetch it. */
  readonly stamper?: Pick<EventStamper, "stamp">;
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
  #queue: SentEvent[] = [];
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
    const definition = manifest.events?.[type];
    const stamp = definition?.isLocal ? undefined : this.#components.stamper?.stamp(event);
    this.#components.log.append(event, stamp);
    if (!definition?.isLocal) this.#enqueue({ event, stamp }, definition?.isBatched === true);
    return event;
  }

  #enqueue(event: SentEvent, isBatched: boolean): void {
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
    const { gossip, onUnheard } = this.#components;
    const events = this.#queue.map(({ event, stamp }) => ({ ...event, stamp }));
    this.#queue = [];
    this.#longBatchTimer.cancel();
    for (const payload of encodeEvents(events)) {
      try {
        const recipients = await gossip.publish(EVENTS_TOPIC, payload);
        if (recipients.length === 0) onUnheard?.();
      } catch (error) {
        onUnheard?.();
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
    for (const { event, stamp } of events) log.append(event, stamp);
    const [reason] = refused;
    if (reason === undefined) return;
    this.#limitedLogger.warn({ from, reason, skipped: refused.length }, "Skipped invalid events from a peer");
  }
}

interface EventStamperComponents extends Pick<EventLogComponents, "random"> {
  readonly log: Pick<EventLog, "spansOf">;
  readonly signer: SelfReportSigner;
}

const COUNTER_DIGITS = 12;

/** Numbers and signs this node's events. It continues after the last one in the log. */
export class EventStamper {
  readonly #components: EventStamperComponents;
  readonly #bootEpoch: number;
  #last: { readonly run: string; number: number } | undefined;

  /** @param options `bootEpoch` grows with each start, even if the log is lost */
  constructor(components: EventStamperComponents, options: { readonly bootEpoch: number }) {
    this.#components = components;
    this.#bootEpoch = options.bootEpoch;
  }

  stamp(event: MeshEvent): Stamp {
    this.#last ??= this.#startRun(event.source);
    return stampEvent(this.#components.signer, event, this.#last.run, ++this.#last.number);
  }

  #startRun(self: NodeId) {
    const [run = "0", , number = 0] = this.#lastSpan(self) ?? [];
    // A card that was restored from an image counts its boots again.
    const counter = Math.max(this.#bootEpoch, Number.parseInt(run.slice(0, COUNTER_DIGITS), 16) + 1);
    const unique = randomInteger(this.#components.random, 2 ** 32);
    const hex = (value: number, digits: number) => value.toString(16).padStart(digits, "0").slice(-digits);
    return { run: hex(counter, COUNTER_DIGITS) + hex(unique, 8), number };
  }

  #lastSpan(self: NodeId) {
    try {
      return this.#components.log.spansOf(self).at(-1);
    } catch (error) {
      // A damaged log must not keep events from the other nodes.
      if (error instanceof MeshError) return undefined;
      throw error;
    }
  }
}
