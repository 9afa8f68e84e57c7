import { TEST_PASSWORD } from "@pi-controller/feature/testing";
import { describeFormer, describeKind } from "@pi-controller/feature/testing/kind-contract";
import { expect, it } from "vitest";
import * as z from "zod";
import {
  debianUpdateWindow,
  listDebianUpdates,
  scheduleDebianUpdates,
  unscheduleDebianUpdates,
} from "../../contract/debian.ts";
import { withFormerZone } from "../../migrations/window.ts";
import { startUpdateMesh } from "../testing/update-mesh.ts";

const window = { days: ["sun" as const], at: "12:00", hours: 1, timeZone: "UTC", restart: false };
const lasting = (hours: number) => ({ ...window, hours, followsZone: false });
const startMesh = async () => (await startUpdateMesh(["a", "b"])).mesh;

describeKind(debianUpdateWindow, async () => ({
  mesh: await startMesh(),
  specs: [lasting(1), lasting(2), lasting(3)],
}));

describeFormer(debianUpdateWindow, async () => ({
  mesh: await startMesh(),
  record: { ...window, setAt: "2026-01-01T00:00:00.000Z" },
  signed:
    '{"at":"12:00","days":["sun"],"hours":1,"kind":"window for Debian\'s updates","restart":false,' +
    '"setAt":"2026-01-01T00:00:00.000Z","timeZone":"UTC"}',
  forged: { restart: true },
  spec: lasting(1),
  backup: window,
}));

it("a window of 0.4.0 goes on following the mesh's time zone", async () => {
  const mesh = await startMesh();
  const { documents } = mesh.node("a");
  const followers = documents.mesh.collection({ name: "zone-followers", schema: z.looseObject({}) });
  await mesh.run(followers.put("update-window/mesh", { timeZone: "UTC" }));
  expect(withFormerZone(window, documents.mesh)).toMatchObject({ followsZone: true });
});

it("a window that was removed on one side of a split stays removed against a later edit", async () => {
  const mesh = await startMesh();
  const save = (at: string, hours: number) =>
    mesh.call(scheduleDebianUpdates, { ...window, hours, password: TEST_PASSWORD }, { at });
  await save("a", 1);
  await mesh.clock.advance(1_000);
  mesh.partition(["b"]);
  await mesh.call(unscheduleDebianUpdates, {}, { at: "a" });
  await mesh.clock.advance(1_000);
  await save("b", 2);
  mesh.heal();
  await mesh.clock.advance(1_000);
  expect((await mesh.call(listDebianUpdates, {}, { at: "b" })).window).toBeNull();
});
