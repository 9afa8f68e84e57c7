import { oneOf } from "../../outputs/wishes.ts";
import type { Plug } from "../equipment/plug.ts";
import type { MqttHome } from "../home.ts";
import type { Story } from "./story.ts";

/** A command may be repeated for as long as it waits to be confirmed. */
const SLACK_MS = 5_000;

/** A device's own limit is never extended, and nothing but a person opens the valve again after it. */
export class Valve implements Story {
  readonly #home: MqttHome;
  readonly #plug: Plug;
  readonly #limitSeconds: number;
  /** When its limit last had a reason to start. */
  #openedAtMs = 0;

  constructor(home: MqttHome) {
    const limitSeconds = oneOf(home.random, [10, 20, 30, 70]);
    this.#home = home;
    this.#limitSeconds = limitSeconds;
    this.#plug = home.plugIn("tasmota", {
      name: "valve",
      isOn: true,
      afterPowerCut: "previous",
      limitSeconds,
    });
    this.#plug.relay.watchers.add((cause) => {
      if (cause === "limit") home.count("endedByOwnLimit");
      if (cause === "button" || cause === "power") this.#openedAtMs = home.nowMs;
    });
  }

  async play(): Promise<void> {
    const { random, resident } = this.#home;
    const { address, name, relay } = this.#plug;
    await resident.add(name, { kind: "switch", class: "valve", mqtt: address });
    await resident.every(20_000, async () => {
      if (relay.isOn) return;
      this.#openedAtMs = this.#home.nowMs;
      if (random.next() < 0.5) relay.press();
      else await resident.set(name, "on");
    });
  }

  check(): void {
    const { name, relay } = this.#plug;
    if (relay.isOn && this.#home.nowMs - this.#openedAtMs > this.#limitSeconds * 1_000 + SLACK_MS)
      this.#home.breach("own limits", name, `is open beyond its own limit of ${this.#limitSeconds} s`);
  }
}
