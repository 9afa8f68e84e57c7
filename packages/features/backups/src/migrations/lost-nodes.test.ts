import { defineCollection } from "@pi-controller/document";
import type { Feature } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import { TestMesh } from "@pi-controller/feature/testing";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { expect, it, vi } from "vitest";
import * as z from "zod";
import { contentOf } from "../format/mesh-content.ts";
import { LostNodes, type LostNodesComponents } from "../lost-nodes.ts";
import { manifest } from "../manifest.ts";
import { pendingRestoreFormat } from "../pending-restore.ts";
import { withLostNodes } from "../restoring/unrestored.ts";
import { lostHistoryFormat, UnsignedLostNodes } from "./lost-nodes.ts";

const SHED = { id: sampleNodeId(9), name: "shed", labels: { room: "garden" }, model: null };
const RESERVATION = { node: SHED.id, resource: "GPIO17", name: "valve" };
const DEVICE = { node: SHED.id, name: "lamp" };
const HISTORY = [
  { node: SHED.id, name: "days of shed" },
  { node: sampleNodeId(8), name: "days of attic" },
];
const trust = { view: { authority: new Uint8Array(32), foundingFormat: undefined } };

/** A mesh that 0.4.0 has founded on `founder`. The node `pi` takes over. */
async function upgraded() {
  const taken: string[] = [];
  const part = (name: string): BackupPart<{ name: string }[]> => ({
    name,
    description: name,
    schema: z.array(z.object({ name: z.string() })),
    save: () => undefined,
    takeOver: (saved) =>
      saved.map((each) => ({
        key: each.name,
        title: each.name,
        run: async () => void taken.push(each.name),
      })),
  });
  const parts = () => ["reservations", "devices", "history"].map(part);
  const world = new TestMesh({
    manifests: [manifest],
    hasFiles: true,
    features: (context): { backups: Feature & { unsigned: UnsignedLostNodes } } => {
      const unsigned = new UnsignedLostNodes({ ...context, parts, trust });
      return { backups: { unsigned, services: [unsigned.service] } };
    },
  });
  await world.add("founder", "pi");
  const context = world.peer("pi").contextOf(manifest);
  const { unsigned } = world.peer("pi").features.backups;
  const roster = { describeSelf: vi.fn<LostNodesComponents["roster"]["describeSelf"]>() };
  const lostNodes = new LostNodes({ ...context, ...context.documents, parts, roster, trust, unsigned });
  const put = (name: string, key: string, record: Record<string, unknown>) => {
    const collection = defineCollection({
      name,
      backup: { omitted: "transient" },
      schema: z.looseObject({}),
    });
    return world.run(context.documents.mesh.collection(collection).put(key, record));
  };
  const replace = () => world.run(lostNodes.replaceWithSelf("shed", "test"));
  return { lostNodes, put, replace, roster, taken, world };
}

async function waitingForShed() {
  const mesh = await upgraded();
  const { put, world } = mesh;
  await put("lost-nodes", SHED.id, SHED);
  await put("lost-reservations", `${SHED.id}/GPIO17`, RESERVATION);
  await put("lost-devices", "lamp", DEVICE);
  await put("lost-devices", "invalid", { node: SHED.id });
  await put("lost-history", SHED.id, { holder: world.node("founder").id });
  const { state } = world.peer("founder").contextOf(manifest);
  await world.run(state.open("lostHistory", lostHistoryFormat).replace(HISTORY));
  return mesh;
}

it("gives a successor the name, labels, reservations, devices and history that 0.4.0 kept for a lost node", async () => {
  const { lostNodes, replace, roster, taken } = await waitingForShed();
  expect(lostNodes.all()).toEqual([{ ...SHED, devices: 1, reservations: 1 }]);
  expect(await replace()).toEqual({ reservations: 1, problems: [] });
  expect(roster.describeSelf.mock.lastCall?.[0]).toEqual({ name: "shed", labels: SHED.labels });
  expect(taken).toEqual(["valve", "lamp", "days of shed"]);
  expect(lostNodes.all()).toEqual([]);
});

it("keeps a lost node of 0.4.0 listed while the node with its history is down", async () => {
  const { lostNodes, replace, world } = await waitingForShed();
  await world.stop("founder");
  await expect(replace()).rejects.toThrow("Could not fetch the history of shed from founder");
  expect(lostNodes.all()).toHaveLength(1);
});

it("backs up a lost node of 0.4.0 with its objects while the node with its history is down", async () => {
  const { lostNodes, world } = await waitingForShed();
  await world.stop("founder");
  const empty = contentOf({}, { schedule: { everyHours: 24, keep: 14 } });
  expect(await world.run(withLostNodes(empty, lostNodes))).toMatchObject({
    nodes: [SHED],
    reservations: [RESERVATION],
    parts: { devices: [DEVICE] },
  });
});

it("lists the lost nodes of a founding that the upgrade has interrupted", async () => {
  const { replace, taken, world } = await upgraded();
  const pending = pendingRestoreFormat.schema.parse({
    mesh: "new mesh",
    from: { meshName: "home", madeAt: new Date(0).toISOString() },
    replaces: null,
    nodes: [SHED],
    reservations: [RESERVATION],
    clusters: [],
    schedule: null,
    settings: [],
  });
  const { unsigned } = world.peer("founder").features.backups;
  await world.run(unsigned.publish(pending, { devices: [DEVICE], history: HISTORY }));
  await world.clock.advance(1_000);
  await replace();
  expect(taken).toEqual(["valve", "lamp", "days of shed"]);
});
