// The handovers whose real procedures need machines. test/e2e and test/kubernetes have a node-replacement.test.ts each.
import type { Handover, HandoverRequest } from "@pi-controller/nodes";
import { expect, it, vi } from "vitest";
import * as z from "zod";
import { appsHandover } from "./apps.ts";
import { backupPartHandover } from "./backup-parts.ts";
import { clusterHandover } from "./cluster.ts";
import type { HandoverComponents } from "./components.ts";
import { interfacesHandover } from "./machine.ts";

const [OLD, NEW, OTHER] = ["node-id-old", "node-id-new", "node-id-other"];
const BOARD = {
  family: "pi-5",
  i2cBuses: [13],
  spiDevices: ["10.0"],
  pwmChips: [{ name: "fan", channels: 4 }],
};

interface Facts {
  readonly servers?: readonly string[];
  readonly agents?: readonly string[];
  readonly appNodes?: readonly string[];
  readonly backups?: readonly { readonly id: string; readonly node: string; readonly lastGood?: string }[];
  readonly oldBoard?: object;
  readonly newName?: string;
  readonly stolen?: boolean;
}

/** Runs a handover from a revoked server, through which the app `wiki` was signed. */
async function handOver(create: (components: HandoverComponents) => Handover, facts: Facts) {
  const { appNodes = [OLD], backups = [], newName = "new", oldBoard, servers = [], stolen = false } = facts;
  const answers: Record<string, object> = {
    "apps.list": { items: [{ name: "wiki", kind: "compose", nodes: appNodes }] },
    "apps.node": { problem: null },
    "apps.backups": { items: backups },
  };
  const changes: [string, unknown][] = [];
  const call = async ({ name }: { readonly name: string }, input: unknown): Promise<object> => {
    if (answers[name] === undefined) changes.push([name, input]);
    return answers[name] ?? { operation: {} };
  };
  const handover = create({
    calls: { call },
    boardOf: (node: string) => (node === OLD ? { ...BOARD, ...oldBoard } : BOARD),
    nodes: { all: () => [NEW, OTHER], isAlive: (node: string) => node !== OLD, nameOf: () => newName },
    features: () => [{ signedRecords: [{ kind: "app", list: async () => [{ key: "wiki" }] }] }],
    isSignedThrough: () => true,
    clusters: {
      find: () => ({
        nodes: [
          ...servers.map((node) => ({ node, role: "server" })),
          ...(facts.agents ?? []).map((node) => ({ node, role: "agent" })),
        ],
      }),
      recordOf: () => ({
        cluster: { id: "home", uid: "1" },
        role: "server",
        kubeName: "old",
        interface: "eth1",
      }),
    },
  } as unknown as HandoverComponents);
  const request = { oldNode: OLD, oldName: "old", newNode: NEW, stolen, keepName: stolen } as HandoverRequest;
  const saved = await handover.save?.(OLD);
  const tasks = await handover.tasks(request, saved);
  for (const task of tasks) if (task.problem === undefined) await task.run(() => "password");
  const said = [...tasks.map(({ problem }) => problem), ...(handover.remarks?.(request, saved) ?? [])];
  return { changes, said: said.join("\n") };
}

it("turns on only the interfaces that the old node had, and restarts once", async () => {
  const { changes } = await handOver(interfacesHandover, { oldBoard: { i2cBuses: [1, 13] } });
  expect(changes).toMatchObject([
    ["nodes.set-interface", { id: NEW, name: "i2c" }],
    ["power.restart", { nodes: [NEW] }],
  ]);
});

it("joins a cluster in the old node's role and network", async () => {
  const { changes } = await handOver(clusterHandover, { servers: [OLD, OTHER] });
  expect(changes).toEqual([
    ["clusters.add-nodes", { id: "home", nodes: [{ node: NEW, role: "server", interface: "eth1" }] }],
  ]);
});

it.each([
  ["restore", [OLD]],
  ["recover", [OLD, OTHER]],
])("says to %s a cluster whose servers were %j", async (command, servers) => {
  expect((await handOver(clusterHandover, { servers })).said).toContain(`pictl clusters ${command} home`);
});

it.each([
  ["pictl clusters restore home", [OLD]],
  ["stays an agent", [OLD, OTHER]],
])("says '%s' if an agent replaces one of the servers %j", async (text, servers) => {
  expect((await handOver(clusterHandover, { servers, agents: [NEW] })).said).toContain(text);
});

it("never joins a cluster under a stolen node's name", async () => {
  const { changes } = await handOver(clusterHandover, {
    servers: [OLD, OTHER],
    stolen: true,
    newName: "old",
  });
  expect(changes).toEqual([["clusters.rotate-tokens", { id: "home" }]]);
});

it("restores the old node's own instance of an app", async () => {
  const backups = [
    { id: "newest", node: OTHER },
    { id: "own", node: OLD },
  ];
  const { changes } = await handOver(appsHandover, { appNodes: [OLD, OTHER], backups });
  expect(changes).toEqual([["apps.restore", { name: "wiki", node: NEW, backup: "own" }]]);
});

it.each<[string, Facts]>([
  ["No node has a backup", { backups: [] }],
  ["Some data had vanished", { backups: [{ id: "own", node: OLD, lastGood: "older" }] }],
  ["The thief may have deployed it", { stolen: true }],
  ["The new node runs this app already", { appNodes: [OLD, NEW] }],
])("leaves an app alone, and says: %s", async (reason, facts) => {
  const { changes, said } = await handOver(appsHandover, { backups: [{ id: "own", node: OLD }], ...facts });
  expect(changes).toEqual([]);
  expect(said).toContain(reason);
});

it("holds back a job that was suspended after its node was revoked", async () => {
  const job = { key: "tidy", isInEffect: true };
  const compare = vi.fn<(saved: unknown, request: object) => undefined>();
  const feature = {
    backupParts: [{ name: "jobs", schema: z.unknown(), ofNode: () => [], compare }],
    signedRecords: [{ kind: "job", list: async () => [job] }],
  };
  const components = {
    features: () => [feature],
    isSignedThrough: () => false,
    nodes: { nameOf: () => "old" },
    trust: { view: {} },
  } as unknown as HandoverComponents;
  const handover = backupPartHandover(components, { part: "jobs", title: "Move", signedKind: "job" });
  const saved = await handover.save?.(OLD);
  job.isInEffect = false;
  await handover.tasks({ oldNode: OLD, newNode: NEW, stolen: false } as HandoverRequest, saved);
  expect(compare.mock.lastCall?.[1]).toMatchObject({ suspects: ["tidy"] });
});
