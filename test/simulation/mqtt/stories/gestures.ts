import { oneOf } from "../../outputs/wishes.ts";
import type { Button } from "../equipment/buttons.ts";
import type { MqttHome } from "../home.ts";
import { type Story, Streak } from "./story.ts";

const GESTURES = ["short", "long"] as const;
const FIRES_WITHIN_MS = 2_000;
/** By then, the node has seen the count of a button that repeats its last event. */
const RELIABLE_AFTER_SECONDS = 40;

/** One gesture fires a rule at most once, and exactly once if nothing is wrong. */
export class Gestures implements Story {
  readonly #home: MqttHome;
  readonly #button: Button;
  readonly #clear = new Streak();
  /** The name of the rule that the last gesture may still fire. */
  #unfired: string | undefined;

  constructor(home: MqttHome, button: Button) {
    this.#home = home;
    this.#button = button;
    if (button.part !== undefined) home.devices.push(button.part);
    home.node.watchers.add({
      onAlert: (title) => title.startsWith(button.name) && this.#onFired(title),
      onReceived: ({ payload, topic }) => {
        const isGesture = topic.includes(button.name) && /"(single|hold|S|L)"/i.test(payload);
        if (isGesture && this.#unfired === undefined) home.count("gestureRepeated");
      },
    });
  }

  async play(): Promise<void> {
    const { resident } = this.#home;
    const { address, name: device } = this.#button;
    await resident.add(device, { kind: "button", mqtt: address });
    for (const press of GESTURES) {
      const name = `${device}-${press}`;
      await resident.addRule({
        name,
        when: { type: "change", device, press },
        actions: [{ type: "alert", title: name }],
      });
    }
    await resident.every(20_000, () => this.#press());
  }

  check(): void {
    this.#clear.count(this.#home.isClear({ isReachable: this.#button.isReachable() }));
  }

  async #press(): Promise<void> {
    const { name } = this.#button;
    const gesture = oneOf(this.#home.random, GESTURES);
    this.#home.log(`${name} gets a ${gesture} press`);
    this.#unfired = `${name}-${gesture}`;
    await this.#button.press(gesture);
    await this.#home.resident.wait(FIRES_WITHIN_MS);
    if (this.#unfired !== undefined && this.#clear.seconds > RELIABLE_AFTER_SECONDS)
      this.#home.breach("gestures", name, `fired nothing for a ${gesture} press`);
  }

  #onFired(rule: string): void {
    if (rule === this.#unfired) this.#home.count("gestureFired");
    else this.#home.breach("gestures", this.#button.name, `fired ${rule} without a new gesture`);
    this.#unfired = undefined;
  }
}
