import { isDeepStrictEqual } from "node:util";
import type {
  BrokerClient,
  BrokerListener,
  BrokerProblem,
  BrokerTopics,
  BrokerUse,
  DeviceBroker,
} from "@pi-controller/device-model";
import { backoffMs, errorMessage, SingleTimer, sleep } from "@pi-controller/runtime";
import type { BrokerMessage, BrokerSession, ConnectBroker } from "./broker/broker.ts";
import { Heartbeat } from "./broker/heartbeat.ts";
import type { BrokerAccess } from "./connection/broker-access.ts";
import { DEFAULT_DISCOVERY_PREFIX } from "./contract/index.ts";
import type { MqttComponents } from "./ports.ts";
import { matchesFilter, Topics } from "./topics.ts";

const RECONNECT = { initialMs: 500, maximumMs: 5_000, jitterFraction: 0.2 } as const;
const CONNECT_TIMEOUT_MS = 15_000;
const CLOSE_TIMEOUT_MS = 2_000;
/** Zigbee2MQTT lists all its devices in one message, with up to 30 kB for each. */
const MAX_PACKET_BYTES = { devices: 64 * 1024, survey: 8 * 1024 * 1024 } as const;
const CONNECTING: BrokerProblem = { text: "Connecting to the MQTT broker", isPermanent: false };
const NO_BROKER: BrokerProblem = {
  text: "No MQTT broker is connected. Add one with: pictl mqtt set URL",
  isPermanent: true,
};

export interface DeviceLinkComponents extends Pick<MqttComponents, "clock" | "logger" | "random"> {
  readonly connect: ConnectBroker;
  readonly self: string;
}

/** `pending`: the settings are still being read, or the password fetched. */
export type LinkAccess = BrokerAccess | "none" | "pending";

interface Subscriber {
  readonly topics: BrokerTopics;
  readonly listener: BrokerListener;
  /** The topics on which it has had a message in this session. Another's subscription replays their retained ones. */
  readonly heard: Set<string>;
  refusal: string | undefined;
}

/** The connection of this node's MQTT devices. It lasts as long as it has clients, so they can switch off while the peer stops. */
export class DeviceLink implements DeviceBroker {
  readonly #components: DeviceLinkComponents;
  readonly #use: BrokerUse;
  readonly #subscribers = new Set<Subscriber>();
  #access: LinkAccess = "pending";
  #topics: Topics | undefined;
  #running: AbortController | undefined;
  #session: BrokerSession | undefined;
  #problem = CONNECTING;
  #failures = 0;

  constructor(components: DeviceLinkComponents, use: BrokerUse) {
    this.#components = components;
    this.#use = use;
  }

  get discoveryPrefix(): string {
    return typeof this.#access === "string"
      ? DEFAULT_DISCOVERY_PREFIX
      : this.#access.settings.discoveryPrefix;
  }

