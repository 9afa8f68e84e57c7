import { SingleTimer } from "@pi-controller/runtime";
import type { Message } from "./broker.ts";
import type { Surroundings } from "./part.ts";
import { type Plug, Relay, type RelayOptions } from "./plug.ts";
import { BRIDGE_EVENTS, type Properties, type Receiver, type ZigbeeBridge } from "./zigbee-bridge.ts";

const REJOINS_AFTER_MS = 1_500;
const REPORTS_AFTER_MS = 100;

/** A plug behind the bridge. Only its announcement shows that it has been without power. */
export class ZigbeePlug implements Plug, Receiver {
  readonly name: string;
  readonly address: { readonly zigbee2mqtt: string };
  readonly relay: Relay;
  readonly #bridge: ZigbeeBridge;
  readonly #rejoin: SingleTimer;

  constructor(surroundings: Surroundings, bridge: ZigbeeBridge, options: RelayOptions) {
    const { clock } = surroundings;
    const { name } = options;
    const report = new SingleTimer(clock, () => this.isListening && bridge.report(name, this.read()));
    this.name = name;
    this.address = { zigbee2mqtt: name };
    this.relay = new Relay(surroundings, options);
    this.relay.watchers.add(() => report.ensure(REPORTS_AFTER_MS));
    this.#bridge = bridge;
    this.#rejoin = new SingleTimer(clock, () => bridge.announce(name));
    bridge.receivers.set(name, this);
  }

  get isListening(): boolean {
    return this.relay.hasPower && !this.#rejoin.isSet;
  }

  get isReachable(): boolean {
    return this.isListening && this.#bridge.isReachable;
  }

  start(): void {
    this.#rejoin.set(REJOINS_AFTER_MS);
    this.relay.powerOn();
  }

  end(): void {
    this.#rejoin.cancel();
    this.relay.powerOff();
  }

  read(): Properties {
    return { state: this.relay.word };
  }

  /** Only "off" cancels the timer. */
  obey({ on_time: seconds, state }: Properties): Properties {
    if (state === "OFF") this.relay.timer.cancel();
    else if (seconds !== undefined) this.relay.timer.set(Number(seconds) * 1_000);
    this.relay.set(state === "ON", "command");
    return this.read();
  }

  reportIn({ payload, topic }: Message): "on" | "off" | "started" | undefined {
    if (topic === BRIDGE_EVENTS && payload.includes(`"${this.name}"`)) return "started";
    return topic === `zigbee2mqtt/${this.name}` ? stateIn(payload) : undefined;
  }

  commandIn({ payload, topic }: Message): "on" | "off" | undefined {
    return topic === `zigbee2mqtt/${this.name}/set` ? stateIn(payload) : undefined;
  }
}

function stateIn(payload: string): "on" | "off" {
  return payload.includes('"ON"') ? "on" : "off";
}
