import { oneOf } from "../../outputs/wishes.ts";
import type { Message } from "../equipment/broker.ts";
import { flicker, type Plug } from "../equipment/plug.ts";
import type { Firmware, MqttHome } from "../home.ts";
import { type Story, Streak } from "./story.ts";

const TOLD_EVERY_SECONDS = 20;

/** A blocked heater is never told "on", and is told "off" until it confirms. So is one that a power cut has switched on. */
export class Heater implements Story {
  readonly #home: MqttHome;
  readonly #plug: Plug;
  /** The virtual switch that blocks it. */
  readonly #window: string;
  readonly #blocked = new Streak();
  readonly #untold = new Streak();
  /** Whether its last word was "off", with nothing since then to make the node doubt it. */
  #hasConfirmed = false;
  #timesTold = 0;
  /** Whether somebody may have switched it on since the last "off" that succeeded. */
  #mayBeWanted = false;
  #hasStartedOn = false;

  constructor(home: MqttHome, firmware: Firmware) {
    const afterPowerCut = oneOf(home.random, ["previous", "on"]);
    this.#home = home;
    this.#window = `${firmware}-window`;
    this.#plug = home.plugIn(firmware, { name: `${firmware}-heater`, isOn: false, afterPowerCut });
    home.broker.watchers.add((message) => this.#plug.reportIn(message) === "started" && this.#onStarted());
    home.node.watchers.add({
      onReceived: (message) => this.#onReceived(message),
      onSent: (message) => this.#onSent(message),
      onExit: () => (this.#hasConfirmed = false),
    });
  }

  async play(): Promise<void> {
    const { random, resident } = this.#home;
    const { address, name } = this.#plug;
    const window = this.#window;
    await resident.add(name, {
      kind: "switch",
      class: "heater",
      mqtt: { ...address, timer: random.next() < 0.6 },
    });
    await resident.add(window, { kind: "switch", virtual: true });
    await resident.addRule({ name: window, while: { device: window, is: "on" }, block: [{ device: name }] });
    await Promise.all([
      resident.every(30_000, () => resident.set(window, "toggle")),
      resident.every(15_000, () => this.#operate()),
    ]);
  }

  check(): void {
    const { node } = this.#home;
    const { isReachable, name, relay } = this.#plug;
    const isBlocked = this.#blocked.count(this.#isWindowOpen) > 0;
    this.#hasStartedOn &&= relay.isOn && !this.#mayBeWanted;
    const isDue = (isBlocked || this.#hasStartedOn) && relay.isOn && !this.#hasConfirmed;
    if (this.#untold.count(isDue && isReachable && node.isListening) <= TOLD_EVERY_SECONDS) return;
    const why = isBlocked ? "is blocked" : "came on after a power cut";
    this.#home.breach("heaters", name, `${why}, but has not been told "off" for ${TOLD_EVERY_SECONDS} s`);
  }

  get #isWindowOpen(): boolean {
    return this.#home.node.stateOf(this.#window)?.values["on"] === 1;
  }

  async #operate(): Promise<void> {
    const { name, relay } = this.#plug;
    const action = oneOf(this.#home.random, ["on", "off", "press", "flicker"]);
    if (action === "flicker") return flicker(this.#plug);
    this.#mayBeWanted ||= action !== "off";
    if (action === "press") relay.press();
    else if (await this.#home.resident.set(name, action)) this.#mayBeWanted = action === "on" || relay.isOn;
  }

  #onStarted(): void {
    if (!this.#home.node.isListening) return;
    this.#hasStartedOn ||= this.#hasConfirmed && this.#plug.relay.isOn && !this.#mayBeWanted;
    this.#hasConfirmed = false;
    if (this.#hasStartedOn) this.#home.count("heaterOnAfterPowerCut");
  }

  #onReceived(message: Message): void {
    const report = this.#plug.reportIn(message);
    if (report === undefined || this.#home.isKnownReplay(this.#plug.name, message)) return;
    this.#hasConfirmed = report === "off";
    if (this.#hasConfirmed) this.#timesTold = 0;
  }

  #onSent(message: Message): void {
    const { name, relay } = this.#plug;
    const command = this.#plug.commandIn(message);
    if (command === "on") {
      this.#hasConfirmed = false;
      if (this.#isWindowOpen && this.#blocked.seconds > 1)
        this.#home.breach("heaters", name, 'is blocked, but was told "on"');
    } else if (command === "off") {
      this.#untold.reset();
      if (this.#isWindowOpen && relay.isOn)
        this.#home.count(this.#timesTold++ === 0 ? "blockedHeaterToldOff" : "blockedHeaterToldAgain");
    }
  }
}
