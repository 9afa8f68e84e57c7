import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { ClusterFilterUpdater } from "./cluster-filter-updater.ts";
import type { ClusterFilter, FirewallRules, FirewallSettings, OfferedPort } from "./contract/rules.ts";
import type { PodGateways } from "./root/pod-gateways.ts";

const DB: OfferedPort = { protocol: "tcp", port: 30_432, from: ["192.168.1.11"] };
const VXLAN: OfferedPort = { protocol: "udp", port: 8_472, from: [] };
const WITHOUT_OFFERS: ClusterFilter = {
  ports: [VXLAN],
  ranges: ["10.42.0.0/16", "10.43.0.0/16"],
  cluster: ["10.42.0.0/16", "192.168.1.2"],
  gateways: [],
  isAdopted: true,
};
const FILTER = { ...WITHOUT_OFFERS, ports: [VXLAN, DB] };

async function start(stored: ClusterFilter | null = null) {
  const clock = new VirtualClock();
  const node = {
    filter: stored,
    offered: [] as OfferedPort[],
    isKnown: stored === null,
    isInCluster: true,
    isAdopted: true,
    hasTemplate: false,
    hasNft: true,
    hasHelper: true,
    gateways: { routes: [], tunnels: [] } as PodGateways,
    noted: [] as readonly OfferedPort[] | null,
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
      podGateways: async () => node.gateways,
      clusterFilter: async () => node.filter,
      async filterCluster(filter) {
        if (!node.hasNft) throw new MeshError("FAILED_PRECONDITION", "nft is missing");
        if (!node.hasHelper) throw new MeshError("UNAVAILABLE", "The root helper is down");
        node.filter = filter;
      },
      async removeClusterFilter() {
        node.filter = null;
      },
    },
    offers: {
      knowsOfferedPorts: () => node.isKnown,
      noteFiltered(ports) {
        node.noted = ports;
      },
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
            hasTemplate: node.hasTemplate,
            podCidr: "10.42.0.0/16",
            serviceCidr: "10.43.0.0/16",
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
  [
    "leaves an offered port open that an admin has added",
    { nodePorts: false, ports: ["30432/tcp"] },
    WITHOUT_OFFERS,
  ],
])("%s", async (_title, settings, expected) => {
  const { change, node } = await start();
  await change({ offered: [DB], settings });
  expect(node.filter).toEqual(expected);
});

const GATEWAYS: PodGateways = {
  tunnels: ["10.0.0.7"],
  routes: [
    { to: "10.42.3.0", via: "10.0.0.8" },
    { to: "10.42.4.0", via: "10.42.4.0" },
    { to: "172.20.0.0", via: "192.168.1.254" },
  ],
};

it.each([
  ["a created cluster", { isAdopted: false }, []],
  ["a cluster with a template", { isAdopted: false, hasTemplate: true }, ["10.0.0.7", "10.0.0.8"]],
  ["an adopted cluster", { isAdopted: true }, ["10.0.0.7", "10.0.0.8"]],
])(
  "admits only the nodes of %s to its pod network, although the firewall is off",
  async (_, kind, gateways) => {
    const { change, clock, node } = await start();
    await change({ ...kind, gateways: GATEWAYS });
    await clock.advance(60_000);
    expect(node.filter).toEqual({ ...WITHOUT_OFFERS, gateways, isAdopted: kind.isAdopted });
  },
);

it("keeps the stored gateways until the pod network has started", async () => {
  const { node } = await start({ ...WITHOUT_OFFERS, gateways: ["10.0.0.7"] });
  expect(node.filter?.gateways).toEqual(["10.0.0.7"]);
});

it("filters the pod network's port again once an admin has removed it from the firewall", async () => {
  const { change, clock, node } = await start();
  await change({ settings: { nodePorts: false, ports: ["8472/udp"] } });
  node.settings = undefined;
  await clock.advance(60_000);
  expect(node.filter).toEqual(WITHOUT_OFFERS);
});

it("leaves neither a filter nor a timer once the node has left a created cluster", async () => {
  const { change, clock, node } = await start();
  await change({ isAdopted: false, offered: [DB] });
  await change({ isInCluster: false });
  await clock.advance(60_000);
  expect([node.filter, clock.pendingTimers]).toEqual([null, 0]);
});

it("keeps a stored filter until its ports are known to be closed", async () => {
  const { clock, node } = await start(FILTER);
  await clock.advance(60_000);
  expect(node.filter).toEqual(FILTER);
  node.isKnown = true;
  await clock.advance(60_000);
  expect(node.filter).toEqual(WITHOUT_OFFERS);
});

it.each([
  ["only the offered ports", FILTER, { ...FILTER, ports: [DB], ranges: [] }],
  ["nothing else", WITHOUT_OFFERS, null],
])("filters %s of a cluster that was detached", async (_, stored, expected) => {
  const { change, node } = await start(stored);
  await change({ isInCluster: false, isKnown: true });
  expect(node.filter).toEqual(expected);
});

it("lets an offer open its port only once the filter is applied", async () => {
  const { change, clock, node } = await start();
  await change({ offered: [DB], hasNft: false });
  expect(node.noted).toBeNull();
  node.hasNft = true;
  await clock.advance(60_000);
  expect(node.noted).toEqual([DB]);
});

it.each([
  ["withdraws its confirmation once nftables fails", { hasNft: false }, null],
  ["keeps its confirmation while only the root helper is down", { hasHelper: false }, [DB]],
  [
    "withdraws its confirmation if it has no filter and no root helper",
    { hasHelper: false, filter: null },
    null,
  ],
])("%s", async (_, fault, expected) => {
  const { change, clock, node } = await start();
  await change({ offered: [DB] });
  await change(fault);
  await clock.advance(3_600_000);
  expect(node.noted).toEqual(expected);
});

it("reports a filter that cannot be applied, and keeps trying", async () => {
  const { change, clock, node, updater } = await start();
  await change({ offered: [DB], hasNft: false });
  expect(updater.failure).toBe("nft is missing");
  node.hasNft = true;
  await clock.advance(60_000);
  expect([node.filter, updater.failure]).toEqual([FILTER, null]);
});
