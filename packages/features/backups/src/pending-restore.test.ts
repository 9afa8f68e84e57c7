import type { WritableDocument } from "@pi-controller/document";
import type { BackupPart } from "@pi-controller/feature/backup";
import { memoryState } from "@pi-controller/feature/testing";
import { silentLogger, systemClock } from "@pi-controller/runtime";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { expect, it, onTestFinished, vi } from "vitest";
import * as z from "zod";
import { manifest } from "./manifest.ts";
import { moveFormat, type PendingRestore, pendingRestoreFormat, RestoreFinisher } from "./pending-restore.ts";
import type { SavedStop } from "./ports.ts";

const MESH_ID = "this mesh";
const FILE = { sha256: "0".repeat(64), bytes: 2 };
const SHED = {
  id: sampleNodeId(1),
  name: "shed",
  labels: {},
  model: null,
  devices: 0,
  reservations: 0,
  file: FILE,
  signature: "",
};

/** Runs a finisher on a pending restore, for a peer that has the given parts. */
async function finish(pending: Partial<PendingRestore>, parts: readonly BackupPart[]) {
  const state = memoryState(manifest);
  const at = new Date().toISOString();
  await state.open("restored", pendingRestoreFormat).set({
    mesh: MESH_ID,
    from: { nodes: [], meshName: "home", madeAt: at },
    replaces: null,
    lost: [{ record: SHED, text: "{}" }],
    clusters: [],
    schedule: { everyHours: 24, keep: 14 },
    kit: { recipient: "age1", createdAt: at, createdBy: "ada", signature: "" },
    settings: [],
    ...pending,
  });
  const putRestoration = vi.fn(async (_id: string, _record: object) => {});
  const restoreSettings = vi.fn(async () => {});
  const onKeysReplaced = vi.fn();
  const lostNodes = {
    all: () => [SHED],
    replaceWithSelf: vi.fn(async () => ({ reservations: 0, problems: [] })),
  };
  const publish = vi.fn(async (_edit: unknown) => {});
  const plan = vi.fn(async () => {});
  const mesh = { transact: async () => {}, collection: () => ({ put: putRestoration }) };
  const finisher = new RestoreFinisher({
    mesh: mesh as unknown as WritableDocument,
    source: { describe: () => ({ id: MESH_ID, name: "home" }) },
    parts: () => [part("clusters", z.array(z.unknown())), ...parts],
    pins: { restoreSettings, activeStop: () => undefined, restoreStop: async () => {} },
    onKeysReplaced,
    lostNodes,
    unsigned: { publish: async () => {} },
    files: { add: async () => FILE },
    successors: { publish },
    schedule: { restore: async () => {} },
    signedRestore: async () => ({ plan, resume() {}, savedParts: () => undefined }),
    adopt: async () => {},
    clock: systemClock(),
    logger: silentLogger,
    state,
  });
  await finisher.start();
  await finisher.stop();
  return {
    isPending: state.exists("restored"),
    restoration: putRestoration.mock.lastCall?.[1],
    lostNodes,
    plan,
    publish,
    restoreSettings,
    onKeysReplaced,
  };
}

function part(name: string, schema: z.ZodType) {
  return { name, description: name, schema, save: () => undefined, restore: vi.fn(async () => {}) };
}

it("discards an interrupted restore once the node has joined another mesh", async () => {
  const { isPending, restoreSettings } = await finish({ mesh: "a mesh that was never founded" }, []);
  expect(restoreSettings).not.toHaveBeenCalled();
  expect(isPending).toBe(false);
});

it("takes a node's outputs over at once, unless the backup has an emergency stop", async () => {
  const running = await finish({ replaces: "shed" }, []);
  expect(running.lostNodes.replaceWithSelf).toHaveBeenCalledOnce();
  const stopped = await finish(
    { replaces: "shed", successor: "signed", parts: { "emergency-stops": [{}] } },
    [],
  );
  expect(stopped.lostNodes.replaceWithSelf).not.toHaveBeenCalled();
  expect(stopped.publish).toHaveBeenCalledWith("signed");
});

it("lists the steps before a takeover, because they may have the emergency stop of an earlier restore", async () => {
  const { lostNodes, plan } = await finish({ replaces: "shed" }, []);
  expect(plan).toHaveBeenCalledBefore(lostNodes.replaceWithSelf);
});

it("passes each backup part to its feature", async () => {
  const lamps = part("lamps", z.array(z.string()));
  const { isPending, restoration } = await finish({ parts: { lamps: ["porch"] } }, [lamps]);
  expect(lamps.restore).toHaveBeenCalledExactlyOnceWith(["porch"]);
  expect(restoration).not.toHaveProperty("skippedParts");
  expect(isPending).toBe(false);
});

it("reports parts that are unknown or unreadable, and restores the others", async () => {
  const [lamps, fans] = [part("lamps", z.array(z.string())), part("fans", z.number())];
  const parts = { pumps: {}, fans: "a newer format", lamps: ["porch"] };
  const { isPending, restoration } = await finish({ parts }, [lamps, fans]);
  expect(restoration).toMatchObject({ skippedParts: ["pumps", "fans"] });
  expect(lamps.restore).toHaveBeenCalledOnce();
  expect(fans.restore).not.toHaveBeenCalled();
  expect(isPending).toBe(false);
});

it("reports a replacement of the keys, but not an ordinary restore", async () => {
  const madeAt = new Date().toISOString();
  const summary = { users: [], quotas: [], nodes: [], reservations: 0, clusters: [] };
  const source = { file: "", by: "ada", madeAt, recipient: "age1", summary };
  const from = { nodes: [], meshName: "home", madeAt, rekeyingNode: "house" };
  expect((await finish({ from, source }, [])).onKeysReplaced).toHaveBeenCalledExactlyOnceWith("ada");
  expect((await finish({ source }, [])).onKeysReplaced).not.toHaveBeenCalled();
});

it("restores a moved node's devices only after its emergency stop is cleared", async () => {
  const state = memoryState(manifest);
  const saved = { by: "ada", reason: "smoke" };
  await state.open("move", moveFormat).set({ mesh: MESH_ID, formerNode: SHED.id, name: "shed", stop: saved });
  let stop: SavedStop | undefined;
  const activeStop = vi.fn(() => stop);
  const restoreStop = async (restored: SavedStop) => {
    stop = restored;
  };
  const replaceWithSelf = vi.fn(async () => ({ reservations: 0, problems: [] }));
  const mesh = { collection: () => ({ get: () => ({}) }) };
  const finisher = new RestoreFinisher({
    mesh: mesh as unknown as WritableDocument,
    source: { describe: () => ({ id: MESH_ID, name: "home" }) },
    parts: () => [],
    pins: { restoreSettings: async () => {}, activeStop, restoreStop },
    lostNodes: { all: () => [SHED], replaceWithSelf },
    unsigned: { publish: async () => {} },
    files: { add: async () => FILE },
    successors: { publish: async () => {} },
    schedule: { restore: async () => {} },
    signedRestore: async () => undefined,
    adopt: async () => {},
    onKeysReplaced: () => {},
    clock: systemClock(),
    logger: silentLogger,
    state,
  });
  await finisher.start();
  onTestFinished(() => finisher.stop());
  await expect.poll(() => activeStop).toHaveLastReturnedWith(saved);
  expect(replaceWithSelf).not.toHaveBeenCalled();

  stop = undefined;
  await expect.poll(() => state.exists("move"), { timeout: 10_000 }).toBe(false);
  expect(replaceWithSelf).toHaveBeenCalledOnce();
});
