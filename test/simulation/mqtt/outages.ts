import { pick, type Random } from "@pi-controller/runtime";
import type { Fault } from "../plan/fault.ts";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import type { World } from "../world/world.ts";
import type { Ending, Part } from "./equipment/part.ts";
import type { MqttHome } from "./home.ts";

/** Parts that fail together come back within this time of each other, in any order. */
const RETURN_WITHIN_MS = 12_000;

/** Spreads the faults of a plan over the peer, the programs and the devices of a home. */
export class Outages {
  readonly #world: World;
  readonly #home: MqttHome;
  /** The names of the parts that are down. */
  readonly #down = new Set<string>();

  constructor(world: World, home: MqttHome) {
    this.#world = world;
    this.#home = home;
  }

  /** Starts a fault. @returns a function that ends it */
  apply(fault: Fault): () => void {
    const home = this.#home;
    if (fault.kind === "bad-link") return home.interference.begin(0.1 + fault.lossFraction);
    // Each fault has its own random numbers, so that shrinking a plan does not change the others.
    const random = this.#world.random(`aim ${fault.atMs}`);
    const how: Ending = fault.kind === "kill" || fault.kind === "power-off" ? fault.kind : "stop";
    const peer = peerOn(this.#world, home.node.machine, { comesBack: fault.kind === "restart" });
    const victims = this.#choose(random, [peer, ...home.programs]).filter(
      ({ name }) => !this.#down.has(name),
    );
    for (const part of victims) {
      home.log(`${part.name} ends by ${fault.kind}`);
      this.#down.add(part.name);
      part.end(how);
    }
    return () => {
      for (const part of victims)
        home.clock.setTimer(() => this.#start(part), RETURN_WITHIN_MS * random.next() ** 2);
    };
  }

  /** One program, some devices, some of both, or the whole house. */
  #choose(random: Random, programs: readonly Part[]): readonly Part[] {
    const { devices } = this.#home;
    const someOf = (parts: readonly Part[]): Part[] => parts.filter(() => random.next() < 0.5);
    const all = [...programs, ...devices];
    return (
      pick(random, [...programs.map((each) => [each]), someOf(devices), someOf(devices), someOf(all), all]) ??
      []
    );
  }

  #start(part: Part): void {
    this.#home.log(`${part.name} starts`);
    this.#down.delete(part.name);
    part.start();
  }
}

/** @param options.comesBack an orderly stop is a restart of the process, rather than a reboot */
function peerOn(
  world: World,
  machine: SimulatedMachine,
  { comesBack }: { readonly comesBack: boolean },
): Part {
  let isRebooting = false;
  function start(): void {
    if (machine.state === "stopping") return void world.clock.setTimer(start, 100);
    if (isRebooting && machine.state === "off") machine.powerOff();
    machine.start();
  }
  function end(how: Ending): void {
    isRebooting = how === "stop" && !comesBack;
    if (how === "stop") machine.stop({ comesBack });
    else if (how === "kill") machine.kill();
    else machine.powerOff();
  }
  return { name: "peer", start, end };
}
