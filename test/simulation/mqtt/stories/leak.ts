import type { Message } from "../equipment/broker.ts";
import type { MqttHome } from "../home.ts";
import { type Story, Streak } from "./story.ts";

const NAME = "leak";
const FIRES_WITHIN_SECONDS = 5;

/** A "wet" that reaches the node fires its rule, even if it is the first word of a sensor that has slept until then. */
export class Leak implements Story {
  readonly #home: MqttHome;
  readonly #waiting = new Streak();
  #isWet = false;
  /** Whether the node may hold the sensor to be wet already. */
  #hasHeardWet = false;
  /** Whether the running process has heard of the sensor. */
  #isKnown = false;
  #due: "firstWetFired" | "laterWetFired" | undefined;

  constructor(home: MqttHome) {
    this.#home = home;
    home.node.watchers.add({
      onReceived: (message) => message.topic === `zigbee2mqtt/${NAME}` && this.#onReport(message),
      onAlert: (title) => title === NAME && this.#onFired(),
      onExit: () => {
        this.#isKnown = false;
        this.#due = undefined;
      },
    });
  }

  async play(): Promise<void> {
    const { bridge, resident } = this.#home;
    await resident.add(NAME, { kind: "contact", class: "leak", mqtt: { zigbee2mqtt: NAME } });
    await resident.addRule({
      name: NAME,
      when: { type: "change", device: NAME, to: "wet" },
      actions: [{ type: "alert", title: NAME }],
    });
    await resident.every(35_000, () => {
      this.#isWet = !this.#isWet;
      bridge.report(NAME, { battery: 100, water_leak: this.#isWet });
    });
  }

  check(): void {
    if (this.#waiting.count(this.#due !== undefined && this.#home.node.isReady) > FIRES_WITHIN_SECONDS)
      this.#home.breach("leaks", NAME, 'has reported "wet", but its rule did not fire');
  }

  #onReport({ isStored, payload, replayAfter }: Message): void {
    const isWet = payload.includes("true");
    const isLive = isStored !== true && replayAfter === undefined;
    if (isLive && isWet && !this.#hasHeardWet) this.#due = this.#isKnown ? "laterWetFired" : "firstWetFired";
    if (isLive || isWet) this.#hasHeardWet = isWet;
    this.#isKnown = true;
  }

  #onFired(): void {
    if (this.#due !== undefined) this.#home.count(this.#due);
    this.#due = undefined;
  }
}
