import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { AddressBook } from "../../address-book.ts";
import type { ContractMesh, ContractTrust } from "../network-contract-tools.ts";
import { SimulatedNetwork } from "./simulated-network.ts";

export function simulation(seed = 1) {
  const clock = new VirtualClock();
  const hub = new SimulatedNetwork({ clock, random: seededRandom(seed) }, { latencyMs: 2 });
  const createPeer = (id: string, trust?: ContractTrust) => {
    const addressBook = new AddressBook();
    return { ...hub.createPeer(id, { ...trust, addressBook, logger: silentLogger }), addressBook };
  };
  return { clock, hub, createPeer };
}

/** The simulated network, as the contract suites need it. */
export function simulatedContractMesh(): ContractMesh & { readonly hub: SimulatedNetwork } {
  const { clock, hub, createPeer } = simulation();
  let count = 0;
  return {
    clock,
    hub,
    createPeer: async (trust) => createPeer(`contract-peer-${count++}`, trust),
    passTime: (durationMs) => clock.advance(durationMs),
    refusingAddress: async () => hub.addressOf("machine-without-peer"),
    async silentAddress() {
      const { network } = createPeer("silent-peer");
      await network.start(new AbortController().signal);
      hub.pause("silent-peer");
      return hub.addressOf("silent-peer");
    },
    async close() {},
  };
}
