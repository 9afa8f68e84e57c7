import { devicesCollection } from "@pi-controller/devices";
import { defineCollection } from "@pi-controller/document";
import { TestMesh } from "@pi-controller/feature/testing";
import { defineManifest } from "@pi-controller/schema";
import { expect, it } from "vitest";
import * as z from "zod";
import { type FormerDevices, OrphanedGrants } from "./orphaned-grants.ts";

const collection = defineCollection({
  name: "notes",
  backup: { omitted: "transient" },
  schema: z.custom<FormerDevices>(),
});

/** The shed has a pump and a fan. */
async function start() {
  const ended: string[] = [];
  const mesh = new TestMesh({
    manifests: [defineManifest({ name: "security" })],
    features(context) {
      const grants = new OrphanedGrants({
        ...context,
        notes: () => context.documents.mesh.collection(collection),
        endGrants: async (name) => void ended.push(name),
      });
      return { security: { grants, services: [grants] } };
    },
  });
  await mesh.add("kitchen", "shed", "attic");
  async function addDevice(node: string, name: string, serial: number): Promise<void> {
    const settings = { kind: "switch", gpio: 17 };
    const record = devicesCollection.schema.parse({
      id: String(serial).padStart(26, "0"),
      name,
      revision: 1,
      settings,
      channels: [],
      resource: "",
    });
    await mesh.node(node).documents.own.collection(devicesCollection).put(name, record);
    await mesh.clock.advance(5_000);
  }
  await addDevice("shed", "pump", 1);
  await addDevice("shed", "fan", 2);
  const shed = mesh.node("shed").id;
  async function note(): Promise<void> {
    await mesh.peer("kitchen").features.security.grants.noteDevicesOf(shed);
    await mesh.clock.advance(5_000);
  }
  const removeShed = () => note().then(() => mesh.remove("shed"));
  return { addDevice, ended, note, removeShed };
}

it("ends the rights to a removed node's device once, when another device takes its name", async () => {
  const { addDevice, ended, removeShed } = await start();
  await removeShed();
  await addDevice("attic", "lamp", 3);
  expect(ended).toEqual([]);
  await addDevice("attic", "pump", 4);
  await addDevice("attic", "fan", 5);
  expect(ended).toEqual(["pump", "fan"]);
});

it("keeps the rights to a device that a replacement brings back", async () => {
  const { addDevice, ended, removeShed } = await start();
  await removeShed();
  await addDevice("attic", "pump", 1);
  expect(ended).toEqual([]);
});

it("ends nothing if the removal was refused", async () => {
  const { addDevice, ended, note } = await start();
  await note();
  await addDevice("attic", "pump", 4);
  expect(ended).toEqual([]);
});

it("keeps the rights to a device that had taken the name before the removal", async () => {
  const { addDevice, ended, removeShed } = await start();
  await addDevice("attic", "pump", 4);
  await removeShed();
  await addDevice("attic", "lamp", 3);
  expect(ended).toEqual([]);
});
