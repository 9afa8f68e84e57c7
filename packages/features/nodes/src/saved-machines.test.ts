import { TestMesh } from "@pi-controller/feature/testing";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { defineManifest } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { machinesBackupPart } from "./saved-machines.ts";

const manifest = defineManifest({ name: "example" });
const SHED = { id: sampleNodeId(9), name: "shed", labels: {}, model: null };
const PRINTER = {
  id: "manual-00000000-0000-4000-8000-000000000000",
  name: "printer",
  displayName: "Printer upstairs",
  labels: { room: "Küche" },
  model: null,
  address: "printer.invalid",
  macAddress: "dc:a6:32:01:02:03",
};

it("restores a machine that was added by its address once, and no peer", async () => {
  const mesh = new TestMesh({ manifests: [manifest], features: () => ({}) });
  await mesh.add("pi");
  const part = machinesBackupPart(mesh.peer("pi").contextOf(manifest).roster);
  const restore = async () => part.restore?.(part.schema.parse([SHED, PRINTER]));
  await mesh.run(restore());
  await mesh.run(restore());
  expect(await part.save()).toEqual([expect.objectContaining({ name: "pi" }), PRINTER]);
});

it("restores a machine that was saved without its address", async () => {
  const mesh = new TestMesh({ manifests: [manifest], features: () => ({}) });
  await mesh.add("pi");
  const part = machinesBackupPart(mesh.peer("pi").contextOf(manifest).roster);
  const saved = { ...PRINTER, address: undefined, macAddress: undefined };
  await mesh.run(Promise.resolve(part.restore?.(part.schema.parse([saved]))));
  expect(await part.save()).toContainEqual(saved);
});
