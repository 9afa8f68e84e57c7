import type { EndpointSlice } from "@pi-controller/kube/objects";
import { beforeEach, expect, it } from "vitest";
import { DB_PORTS, TwoClusters } from "./two-clusters.fixture.ts";

let world: TwoClusters;
beforeEach(async () => {
  world = await TwoClusters.start();
});

const targetPorts = () => world.mirror()?.spec.ports?.map(({ targetPort }) => targetPort);

async function filterOn(node: string): Promise<void> {
  const { offers } = world.mesh.peer(node).features;
  offers.noteFiltered(offers.offeredPorts());
  await world.settle();
}

it("a new node port leads to no pod until every node filters it", async () => {
  world.unfiltering.add("h3");
  await world.offer();
  expect(targetPorts()).toEqual(["awaits-filter", "awaits-filter"]);
  expect(await world.status()).toMatchObject({
    state: "pending",
    message: "Waiting for h3 to filter its ports",
  });
  await filterOn("h3");
  expect([targetPorts(), (await world.status())?.state]).toEqual([["sql", 9_125], "working"]);
});

it("a new node port of a Service without a selector has no endpoint until every node filters it", async () => {
  const copiedPorts = () =>
    world.home.list<EndpointSlice>("endpointslices").find(({ metadata }) => metadata.name.includes("-offer-"))
      ?.ports;
  world.unfiltering.add("h3");
  world.putDb({ selector: undefined });
  await world.offer();
  expect(copiedPorts()).toEqual([]);
  await filterOn("h3");
  expect(copiedPorts()).toMatchObject([{ name: "sql" }]);
});

it("only the added port of a working offer waits for its filter", async () => {
  await world.offer();
  world.unfiltering.add("h3");
  world.putDb({ ports: [...DB_PORTS, { name: "admin", protocol: "TCP", port: 80, targetPort: 80 }] });
  await world.settle();
  expect(targetPorts()).toEqual(["sql", 9_125, "awaits-filter"]);
});

it("a Service that loses its selector waits for the filter of its new node ports", async () => {
  await world.offer();
  world.unfiltering.add("h3");
  world.putDb({ selector: undefined });
  await world.settle();
  expect(targetPorts()).toEqual(["awaits-filter", "awaits-filter"]);
});

it("an offer waits neither for a node that has no peer and no pod, nor for one that is not ready", async () => {
  const ready = (status: string) => ({ status: { conditions: [{ type: "Ready", status }] } });
  world.home.put("nodes", "/foreign", ready("True"));
  world.mesh.powerOff("h3");
  world.home.put("nodes", "/h3", ready("Unknown"));
  await world.offer();
  expect(targetPorts()).toEqual(["sql", 9_125]);
});

it("an open port leads nowhere for as long as a node cannot filter it", async () => {
  await world.offer();
  world.unfiltering.add("h3");
  world.mesh.peer("h3").features.offers.noteFiltered(null);
  await world.settle();
  expect(targetPorts()).toEqual(["awaits-filter", "awaits-filter"]);
  await filterOn("h3");
  expect(targetPorts()).toEqual(["sql", 9_125]);
});

it("an open port stays open while a restarted peer has yet to confirm its filter", async () => {
  await world.offer();
  world.unfiltering.add("h3");
  world.mesh.peer("h3").features.offers.noteFiltered([]);
  await world.settle();
  expect(targetPorts()).toEqual(["sql", 9_125]);
});

it.each([
  ["a pod moves there", () => world.runDbOn("h2", "foreign")],
  ["the Service has no selector", () => world.putDb({ selector: undefined })],
])("a port leads nowhere if a node without a peer would serve it, because %s", async (_, change) => {
  world.home.put("nodes", "/foreign", { status: { conditions: [{ type: "Ready", status: "True" }] } });
  await world.offer();
  change();
  await world.settle();
  expect(targetPorts()).toEqual(["awaits-filter", "awaits-filter"]);
  expect(await world.status()).toMatchObject({
    state: "failing",
    message: expect.stringContaining("would be open to all machines on foreign"),
  });
});
