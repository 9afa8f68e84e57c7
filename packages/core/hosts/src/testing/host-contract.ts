import { expect, it } from "vitest";
import { hostActions } from "../host.ts";
import { hostFactsSchema } from "../host-types.ts";
import { type ContractSuite, refusal } from "./contract-suite.ts";

const K3S_PORT = 6_443;

/** The contract of the general actions. */
export const hostContractSuite: ContractSuite = (machine) => {
  const host = machine.rootClient(hostActions);

  it("returns valid facts about the machine", async () => {
    const facts = await host.facts([K3S_PORT]);
    expect(hostFactsSchema.parse(facts)).toEqual(facts);
    expect(facts.simulated).toBe(machine.simulated);
    expect(facts.addresses.map(({ address }) => address)).toContain(machine.address);
    expect(facts.memoryBytes).toBeGreaterThan(facts.memoryAvailableBytes);
    expect(facts.disk.totalBytes).toBeGreaterThan(facts.disk.freeBytes);
    expect(facts.disk.freeBytes).toBeGreaterThan(0);
    expect(facts.busyPorts).toEqual([]);
    expect(facts.k3s.state).toBe("removed");
  });

  it("rejects an implausible time", async () => {
    expect((await refusal(host.setClock(-1))).code).toBe("INVALID_ARGUMENT");
  });
};
