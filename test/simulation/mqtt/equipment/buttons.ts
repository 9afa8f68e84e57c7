import { sleep } from "@pi-controller/runtime";
import { Connection, type Network } from "./connection.ts";
import { type Part, repeat } from "./part.ts";
import { Tasmota } from "./tasmota.ts";
import type { ZigbeeBridge } from "./zigbee-bridge.ts";

const HOLD_REPEATS = 4;
const HOLD_REPEATS_EVERY_MS = 800;
const SHELLY_REPEATS_EVERY_MS = 30_000;

export interface Button {
  readonly name: string;
  /** Its `mqtt` setting. */
  readonly address: Readonly<Record<string, string>>;
  /** Absent if it runs on a battery. */
  readonly part?: Part;
  isReachable(): boolean;
  /** Resolves when the finger has left it. */
  press(gesture: "short" | "long"): Promise<void>;
}

export function tasmotaButton(network: Network): Button {
  const tasmota = new Tasmota(network, "tasmota-button");
  return {
    name: tasmota.name,
    address: tasmota.address,
    part: tasmota,
    isReachable: () => tasmota.isReachable,
    press: async (gesture) =>
      tasmota.publish("stat", "RESULT", { Button1: { Action: gesture === "short" ? "SINGLE" : "HOLD" } }),
  };
}

/** It repeats `hold` for as long as it is down. */
export function zigbeeButton({ clock }: Network, bridge: ZigbeeBridge): Button {
  const name = "zigbee-button";
  const send = (action: string): void => bridge.report(name, { action, battery: 100 });
  return {
    name,
    address: { zigbee2mqtt: name },
    isReachable: () => bridge.isReachable,
    async press(gesture) {
      if (gesture === "short") return send("single");
      for (let count = 0; count < HOLD_REPEATS; count++) {
        send("hold");
        await sleep(clock, HOLD_REPEATS_EVERY_MS);
      }
      send("release");
    },
  };
}

/** A Shelly of the first generation. It keeps repeating its last event, with a count that starts again when it does. */
export function shellyButton(network: Network): Button {
  const name = "shelly-button";
  const topic = `shellies/${name}/input_event/0`;
  let last = { event: "", event_cnt: 0 };
  const send = (): void => connection.publish({ topic, payload: JSON.stringify(last) });
  const will = { topic: `shellies/${name}/online`, payload: "false" };
  const connection: Connection = new Connection(network, { will, onConnected: send });
  function start(): void {
    last = { event: "", event_cnt: 0 };
    connection.open();
  }
  repeat(network.clock, SHELLY_REPEATS_EVERY_MS, send);
  return {
    name,
    address: { topic, field: "event", short: "S", long: "L" },
    part: { name, start, end: (how) => connection.close(how) },
    isReachable: () => connection.isUp,
    async press(gesture) {
      last = { event: gesture === "short" ? "S" : "L", event_cnt: last.event_cnt + 1 };
      send();
    },
  };
}
