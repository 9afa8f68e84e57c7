import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { ClusterFilterUpdater } from "./cluster-filter-updater.ts";
import type { ClusterFilter, FirewallRules, FirewallSettings, OfferedPort } from "./contract/rules.ts";

const DB: OfferedPort = { protocol: "tcp", port: 30_432, from: ["192.168.1.11"] };
const FILTER = { ports: [DB], cluster: ["10.42.0.0/16", "192.168.1.2"], isAdopted: true };
const VXLAN = { ...FILTER, ports: [{ protocol: "udp", port: 8_472, from: [] }], isAdopted: false };

async function start(stored: ClusterFilter | null = null) {
  const clock = new VirtualClock();
  const node = {
    filter: stored,
    offered: [] as OfferedPort[],
    isKnown: stored === null,
    isInCluster: true,
    isAdopted: true,
    hasNft: true,
    settings: undefined as FirewallSettings | undefined,
  };
  let notify = () => {};
  const updater = new ClusterFilterUpdater({
    clock,
    logger: silentLogger,
    random: seededRandom(1),
    root: {
      firewall: async () => ({
        kept: node.settings ? ({ settings: node.settings } as FirewallRules) : null,
        trying: null,
      }),
      clusterFilter: async () => node.filter,
      async filterCluster(filter) {
        if (!node.hasNft) throw new Error("nft is missing");
        node.filter = filter;
      },
      async removeClusterFilter() {
        node.filter = null;
      },
    },
    offers: {
      knowsOfferedPorts: () => node.isKnown,
      observeOffers(listener) {
        notify = listener;
        return () => {};
      },
    },
    cluster: () =>
      node.isInCluster
        ? {
            isServer: false,
            isAdopted: node.isAdopted,
            podCidr: "10.42.0.0/16",
            flannelBackend: "vxlan",
            others: [{ isServer: true, addresses: ["192.168.1.2"] }],
            offered: node.offered,
          }
        : null,
  });
  async function change(changes: Partial<typeof node>) {
    Object.assign(node, changes);
    notify();
    await clock.advance(100);
  }
  await updater.start();
  await clock.advance(100);
  return { change, clock, node, updater };
}

it("filters an offered port at once, although the firewall is off", async () => {
  const { change, node } = await start();
  await change({ offered: [DB] });
  expect(node.filter).toEqual(FILTER);
});

it.each([
  [
    "filters an offered port although NodePorts are open to all",
    { nodePorts: true, ports: ["30432/udp"] },
    FILTER,
  ],
  ["leaves an offered port open that an admin has added", { nodePorts: false, ports: ["30432/tcp"] }, null],
])("%s", async (_title, settings, expected) => {
  const { change, node } = await start();
  await change({ offered: [DB], settings });
  expect(node.filter).toEqual(expected);
});

it("admits only a created cluster's nodes to its pod network, although the firewall is off", async () => {
  const { change, node } = await start();
  await change({ isAdopted: false });
  expect(node.filter).toEqual(VXLAN);
});

it("filters the pod network's port again once an admin has removed it from the firewall", async () => {
  const { change, clock, node } = await start();
  await change({ isAdopted: false, settings: { nodePorts: false, ports: ["8472/udp"] } });
  node.settings = undefined;
  await clock.advance(60_000);
  expect(node.filter).toEqual(VXLAN);
});

it("leaves neither a filter nor a timer once the node has left a created cluster", async () => {
  const { change, clock, node } = await start();
  await change({ isAdopted: false, offered: [DB] });
  await change({ isInCluster: false });
  await clock.advance(60_000);
  expect([node.filter, clock.pendingTimers]).toEqual([null, 0]);
});

it("keeps a stored filter until its ports are known to be closed, and then has no timer", async () => {
  const { clock, node } = await start(FILTER);
  await clock.advance(60_000);
  expect(node.filter).toEqual(FILTER);
  node.isKnown = true;
  await clock.advance(60_000);
  expect([node.filter, clock.pendingTimers]).toEqual([null, 0]);
});

it("keeps the filter of a cluster that was detached", async () => {
  const { change, node } = await start(FILTER);
  await change({ isInCluster: false, isKnown: true });
  expect(node.filter).toEqual(FILTER);
});

it("reports a filter that cannot be applied, and keeps trying", async () => {
  const { change, clock, node, updater } = await start();
  await change({ offered: [DB], hasNft: false });
  expect(updater.failure).toBe("nft is missing");
  node.hasNft = true;
  await clock.advance(60_000);
  expect([node.filter, updater.failure]).toEqual([FILTER, null]);
});
