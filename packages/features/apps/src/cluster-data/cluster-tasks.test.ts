// One backup or restore of a cluster's data. cluster-backups.test.ts has their schedule.
import { memoryCollection } from "@pi-controller/document/simulated";
import { refusal } from "@pi-controller/feature/testing";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { expect, it, vi } from "vitest";
import { AppWorld } from "../testing/app-world.ts";
import { ClusterBackups, type ClusterBackupsComponents } from "./cluster-backups.ts";
import { clusterDataService } from "./cluster-data-service.ts";
import { storedBackups } from "./stored-backups.ts";

const { signal } = new AbortController();
const day = (index: number) => new Date(index * 86_400_000).toISOString();
const dataSet = {
  name: "kuma",
  revision: 1,
  policy: { keeper: null, target: null, everyHours: 24, keep: 14 },
};
const source = { pod: "pod", volumes: [{ name: "data", folder: "pvc-1" }] };
const id = "0".repeat(26);
const backup = (index: number, testedAt: string | null = null) => ({
  id: String(index).padStart(12, "0"),
  at: day(index),
  bytes: 1,
  node: "node-id-a",
  revision: 1,
  testedAt,
});

/** The node a on day 10. */
async function start({ members = ["a", "b"], earlier = [] as object[], result = {} } = {}) {
  const transfers = new AppWorld(new VirtualClock()).transfersOf("a", signal);
  const loan = {
    id,
    target: null,
    password: "p".repeat(43),
    offer: (await transfers.open(async () => {})).offer,
  };
  const keepers = {
    openShared: vi.fn(async () => loan),
    close: vi.fn(async (_keeper: string, _input: object) => ({ problem: null })),
  };
  const runTask = vi.fn(
    async (_task: object): Promise<object> => ({ backups: [backup(10)], problem: null, ...result }),
  );
  const nodes = { self: "a", all: () => members, isAlive: (node: string) => node !== "down", nameOf: String };
  const components = {
    keepers,
    nodes,
    runTask,
    transfers,
    now: () => Date.parse(day(10)),
    backupsOf: () => earlier,
    substitutes: () => members,
  };
  return {
    ...keepers,
    backups: new ClusterBackups(components as unknown as ClusterBackupsComponents),
    components,
    loan,
    runTask,
  };
}

it.each([
  ["a recent trial", {}, false, null],
  ["a recent trial, on request", {}, true, day(10)],
  ["a trial at another keeper", { keeper: "c" }, false, day(10)],
  ["a trial in another repository", { repository: "other" }, false, day(10)],
])("decides on a trial restore after %s", async (_what, place, test, testedAt) => {
  const earlier = [backup(9), backup(8, day(8)), backup(2, day(2)), backup(1, day(1))].map((each) => ({
    ...each,
    keeper: "b",
    repository: id,
    ...place,
  }));
  const { backups, close, runTask } = await start({ earlier });
  await backups.backUp(dataSet, source, { signal, test });
  expect(runTask.mock.calls.map(([task]) => task)).toMatchObject([
    { kind: "cluster-backup", source, keep: 14 },
    ...(testedAt ? [{ kind: "cluster-trial" }] : []),
  ]);
  expect(close.mock.calls).toMatchObject([["b", { backups: [backup(10, testedAt)] }]]);
});

it.each([
  ["the mesh's target by default", null, "c"],
  ["a keeper that a user has chosen", "b", "b"],
])("sends backups to %s", async (_what, keeper, expected) => {
  const { components, openShared } = await start({ members: ["a", "b", "c"] });
  const meshTarget = () => ({ id: "usb", node: "c" });
  const withTarget = { ...components, meshTarget };
  await new ClusterBackups(withTarget as unknown as ClusterBackupsComponents).backUp(
    { ...dataSet, policy: { ...dataSet.policy, keeper } },
    source,
    { signal },
  );
  expect(openShared.mock.calls).toMatchObject([{ 0: expected }]);
});

