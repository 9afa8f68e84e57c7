import { memoryState } from "@pi-controller/feature/testing";
import { silentLogger, startAll, stopAll } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it, vi } from "vitest";
import { clustersFeature } from "./feature.ts";
import { manifest } from "./manifest.ts";
import type { ClustersPorts } from "./ports.ts";
import { clustersCollection, kubeHealthCollection, kubeNodesCollection } from "./records.ts";

it("rechecks the machine five seconds after start-up if drift was recorded", async () => {
  const records: Readonly<Record<string, object>> = {
    [kubeNodesCollection.name]: { node: "a", cluster: { id: "home" }, state: "member", address: "its own" },
    [clustersCollection.name]: { id: "home" },
    [kubeHealthCollection.name]: { drift: ["K3s has not finished starting"] },
  };
  const document = {
    collection: ({ name }: { readonly name: string }) => ({
      get: () => records[name],
      all: () => [],
      observe: () => () => {},
    }),
  };
  // A check begins with the machine's facts. Failing there keeps it from opening connections.
  const facts = vi.fn<() => Promise<never>>().mockRejectedValue(new Error("There is no machine"));
  const clock = new VirtualClock();
  const context = {
    clock,
    logger: silentLogger,
    random: { next: () => 0.5 },
    nodes: { self: "a", all: () => [] },
    documents: { mesh: document, own: document, node: () => document },
    network: { handle: () => () => {} },
    operations: { handle: () => () => {}, plans: () => [] },
    host: { facts },
    roster: { observe: () => () => {} },
    membership: { observe: () => () => {} },
    recoveryKeys: { observe: () => () => {} },
    caughtUp: Promise.resolve(),
    state: memoryState(manifest),
    rootClient: () => ({}),
    trust: { view: { revocations: new Map() }, observe: () => () => {} },
  } as unknown as Parameters<typeof clustersFeature>[0];
  const { services } = clustersFeature(context, {} as ClustersPorts, { buildDateMs: 0 });
  await startAll(services, new AbortController().signal);

  await clock.advance(4_999);
  expect(facts).not.toHaveBeenCalled();
  await clock.advance(1);
  await expect.poll(() => facts).toHaveBeenCalledOnce();
  await stopAll(services);
});

const NETWORK = { podCidr: "10.42.0.0/16", serviceCidr: "10.43.0.0/16" };
const NETWORKS = Object.values(NETWORK);

it.each([
  ["nothing outside a cluster", undefined, { tcpPorts: [], networks: [] }],
  ["the cluster's networks and Traefik's ports", [], { tcpPorts: [80, 443], networks: NETWORKS }],
  ["no ports without Traefik", ["traefik"], { tcpPorts: [], networks: NETWORKS }],
  ["no ports without ServiceLB", ["servicelb"], { tcpPorts: [], networks: NETWORKS }],
])("reserves %s", (_, disable, expected) => {
  const key = { id: "home", uid: "1" };
  const records: Readonly<Record<string, object | undefined>> = {
    [kubeNodesCollection.name]: disable && { node: "a", cluster: key, state: "joining" },
    [clustersCollection.name]: { ...key, disable, network: NETWORK },
  };
  const document = { collection: ({ name }: { readonly name: string }) => ({ get: () => records[name] }) };
  const context = {
    clock: new VirtualClock(),
    logger: silentLogger,
    nodes: { self: "a" },
    documents: { mesh: document, own: document, node: () => document },
    state: memoryState(manifest),
    rootClient: () => ({}),
  } as unknown as Parameters<typeof clustersFeature>[0];
  expect(clustersFeature(context, {} as ClustersPorts, { buildDateMs: 0 }).reserved()).toEqual(expected);
});
