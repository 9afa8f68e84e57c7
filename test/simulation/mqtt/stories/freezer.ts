import { oneOf } from "../../outputs/wishes.ts";
import { type Cause, flicker, type Plug } from "../equipment/plug.ts";
import type { Firmware, MqttHome } from "../home.ts";
import { type Story, Streak } from "./story.ts";

const RESTORED_WITHIN_SECONDS = 30;
/** A cooler's compressor rests first. */
const REST_SECONDS = 300;

interface Restart {
  readonly afterRestart?: "on" | "last";
  readonly class?: "cooler";
}

/** A freezer is never switched off unasked. If its plug starts off after a power cut, it is switched on again. */
export class Freezer implements Story {
  readonly #home: MqttHome;
  readonly #plug: Plug;
  readonly #restart: Restart;
  readonly #thawing = new Streak();
  /** When it was last asked to go off, by a command, its button or a stop. Undefined once a later "on" has succeeded. */
  #askedAtMs: number | undefined;
  /** Whether the node has been able to follow everything since the last "on". Otherwise a power cut looks like the button. */
  #isFollowed = false;

  constructor(home: MqttHome, firmware: Firmware) {
    const afterPowerCut = oneOf(home.random, ["previous", "previous", "on", "off"]);
    this.#home = home;
    this.#restart = oneOf<Restart>(home.random, [
      { afterRestart: "on" },
      { afterRestart: "last" },
      {},
      { class: "cooler" },
    ]);
    this.#plug = home.plugIn(firmware, { name: `${firmware}-freezer`, isOn: true, afterPowerCut });
    this.#plug.relay.watchers.add((cause) => this.#onSwitched(cause));
    home.resident.stopWatchers.add(() => this.#noteAsked());
    home.node.watchers.add({ onExit: () => this.#isRunning && home.count("freezerOutlastsNode") });
  }

  async play(): Promise<void> {
    const { resident } = this.#home;
    const { address, name } = this.#plug;
    await resident.add(name, {
      kind: "switch",
      mqtt: address,
      unattendedSeconds: "forever",
      ...this.#restart,
    });
    await resident.every(25_000, () => this.#operate());
  }

  check(): void {
    const home = this.#home;
    const { isReachable, name, relay } = this.#plug;
    if (this.#isRunning && home.node.isListening && !isReachable) home.count("freezerOutOfReach");
    this.#isFollowed &&= home.isClear(home.bridge);
    const isDue = this.#askedAtMs === undefined && this.#isFollowed && isReachable;
    const restSeconds = this.#restart.class === "cooler" ? REST_SECONDS : 0;
    if (this.#thawing.count(isDue && !relay.isOn) > restSeconds + RESTORED_WITHIN_SECONDS)
      home.breach("freezers", name, "was left off after its power came back");
  }

  get #isRunning(): boolean {
    return this.#askedAtMs === undefined && this.#plug.relay.isOn;
  }

  async #operate(): Promise<void> {
    const { nowMs, random, resident } = this.#home;
    const { name, relay } = this.#plug;
    const chance = random.next();
    if (chance < 0.1 && relay.isOn) relay.press();
    else if (chance > 0.8) flicker(this.#plug);
    else if (chance < 0.2) {
      this.#noteAsked();
      await resident.set(name, "off");
    } else if ((await resident.set(name, "on")) && relay.isOn && (this.#askedAtMs ?? 0) < nowMs) {
      this.#askedAtMs = undefined;
      this.#isFollowed = true;
    }
  }

  #noteAsked(): void {
    this.#askedAtMs = this.#home.nowMs;
  }

  #onSwitched(cause: Cause): void {
    const { name, relay } = this.#plug;
    if (cause === "button") this.#noteAsked();
    if (cause === "power" || this.#askedAtMs !== undefined) return;
    if (relay.isOn) this.#home.count("freezerRestored");
    else this.#home.breach("freezers", name, `was switched off by a ${cause} that nobody asked for`);
  }
}
