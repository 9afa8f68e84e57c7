import { memoryCollection } from "@pi-controller/document/simulated";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import { TERM_ID, termsCollection, unitStatusesCollection } from "../rollout/unit-status.ts";
import { BackupService, type BackupServiceComponents } from "./backup-service.ts";
import { backupProblemsCollection } from "./backup-work.ts";
import type { DataSet } from "./data-sets.ts";

const cluster = {
  id: "home",
  uid: "uid",
  nodes: Object.entries({ leader: "server", follower: "server", agent: "agent" }).map(([node, role]) => ({
    node,
    role,
    kubeName: node,
  })),
};
const revision = {
  number: 1,
  request: { functions: [{ key: "web", name: "web", volumes: [{ name: "data" }] }] },
  plan: { units: [{ cluster: "home", functions: [], store: { partitions: [0] } }] },
};
const stored = { name: "kuma", revisions: [revision] };

/** A cluster with one deployment, which has objects, and a volume on the agent. */
async function startCluster() {
  const collections = new Map<string, ReturnType<typeof memoryCollection<object>>>();
  const collectionOf = (node: string, { name }: { name: string }) => {
    const collection = collections.get(`${node}/${name}`) ?? memoryCollection<object>();
    collections.set(`${node}/${name}`, collection);
    return collection;
  };
  await collectionOf("leader", termsCollection).put(TERM_ID, { clusterUid: "uid", term: 1, isLeading: true });
  const status = { revision: 1, functions: [{ name: "web", volumeNode: "agent" }] };
  await collectionOf("leader", unitStatusesCollection).put("kuma", status);
  const startNode = async (self: string) => {
    const scheduled: DataSet[] = [];
    const service = new BackupService({
      ...{ clock: new VirtualClock(), now: () => 0, nodes: { self }, findCluster: () => cluster },
      ownNode: { get: () => ({ cluster }) },
      membership: { stateOf: () => "alive" },
      deployments: { all: () => [stored], get: () => stored },
      documents: {
        node: (node: string) => ({ collection: (each: { name: string }) => collectionOf(node, each) }),
      },
      repositories: {
        backupsOf: () => [],
        load: async () => ({ schedule: (dataSets: () => DataSet[]) => scheduled.push(...dataSets()) }),
      },
    } as unknown as BackupServiceComponents);
    await service.schedule();
    return { scheduled, service };
  };
  return { collectionOf, nodes: await Promise.all(cluster.nodes.map(({ node }) => startNode(node))) };
}

describe("in a cluster", () => {
  it("the leader backs up objects, and each node its own volumes", async () => {
    const { nodes } = await startCluster();
    expect(nodes.map(({ scheduled }) => scheduled.map(({ title }) => title))).toEqual([
      ["objects in home"],
      [],
      ["volumes of web"],
    ]);
  });

  it("only the leader reports that another node's backup has failed", async () => {
    const { collectionOf, nodes } = await startCluster();
    await collectionOf("agent", backupProblemsCollection).put(nodes[2]?.scheduled[0]?.name ?? "", {
      problem: "No restic",
    });
    expect(nodes.map(({ service }) => service.problems())).toEqual([
      [{ name: "kuma", cluster: "home", backup: { hasFailed: true, reason: "No restic" } }],
      [],
      [],
    ]);
  });
});
