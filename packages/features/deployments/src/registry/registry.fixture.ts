// A node's packages and deployments, on a mesh document in memory.

import type { Collection, Transaction } from "@pi-controller/document";
import { memoryCollection } from "@pi-controller/document/simulated";
import type { ResourceContext } from "@pi-controller/feature/resources";
import { MemoryEdits, TestSignatures } from "@pi-controller/feature/testing";
import type { CallContext } from "@pi-controller/procedures";
import { SerialQueue, seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { type Mock, onTestFinished, vi } from "vitest";
import type { Plan } from "../contract/plan.ts";
import type { ClusterReport } from "../rollout/unit-status.ts";
import { DeploymentApi } from "./deployment-api.ts";
import { createDeploymentRecords } from "./deployment-records.ts";
import { DeploymentStore } from "./deployment-store.ts";
import type { DeploymentRequest } from "./model.ts";
import { PackageApi } from "./package-api.ts";
import { PackageStore } from "./package-store.ts";
import { createPackageVersions } from "./package-versions.ts";

const mock = (): Mock<(...args: unknown[]) => never> => vi.fn();

export const users = new TestSignatures();

export function userWith(...rights: string[]): CallContext {
  const name = rights.join();
  users.setRights(name, ({ resource, verb }) => rights.includes(`${verb} ${resource}`));
  return users.signer(name);
}

export const admin = userWith(
  "create packages",
  "delete packages",
  "create deployments",
  "delete deployments",
);
export const app = (version: number, more = "") =>
  `name: hello\nversion: ${version}\nimage: hello:${version}\n${more}`;

export function planOf({ requirements, targetClusters }: DeploymentRequest): Plan {
  const units = targetClusters.map((cluster) => ({ cluster, functions: [], store: null }));
  const obstacles = requirements.availability === 1 ? ["No node is always up."] : [];
  return { units, availability: 0.99, summary: "", calculations: [], nodes: [], warnings: [], obstacles };
}

/**
 * @param collections another node's collections, to join its mesh
 * @param lastId the node's ids continue from this one, which is also its time
 */
export async function startNode(collections = new Map<string, Collection<object>>(), lastId = 0) {
  const collection = <T extends object>({ name }: { name: string }): Collection<T> => {
    if (!collections.has(name)) collections.set(name, memoryCollection());
    return collections.get(name) as Collection<T>;
  };
  type Named = { name: string };
  const transaction = {
    all: (of: Named) => collection(of).all(),
    get: (of: Named, key: string) => collection(of).get(key),
    put: (of: Named, key: string, value: object) => void collection(of).put(key, value),
    delete: (of: Named, key: string) => void collection(of).delete(key),
  } as Transaction;
  const transact = async <T>(change: (within: Transaction) => T) => change(transaction);
  let ids = lastId;
  const reports: ClusterReport[] = [];
  const endedGrants: string[] = [];
  const peer = {
    clock: new VirtualClock(),
    logger: silentLogger,
    random: seededRandom(1),
    now: () => lastId,
    newId: () => String(++ids).padStart(4, "0"),
    documents: { mesh: { collection, transact } },
    onOverruled: mock(),
    trust: users,
    signatures: users.forNode(),
    calls: { call: mock() },
  };
  const nodes = { self: `node-${String(lastId).padStart(6, "0")}`, all: () => [] };
  const resourceContext = { ...peer, nodes, ownEdits: new MemoryEdits() } as unknown as ResourceContext;
  const records = createDeploymentRecords(resourceContext);
  const context = { ...peer, records };
  const versions = createPackageVersions(resourceContext, async (): Promise<PackageApi> => apis.packages);
  for (const { log } of [records, versions]) {
    await log.start();
    onTestFinished(() => log.stop());
  }
  const store = new DeploymentStore(context);
  await store.start();
  onTestFinished(() => store.stop());
  const components = {
    ...context,
    deployments: store,
    packageStore: new PackageStore(versions),
    changes: new SerialQueue(),
    planner: { plan: async ({ request }: { request: DeploymentRequest }) => planOf(request) },
    statusReader: { reports: () => reports },
    events: { emit: mock() },
    nodes,
    endGrants: async (name: string) => void endedGrants.push(name),
  };
  const apis = { packages: new PackageApi(components), deployments: new DeploymentApi(components) };
  return {
    ...apis,
    collections,
    context,
    emit: components.events.emit,
    endedGrants,
    reports,
    store,
    versions,
    records,
    collection,
    upload: (source: string) => apis.packages.apply({ source, dryRun: false }, admin),
    apply: (source: string, options = {}, user = admin) =>
      apis.deployments.apply({ source, dryRun: false, force: false, ...options }, user),
  };
}
