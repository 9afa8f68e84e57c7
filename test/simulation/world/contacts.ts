import { AddressBook, type Network } from "@pi-controller/mesh";
import type { SimulatedNetwork } from "@pi-controller/mesh/simulated";
import { type Clock, silentLogger } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { testNode } from "@pi-controller/trust/testing";
import type { SimulatedMachine } from "./simulated-machine.ts";

/** The part of the `World` in which contacts are opened. */
interface ContactWorld {
  readonly hub: SimulatedNetwork;
  readonly machines: readonly SimulatedMachine[];
}

/**
 * Separate networks through which members talk to non-members. Each has its own id, inherits its machine's link cuts as of
 * when it was opened, and closes with the process that opened it.
 */
export class PendingContacts {
  readonly #world: ContactWorld;
  readonly #open = new Map<SimulatedMachine, Set<NodeId>>();
  readonly #idle: NodeId[] = [];
  #made = 0;

  constructor(world: ContactWorld) {
    this.#world = world;
  }

  async open(machine: SimulatedMachine, clock: Clock): Promise<Network> {
    const { hub, machines } = this.#world;
    const id = this.#idle.shift() ?? testNode(`contact ${this.#made++}`).node;
    const { network } = hub.createPeer(id, { addressBook: new AddressBook(), logger: silentLogger, clock });
    const cuts = machines.flatMap((other) => [
      ...(hub.links.open(machine.id, other.id) ? [] : [hub.links.cutOneWay(id, other.id)]),
      ...(hub.links.open(other.id, machine.id) ? [] : [hub.links.cutOneWay(other.id, id)]),
    ]);
    const mine = this.#open.get(machine) ?? new Set<NodeId>();
    this.#open.set(machine, mine.add(id));
    await network.start(new AbortController().signal);
    return {
      name: network.name,
      self: network.self,
      start: async () => undefined,
      stop: async () => {
        if (!mine.delete(id)) return;
        await network.stop();
        for (const heal of cuts) heal();
        this.#idle.push(id);
      },
      dial: (...args) => network.dial(...args),
      checkPort: (peer, timeoutMs) => network.checkPort(peer, timeoutMs),
      isSilent: (peer) => network.isSilent(peer),
      disconnect: (peer) => network.disconnect(peer),
      request: (...args) => network.request(...args),
      handle: (...args) => network.handle(...args),
      observe: (listener) => network.observe(listener),
      status: () => network.status(),
    };
  }

  /** Closes everything that the machine's process had open. */
  close(machine: SimulatedMachine): void {
    for (const id of this.#open.get(machine) ?? []) this.#world.hub.kill(id);
    this.#open.delete(machine);
  }
}
