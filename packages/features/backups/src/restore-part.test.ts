import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { BackupPart } from "@pi-controller/feature/backup";
import { ResourceStore, withResources } from "@pi-controller/feature/resources";
import { TestMesh } from "@pi-controller/feature/testing";
import type { CallContext } from "@pi-controller/procedures";
import { defineResource } from "@pi-controller/procedures/resource";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { moveTokenLabel } from "@pi-controller/trust";
import { expect, it, onTestFinished } from "vitest";
import * as z from "zod";
import { newAgeKey } from "./format/age.ts";
import { sealBackup } from "./format/backup-file.ts";
import { contentOf, type SavedParts } from "./format/mesh-content.ts";
import { manifest } from "./manifest.ts";
import { type RestorePartComponents, restorePart } from "./restore-part.ts";

const AT = new Date(0).toISOString();
const SHED = { id: sampleNodeId(1), name: "shed", labels: {}, model: null };
const NEW_NODE = sampleNodeId(2);
const SAVED = { machines: [SHED], tablets: ["hall"], jobs: ["miner", "report"] };
const kit = await newAgeKey();

/** What has happened since the backup of the mesh `home`. */
interface History {
  readonly meshId?: string;
  readonly restoration?: object;
  readonly revocation?: object;
  readonly leftOut?: string[];
  /** Why another node has the name of shed, which is gone. */
  readonly namesake?: "signed" | "chosen" | "moved" | "moved as another" | "self-named";
}

/** @returns the names of the objects that have come back, and the problems of the others */
async function restore(part: "jobs" | "tablets", history: History, names?: string[]) {
  const restored: string[] = [];
  const components = { ...(await componentsAfter(history)), parts: () => [partNamed(part, restored)] };
  const request = { id: "backup", part, names, kitKey: kit.identity, dryRun: false };
  const { changes } = await restorePart(components, request, { timeoutMs: 60_000 } as CallContext);
  return { restored, problems: changes.flatMap(({ problem }) => problem ?? []) };
}

