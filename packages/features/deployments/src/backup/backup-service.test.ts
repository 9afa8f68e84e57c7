import { memoryCollection } from "@pi-controller/document/simulated";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { HOUR_MS } from "@pi-controller/schema";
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
  createdAtMs: 0,
  request: { functions: [{ key: "web", name: "web", volumes: [{ name: "data" }] }] },
  plan: { units: [{ cluster: "home", functions: [], store: { partitions: [0] } }] },
};
const stored = { name: "kuma", revisions: [revision] };

/** A cluster with one deployment, which has objects, and a volume on the agent. */
async function startCluster(nowMs = 0) {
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
      ...{
        clock: new VirtualClock(),
        now: () => nowMs,
        nodes: { self, isAlive: () => true },
        findCluster: () => cluster,
      },
      ownNode: { get: () => ({ cluster, role: self === "agent" ? "agent" : "server" }) },
      policies: { find: () => undefined },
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

  it("a new deployment's backup is overdue after six hours", async () => {
    const findingsAt = async (hours: number) =>
      (await startCluster(hours * HOUR_MS)).nodes[0]?.service.findings();
    expect(await findingsAt(5)).toEqual([{ undecided: "app backup home/kuma" }]);
    expect(await findingsAt(6)).toMatchObject([{ text: expect.stringContaining("have no backup yet") }]);
  });

  it("only the leader reports that another node's backup has failed", async () => {
    const { collectionOf, nodes } = await startCluster();
    await collectionOf("agent", backupProblemsCollection).put(nodes[2]?.scheduled[0]?.name ?? "", {
      problem: "No restic",
    });
    expect(nodes.map(({ service }) => service.findings())).toMatchObject([
      [
        {
          key: "app backup home/kuma",
          title: "The backup of the app kuma in cluster home failed",
          text: "No restic.",
        },
      ],
      [{ undecided: "app backup home/kuma" }],
      [],
    ]);
  });
});