  configure(access: LinkAccess): void {
    if (isDeepStrictEqual(access, this.#access)) return;
    this.#access = access;
    this.#topics = typeof access === "string" ? undefined : new Topics(access.settings);
    this.#disconnect();
    this.#announce();
    this.#connectIfNeeded();
  }

  refusalOf({ optional = [], read, written }: BrokerTopics): string | undefined {
    const needed = read.filter((topic) => !optional.includes(topic));
    const own = [...written, ...needed].find((topic) => this.#topics?.isOwn(topic));
    return own && `${own} is one of this mesh's own topics, which no device may use`;
  }

  open(topics: BrokerTopics, listener: BrokerListener): BrokerClient {
    const subscriber: Subscriber = { topics, listener, heard: new Set(), refusal: undefined };
    const problemOf = (): BrokerProblem | undefined => {
      if (this.#session === undefined) return this.#problem;
      return subscriber.refusal === undefined ? undefined : { text: subscriber.refusal, isPermanent: true };
    };
    this.#subscribers.add(subscriber);
    this.#subscribe(subscriber);
    this.#connectIfNeeded();
    return {
      get problem() {
        return problemOf();
      },
      publish: (topic, payload) => {
        if (problemOf() === undefined && this.#topics?.isOwn(topic) === false)
          this.#session?.publish(topic, payload, { retain: false });
      },
      close: () => this.#remove(subscriber),
    };
  }

  #subscribe(subscriber: Subscriber): void {
    const session = this.#session;
    subscriber.heard.clear();
    subscriber.refusal = this.refusalOf(subscriber.topics);
    if (session === undefined || subscriber.refusal !== undefined) return;
    for (const filter of subscriber.topics.read) {
      session.subscribe(filter, { marksOnlyReplays: true }).catch((error: unknown) => {
        if (this.#session !== session || !this.#subscribers.has(subscriber)) return;
        if (subscriber.topics.optional?.includes(filter)) return;
        subscriber.refusal = errorMessage(error);
        subscriber.listener.onStatus();
      });
    }
  }

  #remove(subscriber: Subscriber): void {
    if (!this.#subscribers.delete(subscriber)) return;
    if (this.#subscribers.size === 0) return this.#disconnect();
    const needed = new Set([...this.#subscribers].flatMap(({ topics }) => topics.read));
    for (const filter of subscriber.topics.read) {
      if (!needed.has(filter) && this.#topics?.isOwn(filter) === false) this.#session?.unsubscribe(filter);
    }
  }

  #disconnect(): void {
    this.#running?.abort();
    this.#running = undefined;
    this.#session = undefined;
    this.#problem = this.#access === "none" ? NO_BROKER : CONNECTING;
  }

  #connectIfNeeded(): void {
    if (this.#running !== undefined || this.#subscribers.size === 0 || typeof this.#access === "string")
      return;
    this.#running = new AbortController();
    void this.#run(this.#access, this.#running.signal);
  }

  async #run(access: BrokerAccess, stopped: AbortSignal): Promise<void> {
    const { clock, random } = this.#components;
    for (;;) {
      const cause = await this.#runSession(access, stopped).catch((error: unknown) => error);
      if (stopped.aborted) return;
      this.#session = undefined;
      this.#problem = { text: errorMessage(cause), isPermanent: false };
      this.#announce();
      await sleep(clock, backoffMs(++this.#failures, RECONNECT, random), stopped).catch(() => undefined);
    }
  }

  /** @returns why the session ended */
  async #runSession(access: BrokerAccess, stopped: AbortSignal): Promise<Error> {
    stopped.throwIfAborted();
    const { clock, connect, self } = this.#components;
    const echoTopic = new Topics(access.settings).heartbeat(`${self}-${this.#use}`);
    const broken = new AbortController();
    const deadline = new SingleTimer(clock, () => broken.abort(new Error("it does not respond")));
    let session: BrokerSession | undefined;
    const heartbeat = new Heartbeat({
      clock,
      send: (payload) => session?.publish(echoTopic, payload, { retain: false }),
      onFresh: () => session && this.#becomeReady(session),
      onLost: () => broken.abort(new Error(`no heartbeat was received on ${echoTopic}`)),
    });
    // Breaking the connection would lose the last commands, which switch outputs off.
    const close = () => {
      heartbeat.stop();
      session?.close();
      deadline.set(session === undefined ? 0 : CLOSE_TIMEOUT_MS);
    };
    stopped.addEventListener("abort", close);
    deadline.set(CONNECT_TIMEOUT_MS);
    try {
      session = await connect({
        ...access,
        clientId: `pi-controller-${self}-${this.#use}`,
        maxPacketBytes: MAX_PACKET_BYTES[this.#use],
        signal: broken.signal,
        onMessage: (message) => {
          if (stopped.aborted) return;
          if (message.topic === echoTopic) heartbeat.onEcho(message.payload);
          else this.#deliver(message, heartbeat.isFresh());
        },
      });
      await session.subscribe(echoTopic);
      stopped.throwIfAborted();
      deadline.cancel();
      heartbeat.start();
      return await session.closed;
    } finally {
      stopped.removeEventListener("abort", close);
      deadline.cancel();
      heartbeat.stop();
      broken.abort();
    }
  }

  #becomeReady(session: BrokerSession): void {
    if (this.#session === session) return;
    this.#session = session;
    this.#failures = 0;
    for (const subscriber of this.#subscribers) this.#subscribe(subscriber);
    this.#announce();
  }

  #announce(): void {
    for (const { listener } of this.#subscribers) this.#isolated(() => listener.onStatus());
  }

  #deliver({ isRetained, payload, topic }: BrokerMessage, isFresh: boolean): void {
    for (const { heard, listener, refusal, topics } of this.#subscribers) {
      if (refusal !== undefined || !topics.read.some((filter) => matchesFilter(filter, topic))) continue;
      if (isRetained && heard.has(topic)) continue;
      heard.add(topic);
      this.#isolated(() => listener.onMessage(topic, payload, isRetained || !isFresh, isRetained));
    }
  }

  #isolated(notify: () => void): void {
    try {
      notify();
    } catch (error) {
      this.#components.logger.error({ error }, "An MQTT device's listener failed");
    }
  }
}