async function componentsAfter(history: History, saved: SavedParts = SAVED): Promise<RestorePartComponents> {
  const { leftOut, meshId = "home", namesake, restoration, revocation } = history;
  const token = { label: moveTokenLabel(namesake === "moved" ? "shed" : "attic"), ticket: {} };
  const directory = await mkdtemp(join(tmpdir(), "restore-part-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const path = join(directory, "backup.age");
  await writeFile(path, await backup(leftOut, saved));
  return {
    directory: { pathOf: async () => path },
    documents: { mesh: { collection: () => ({ get: () => restoration }) } },
    signer: { verify: () => true },
    nodes: { all: () => (namesake ? [NEW_NODE] : []), nameOf: () => SHED.name },
    isNameSigned: () => namesake === "signed",
    successors: { find: () => ({ spec: { node: namesake === "chosen" ? NEW_NODE : sampleNodeId(3) } }) },
    trust: {
      view: {
        meshId,
        revocations: new Map(revocation && [[SHED.id, revocation]]),
        members: new Map([[NEW_NODE, { admittedBy: { token: "move" } }]]),
        joinTokens: new Map(namesake?.startsWith("moved") ? [["move", token]] : []),
      },
    },
  } as unknown as RestorePartComponents;
}

function backup(leftOut: string[] | undefined, saved: SavedParts): Promise<string> {
  const summary = { users: [], quotas: [], nodes: [], reservations: 0, clusters: [] };
  const about = { version: "1", madeAt: AT, node: SHED.id, mesh: { id: "home", name: "home" }, summary };
  const content = contentOf(saved, {
    kit: { recipient: kit.recipient, createdAt: AT, createdBy: "ada" },
    schedule: { everyHours: 24, keep: 14 },
    ...(leftOut && { leftOut }),
  });
  return sealBackup(about, content, { recipients: [kit.recipient], sign: (bytes) => bytes });
}

/** Like the real part, that of the tablets offers nothing after a theft. */
function partNamed(part: string, restored: string[]): BackupPart<string[]> {
  return {
    name: part,
    description: part,
    schema: z.array(z.string()),
    save: () => undefined,
    compare(saved, { stolen, successorOf }) {
      const node = successorOf(SHED.id, SHED.name);
      const names = stolen === true && part === "tablets" ? [] : saved;
      return {
        names,
        differences: names.map((name) => ({
          name,
          change: "",
          apply: async () => restored.push(node ? `${name} on ${node}` : name),
        })),
      };
    },
  };
}

it.each<[string, History]>([
  ["new keys", { leftOut: [] }],
  ["a restore after a theft", { meshId: "new", restoration: { isAfterTheft: true } }],
  ["the revocation of a stolen node", { revocation: {} }],
])("holds back a tablet from before %s", async (_, history) => {
  expect(await restore("tablets", history)).toEqual({
    restored: [],
    problems: [expect.stringMatching(/before a theft.* --names hall$/)],
  });
});

it.each<[string, History]>([
  ["before an ordinary restore", { meshId: "new", restoration: {} }],
  ["before a node's retirement", { revocation: { retired: {} } }],
  ["after the restore that followed a theft", { restoration: { isAfterTheft: true } }],
])("restores a tablet from %s", async (_, history) => {
  expect(await restore("tablets", history)).toEqual({ restored: ["hall"], problems: [] });
});

it("holds back only the job that an admin left out when replacing the keys", async () => {
  expect(await restore("jobs", { leftOut: ["jobs/miner"] })).toMatchObject({ restored: ["report"] });
});

it("restores a tablet from before a theft if the user names it", async () => {
  expect(await restore("tablets", { leftOut: [] }, ["hall"])).toMatchObject({ restored: ["hall"] });
});

it.each(["signed", "chosen", "moved"] as const)(
  "restores a node's objects on a namesake that is %s",
  async (namesake) => {
    expect((await restore("tablets", { namesake })).restored).toEqual([`hall on ${NEW_NODE}`]);
  },
);

it.each(["self-named", "moved as another"] as const)(
  "restores nothing on a namesake that is %s",
  async (namesake) => {
    expect((await restore("tablets", { namesake })).restored).toEqual(["hall"]);
  },
);

const RIGHT = { verb: "update", resource: "backups" } as const;
const notes = defineResource({
  kind: "notes",
  noun: "note",
  limit: 10,
  spec: z.object({ name: z.string(), node: z.string().optional(), needs: z.string().optional() }),
  rights: { list: RIGHT, get: RIGHT, save: RIGHT, delete: RIGHT },
  mapNodes: (note, replace) => (note.node === undefined ? note : { ...note, node: replace(note.node) }),
});
type Note = z.infer<typeof notes.spec>;

function notesFeature(context: ConstructorParameters<typeof ResourceStore>[0]) {
  const store: ResourceStore<Note> = new ResourceStore(context, notes, {
    check(note) {
      if (note.needs === undefined || store.find(note.needs) !== undefined) return note;
      throw new MeshError("INVALID_ARGUMENT", `There is no note named ${note.needs}`);
    },
  });
  return withResources([store], { store });
}

/** Restores a kind of the resource store, while an unconfirmed node has the name of shed. */
async function restoreNotes(resources: Note[], { dryRun }: { readonly dryRun: boolean }) {
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({ backups: notesFeature(context) }),
  });
  await mesh.add("a");
  const { dispatcher: calls, features } = mesh.peer("a");
  const saved = { machines: [SHED], notes: { resources, nodeNames: { [SHED.id]: SHED.name } } };
  const components = {
    ...(await componentsAfter({ namesake: "self-named" }, saved)),
    auditedCalls: calls,
    calls,
    parts: () => features.backups.backupParts ?? [],
  };
  const request = { id: "backup", part: "notes", kitKey: kit.identity, dryRun };
  const { changes } = await restorePart(components, request, { ...mesh.caller(), isNested: true });
  return { changes, stored: features.backups.store.all().map(({ name }) => name) };
}

it("shows in a dry run what a kind's own check will refuse, and stores nothing", async () => {
  expect(
    await restoreNotes([{ name: "milk" }, { name: "cake", needs: "eggs" }], { dryRun: true }),
  ).toMatchObject({
    changes: [{ state: "planned" }, { state: "impossible", problem: "There is no note named eggs" }],
    stored: [],
  });
});

it("plans an object in a dry run if it only lacks one that is restored before it", async () => {
  const { changes } = await restoreNotes([{ name: "eggs" }, { name: "cake", needs: "eggs" }], {
    dryRun: true,
  });
  expect(changes).toMatchObject([{ state: "planned" }, { state: "planned" }]);
});

const ADVICE = expect.stringContaining("pictl nodes update shed --name shed");

it.each([true, false])(
  "fails only the object of an unconfirmed namesake if dryRun is %s, and says how to confirm the name",
  async (dryRun) => {
    expect(await restoreNotes([{ name: "mow", node: SHED.id }, { name: "milk" }], { dryRun })).toMatchObject({
      changes: [{ state: "impossible", problem: ADVICE }, { problem: null }],
      stored: dryRun ? [] : ["milk"],
    });
  },
);

it("says how to confirm a namesake if a part reports its node as gone", async () => {
  const part: BackupPart = {
    ...partNamed("jobs", []),
    compare(_, { successorOf }) {
      const problem = `${successorOf(SHED.id, SHED.name) ?? SHED.name} is no longer in the mesh`;
      return { names: ["miner"], differences: [{ name: "miner", change: "", problem }] };
    },
  };
  const components = { ...(await componentsAfter({ namesake: "self-named" })), parts: () => [part] };
  const request = { id: "backup", part: "jobs", kitKey: kit.identity, dryRun: false };
  const { changes } = await restorePart(components, request, { timeoutMs: 60_000 } as CallContext);
  expect(changes).toMatchObject([{ problem: ADVICE }]);
});