it("reports a failed backup, and tries no restore", async () => {
  const { backups, runTask } = await start({ result: { failure: "Status 500" } });
  await expect(backups.backUp(dataSet, source, { signal })).rejects.toThrow(
    refusal("UNAVAILABLE", "Status 500"),
  );
  expect(runTask).toHaveBeenCalledOnce();
});

it("reports what went wrong after a backup was made", async () => {
  const { backups, runTask } = await start();
  runTask
    .mockResolvedValueOnce({ backups: [backup(10)], problem: "Locked" })
    .mockRejectedValueOnce(new Error("Damaged"));
  await expect(backups.backUp(dataSet, source, { signal })).rejects.toThrow(
    refusal("UNAVAILABLE", "not removed: Locked, and its trial restore failed: Damaged"),
  );
});

it.each([
  ["ABORTED", 1],
  ["UNAVAILABLE", 2],
] as const)("after a keeper's %s, has asked %i keepers", async (code, asked) => {
  const { backups, openShared } = await start({ members: ["a", "b", "c"] });
  openShared.mockRejectedValue(new MeshError(code, "Not now"));
  await expect(backups.backUp(dataSet, source, { signal })).rejects.toThrow(refusal(code, "Not now"));
  expect(openShared).toHaveBeenCalledTimes(asked);
});

it("keeps its own backups only in a mesh of one", async () => {
  await (await start({ members: ["a"] })).backups.backUp(dataSet, source, { signal });
  const { backups } = await start({ members: ["a", "down"] });
  await expect(backups.backUp(dataSet, source, { signal })).rejects.toThrow(
    refusal("UNAVAILABLE", "Backups go to down, which is down"),
  );
});

it.each([
  [{ volumes: source.volumes }, { volumes: source.volumes }],
  [{ objects: async () => {} }, { objects: { port: 4_180 } }],
])("completes restore %# although its keeper is lost at the end", async (to, destination) => {
  const { backups, close, loan, runTask } = await start();
  close.mockRejectedValue(new Error("Keeper lost"));
  await backups.restore({ name: "kuma", keeper: "b", loan, snapshot: "4f2a9c1e" }, to, signal);
  expect(runTask.mock.lastCall?.[0]).toMatchObject({
    kind: "cluster-restore",
    snapshot: "4f2a9c1e",
    destination,
  });
});

it.each([
  [undefined, "does not let that node store backups"],
  [{ keeper: "a", target: "nas" }, 'Opening {"app":"kuma","target":"nas","writer":"a"}'],
  [{ keeper: "a", target: null }, 'Opening {"app":"kuma","target":null,"writer":"a"}'],
  [{ keeper: null, target: null }, 'Opening {"app":"kuma","target":"usb","writer":"a"}'],
])("opens a repository only as the deployment grants: %j", async (grant, message) => {
  const { components } = await start({ members: ["a"] });
  const others = {
    newId: () => id,
    documents: { own: { collection: () => memoryCollection() } },
    ports: {
      clusters: { backupGrantFor: async () => grant },
      backups: {
        targets: () => [{ id: "usb", node: "a", isApproved: true }],
        standbyFor() {},
        substitutes: () => ["a"],
      },
    },
  };
  const openShared = (place: object) => Promise.reject(new Error(`Opening ${JSON.stringify(place)}`));
  const { backups } = clusterDataService(
    { ...components, ...others } as never,
    { use: () => ({ openShared }) } as never,
  );
  await expect(backups.backUp(dataSet, source, { signal })).rejects.toThrow(message);
});

it("lists a data set's backups at all keepers, newest first", () => {
  const reportsOf = (node: string) =>
    ["kuma", "other"].map((app) => ({ app, id, backups: [backup(node === "a" ? 1 : 2)] }));
  const documents = { node: (node: string) => ({ collection: () => ({ all: () => reportsOf(node) }) }) };
  expect(storedBackups({ documents, nodes: { all: () => ["a", "b"] } } as never, "kuma")).toMatchObject([
    { keeper: "b", repository: id },
    { keeper: "a" },
  ]);
});
