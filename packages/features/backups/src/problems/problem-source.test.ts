import { isProblem, type Problem } from "@pi-controller/feature/problems";
import { TestMesh } from "@pi-controller/feature/testing";
import { HOUR_MS } from "@pi-controller/schema";
import { expect, it } from "vitest";
import type { ListedCluster } from "../clusters/cluster-directory.ts";
import { ADMINS } from "../contract/index.ts";
import type { Listed } from "../directory.ts";
import type { KitState } from "../emergency-kit.ts";
import { manifest } from "../manifest.ts";
import {
  type LostNodeRecord,
  MESH,
  restorationCollection,
  type TargetRecord,
  targetsCollection,
} from "../records.ts";
import { storeProgress } from "../restoring/progress.ts";
import { openTarget } from "../targets/open-target.ts";
import { TargetStore } from "../targets/target-store.ts";
import { Targets } from "../targets/targets.ts";
import type { ProblemComponents } from "./failures.ts";
import { backupProblemSource } from "./problem-source.ts";

const ID = "01JAAAAAAAAAAAAAAAAAAAA900";
const START = new Date(0).toISOString();
const KIT = { record: { createdAt: START } } as KitState;

function oneBackup(state: Listed["trial"]["state"]): ProblemComponents["directory"] {
  return { all: () => [{ id: ID, madeAt: START, trial: { state, problem: "no users" } } as Listed] };
}

/** A mesh with a kit and daily backups, whose last one was made at hour 0. The first node judges it. */
async function setUp(...others: string[]) {
  const mesh = new TestMesh({ manifests: [manifest], features: () => ({}) });
  await mesh.add("a", ...others);
  const context = mesh.peer("a").contextOf(manifest);
  const { documents } = context;
  const ports = { own: documents.own, openTarget, store: new TargetStore(context) };
  const healthy: ProblemComponents = {
    ...context,
    approvals: { listings: () => [{ id: ID, isApproved: true } as never], unusedStandbysOf: () => [] },
    clusters: { clusterDirectory: { all: () => [] } },
    directory: oneBackup("passed"),
    finisher: { failure: undefined },
    kit: { state: () => KIT, status: () => ({ task: null, checkedAt: START }) },
    lostNodes: { all: () => [] },
    maintenance: { copyFailure: undefined, failure: undefined },
    now: () => 0,
    schedule: { current: () => ({ everyHours: 24, keep: 2 }) },
    targets: new Targets({ ...context, ...ports, documentOf: (node) => documents.node(node) }),
  };
  async function problems(changes: Partial<ProblemComponents> = {}): Promise<Problem[]> {
    const source = backupProblemSource({ ...healthy, ...changes });
    return [...source.current().filter(isProblem), ...(await source.onRequest())];
  }
  function putTarget(fields: Partial<TargetRecord>): Promise<void> {
    const target = {
      id: ID,
      place: "/backups",
      clusterCopies: [],
      copies: [],
      copiedAt: null,
      problem: null,
    };
    return documents.own.collection(targetsCollection).put(ID, { kind: "folder", ...target, ...fields });
  }
  return { documents, problems, putTarget };
}

it("warns the only node until it has a target beyond its own disk", async () => {
  const { problems, putTarget } = await setUp();
  const warning = [{ title: "All backups are on the disk of a" }];
  expect(await problems()).toMatchObject(warning);
  await putTarget({});
  expect(await problems()).toMatchObject(warning);
  await putTarget({ mountPoint: "/backups" });
  expect(await problems()).toEqual([]);
});

it.each([
  ["the last backup", oneBackup("passed")],
  ["the kit, if there is no backup,", { all: () => [] }],
])("sends an alert once %s is two intervals old", async (_, directory) => {
  const { problems } = await setUp("b");
  expect(await problems({ directory, now: () => 48 * HOUR_MS })).toEqual([]);
  expect(await problems({ directory, now: () => 49 * HOUR_MS })).toMatchObject([
    { title: "The backup of the mesh is overdue", alert: { topic: "backups" }, isMeshWide: true },
  ]);
});

it("finds no backup overdue while the schedule is off", async () => {
  const { problems } = await setUp("b");
  const schedule = { current: () => ({ everyHours: null, keep: 2 }) };
  expect(await problems({ schedule, now: () => 500 * HOUR_MS })).toEqual([]);
});

