// Follows controller.ts, state.ts, mqtt.ts, and the extensions publish.ts and homeassistant.ts of Zigbee2MQTT.
import { SingleTimer } from "@pi-controller/runtime";
import { between } from "../../outputs/house.ts";
import type { Message } from "./broker.ts";
import { Connection, type Network } from "./connection.ts";
import { HOME_ASSISTANT_STATUS } from "./home-assistant.ts";
import type { Interference } from "./interference.ts";
import { type Ending, type Part, repeat } from "./part.ts";

export const BRIDGE_EVENTS = "zigbee2mqtt/bridge/event";
const BRIDGE_STATE = "zigbee2mqtt/bridge/state";
const READS_AFTER_MS = 2_000;
const REPLAY_FOR_HOME_ASSISTANT_MS = 30_000;
/** The real interval is five minutes, which is longer than most runs. */
const SAVE_INTERVAL_MS = 100_000;

export type Properties = Readonly<Record<string, string | number | boolean>>;

/** A device that listens to the radio. */
export interface Receiver {
  readonly isListening: boolean;
  read(): Properties;
  /** @returns what the converter assumes that the state has become */
  obey(command: Properties): Properties | undefined;
}

/** Zigbee2MQTT without availability, which is its default. It adds its cache to every message, and replays it. */
export class ZigbeeBridge implements Part {
  readonly name = "bridge";
  readonly receivers = new Map<string, Receiver>();
  readonly #network: Network;
  readonly #radio: Interference;
  readonly #connection: Connection;
  readonly #retains: boolean;
  /** Newer versions say "online" again before they replay for Home Assistant. */
  readonly #repeatsOnline: boolean;
  readonly #timers = new Set<SingleTimer>();
  /** It forgets these when it restarts. */
  readonly #linkQualities = new Map<string, number>();
  #cache = new Map<string, Properties>();
  #saved = new Map<string, Properties>();
  #isRunning = false;

  constructor(network: Network, radio: Interference) {
    this.#network = network;
    this.#radio = radio;
    this.#retains = network.random.next() < 0.3;
    this.#repeatsOnline = network.random.next() < 0.6;
    this.#connection = new Connection(network, {
      will: { topic: BRIDGE_STATE, payload: '{"state":"offline"}', isRetained: true },
      filters: ["zigbee2mqtt/+/set", "zigbee2mqtt/+/get", HOME_ASSISTANT_STATUS],
      onConnected: (isFirst) => this.#onConnected(isFirst),
      onMessage: (message) =>
        message.topic === HOME_ASSISTANT_STATUS ? this.#onHomeAssistant(message) : this.#onRequest(message),
    });
    repeat(network.clock, SAVE_INTERVAL_MS, () => this.#save());
  }

  get isReachable(): boolean {
    return this.#connection.isUp && this.#isRunning;
  }

  start(): void {
    this.#cache = new Map(this.#saved);
    this.#linkQualities.clear();
    this.#connection.open();
  }

  end(how: Ending): void {
    if (how === "stop") this.#save();
    this.#isRunning = false;
    for (const timer of this.#timers) timer.cancel();
    this.#connection.close(how);
  }

  /** A device reports over the radio. */
  report(name: string, properties: Properties): void {
    if (!this.#isRunning) return;
    for (let left: number = this.#radio.copies(); left > 0; left--) {
      this.#linkQualities.set(name, Math.round(between(this.#network.random, 98, 101)));
      this.#publishState(name, properties);
    }
  }

  /** A device has got its power back. The bridge then reads its state. */
  announce(name: string): void {
    if (!this.#isRunning || this.#radio.copies() === 0) return;
    const event = { data: { friendly_name: name, ieee_address: `0x${name}` }, type: "device_announce" };
    this.#connection.publish({ topic: BRIDGE_EVENTS, payload: JSON.stringify(event) });
    this.#schedule(READS_AFTER_MS, () => this.#ask(name, (receiver) => receiver.read()));
  }

  #save(): void {
    if (this.#isRunning) this.#saved = new Map(this.#cache);
  }

  /** Its extensions start between "online" and the replay. Until then, it drops reports and requests. */
  #onConnected(isFirst: boolean): void {
    const notice = this.#sayOnline();
    if (!isFirst) return;
    this.#schedule(between(this.#network.random, 50, 3_000), () => {
      this.#isRunning = true;
      this.#replay(notice);
    });
  }

  #onHomeAssistant(status: Message): void {
    if (status.payload !== "online" || !this.#isRunning) return;
    this.#schedule(REPLAY_FOR_HOME_ASSISTANT_MS, () =>
      this.#replay(this.#repeatsOnline ? this.#sayOnline() : status),
    );
  }

  #onRequest({ payload, topic }: Message): void {
    const [, name = "", verb] = topic.split("/");
    this.#ask(name, (receiver) =>
      verb === "get" ? receiver.read() : receiver.obey(JSON.parse(payload) as Properties),
    );
  }

  #ask(name: string, request: (receiver: Receiver) => Properties | undefined): void {
    const receiver = this.receivers.get(name);
    if (!this.#isRunning || receiver?.isListening !== true) return;
    if (this.#radio.copies() === 0) return this.#network.log(`the radio loses the request to ${name}`);
    const state = request(receiver);
    if (state !== undefined) this.report(name, state);
  }

  #sayOnline(): Message {
    const message = { topic: BRIDGE_STATE, payload: '{"state":"online"}', isRetained: true };
    this.#connection.publish(message);
    return message;
  }

  #schedule(delayMs: number, act: () => void): void {
    const timer = new SingleTimer(this.#network.clock, act);
    this.#timers.add(timer);
    timer.set(delayMs);
  }

  #replay(notice: Message): void {
    this.#network.log("the bridge replays its cache");
    for (const name of this.#cache.keys()) this.#publishState(name, {}, notice);
  }

  #publishState(name: string, update: Properties, replayAfter?: Message): void {
    const state = { ...this.#cache.get(name), ...update };
    const { action: _action, ...cached } = state;
    this.#cache.set(name, cached);
    const payload = JSON.stringify({ ...state, linkquality: this.#linkQualities.get(name) ?? null });
    this.#connection.publish({
      topic: `zigbee2mqtt/${name}`,
      payload,
      isRetained: this.#retains,
      replayAfter,
    });
  }
}
