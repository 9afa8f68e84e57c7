import { oneOf } from "../../outputs/wishes.ts";
import { TRAVEL_SECONDS, ZigbeeShutter } from "../equipment/zigbee-shutter.ts";
import type { MqttHome } from "../home.ts";
import { type Story, Streak } from "./story.ts";

const STORM = "storm";
/** Enough to repeat a stop that was lost. */
const STOPS_WITHIN_SECONDS = 7;
/** The node may wait for a whole run before it gives up on an order. */
const ORDERED_WITHIN_SECONDS = TRAVEL_SECONDS + 40;
const TOLERANCE_PERCENT = 2;

/** An emergency stop reaches a moving shutter, and a block repeats its order until the shutter is closed. */
export class Shutter implements Story {
  readonly #home: MqttHome;
  readonly #motor: ZigbeeShutter;
  readonly #unstopped = new Streak();
  readonly #exposed = new Streak();
  /** Whether the running process has ordered the last movement. It cannot know of any other while the motor is silent. */
  #isOrdered = false;
  /** Whether the last position that reached the node was "closed", and it has not sent the shutter elsewhere since. */
  #seemsClosed = false;

  constructor(home: MqttHome) {
    this.#home = home;
    this.#motor = new ZigbeeShutter(home, home.bridge);
    const { name } = this.#motor;
    home.devices.push(this.#motor);
    home.resident.stopWatchers.add(() => this.#isKnownToMove && home.count("stopWhileMoving"));
    home.node.watchers.add({
      onExit: () => (this.#isOrdered = false),
      onSent: ({ payload, topic }) => {
        if (topic !== `zigbee2mqtt/${name}/set` || payload.includes("STOP")) return;
        this.#isOrdered = true;
        this.#seemsClosed &&= payload.includes("CLOSE");
      },
      onReceived: (message) => {
        if (message.topic === `zigbee2mqtt/${name}` && !home.isKnownReplay(name, message))
          this.#seemsClosed =
            (JSON.parse(message.payload) as { position: number }).position <= TOLERANCE_PERCENT;
      },
    });
  }

  async play(): Promise<void> {
    const { random, resident } = this.#home;
    const { name } = this.#motor;
    await resident.add(name, { kind: "cover", travelSeconds: TRAVEL_SECONDS, mqtt: { zigbee2mqtt: name } });
    await resident.add(STORM, { kind: "switch", virtual: true });
    await resident.addRule({
      name: STORM,
      while: { device: STORM, is: "on" },
      block: [{ device: name, value: "close" }],
    });
    // A stop excuses much in the other stories, so some homes never have one.
    const stopChance = oneOf(random, [0, 0.2, 0.4]);
    await Promise.all([
      resident.every(90_000, () => resident.set(STORM, "toggle")),
      resident.every(20_000, () => this.#move(stopChance)),
    ]);
  }

  check(): void {
    const home = this.#home;
    const { isMoving, name, position } = this.#motor;
    const { stop } = home.resident;
    const isClear = home.isClear(this.#motor);
    if (this.#unstopped.count(isClear && stop === "active" && this.#isKnownToMove) > STOPS_WITHIN_SECONDS)
      home.breach("shutters", name, "keeps moving during an emergency stop");
    const isBlocked = stop === "none" && home.node.stateOf(STORM)?.values["on"] === 1;
    const isExposed = isBlocked && position > TOLERANCE_PERCENT && !this.#seemsClosed;
    if (isExposed) home.count("shutterBlockedWhileOpen");
    if (this.#exposed.count(isClear && isExposed && !isMoving) > ORDERED_WITHIN_SECONDS)
      home.breach("shutters", name, `is blocked, but was left at ${position} %`);
  }

  get #isKnownToMove(): boolean {
    return this.#motor.isMoving && (this.#isOrdered || this.#motor.reportsOnItsWay);
  }

  async #move(stopChance: number): Promise<void> {
    const { random, resident } = this.#home;
    const target = oneOf(random, this.#motor.position > 50 ? [0, 10, 20] : [80, 90, 100]);
    if (random.next() < 0.75) await resident.set(this.#motor.name, target);
    else {
      this.#home.log(`the wall switch sends the shutter to ${target} %`);
      this.#isOrdered = false;
      this.#motor.moveTo(target);
    }
    await resident.wait(100, 6_000);
    if (random.next() < stopChance) await resident.stopForAWhile();
  }
}