it("lists a target for as long as it fails", async () => {
  const { problems, putTarget } = await setUp("b");
  await putTarget({ problem: "The drive is full" });
  expect(await problems()).toMatchObject([
    { title: "a cannot copy backups to /backups", text: "The drive is full." },
  ]);
  await putTarget({});
  expect(await problems()).toEqual([]);
});

it("a bucket that keeps deleted backups is listed as information, not as a warning", async () => {
  const { problems, putTarget } = await setUp("b");
  await putTarget({ versionsKept: "The object is locked" });
  expect(await problems()).toMatchObject([{ severity: "info", text: "The object is locked." }]);
});

it("says to add a target again that no user has signed", async () => {
  const { problems, putTarget } = await setUp("b");
  await putTarget({});
  expect(await problems({ approvals: { listings: () => [], unusedStandbysOf: () => [] } })).toMatchObject([
    { remedy: expect.stringContaining("add it again on a") },
  ]);
});

it("says to add a target again whose standbys apps may not use", async () => {
  const { problems, putTarget } = await setUp("b");
  await putTarget({ kind: "ssh" });
  const approvals = {
    listings: () => [{ id: ID, isApproved: true } as never],
    unusedStandbysOf: () => ["c"],
  };
  expect(await problems({ approvals })).toMatchObject([
    { remedy: expect.stringContaining("Add the target again on a") },
  ]);
});

it("does not count on a server while there is no kit", async () => {
  const { problems, putTarget } = await setUp();
  await putTarget({ kind: "ssh", place: "nas:backups" });
  expect(await problems()).toEqual([]);
  const kit = { state: () => ({}) as KitState, status: () => ({ task: null, checkedAt: null }) };
  expect(await problems({ kit })).toMatchObject([
    { title: "All backups are on the disk of a" },
    { title: "The mesh's backups are not copied to nas:backups" },
  ]);
});

const failedCluster = { backup: ID, cluster: "home", trial: { state: "failed" } } as ListedCluster;

it.each<[string, Partial<ProblemComponents>]>([
  ["No emergency kit", { kit: { state: () => KIT, status: () => ({ task: "create", checkedAt: null }) } }],
  ["The last backup may not be restorable", { directory: oneBackup("failed") }],
  ["The backups are untested", { directory: oneBackup("skipped") }],
  ["Cluster home could not be backed up", { clusters: { clusterDirectory: { all: () => [failedCluster] } } }],
  [
    "a could not make the scheduled backup",
    { maintenance: { copyFailure: undefined, failure: "The disk is full" } },
  ],
  [
    "a has no room for its copies of the backups",
    { maintenance: { copyFailure: "The disk is full", failure: undefined } },
  ],
  ["a cannot finish its restore", { finisher: { failure: "The disk is full" } }],
  ["1 node to replace", { lostNodes: { all: () => [{ name: "shed" } as LostNodeRecord] } }],
])("lists “%s”", async (title, changes) => {
  const { problems } = await setUp("b");
  expect(await problems(changes)).toMatchObject([{ title }]);
});

it("lists what a restore has left to do", async () => {
  const { documents, problems } = await setUp("b");
  const restoration = {
    nodes: [],
    meshName: "home",
    madeAt: START,
    rekeyingNode: "a",
    skippedParts: ["rules"],
  };
  await documents.mesh.collection(restorationCollection).put(MESH, restoration);
  expect(await problems()).toMatchObject([{ key: "backup rekeying" }, { key: "backup skipped parts" }]);
});

it.each([
  [ADMINS, "your password. "],
  ["age1kit", "the kit's key. "],
])("says what continuing the restore of a backup for %s takes", async (recipient, needed) => {
  const { documents, problems } = await setUp("b");
  const source = { sha256: "0".repeat(64), stolen: false, signature: "" };
  const step = {
    id: "devices/pump",
    title: "Restore pump",
    state: "waiting",
    problem: null,
    operation: null,
  } as const;
  await storeProgress(documents.mesh, { source, remarks: [], coordinator: null }, [step]);
  const listed = oneBackup("passed")
    .all()
    .map((each) => ({ ...each, recipient, sha256: source.sha256 }));
  expect(await problems({ directory: { all: () => listed } })).toMatchObject([
    { remedy: expect.stringContaining(needed) },
  ]);
});
