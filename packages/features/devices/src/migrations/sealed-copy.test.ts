import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { expect, it } from "vitest";
import * as z from "zod";
import { SEAL_KEY, sealsCollection } from "../local/sealed-copy.ts";
import { manifest } from "../manifest.ts";
import { DeviceMesh } from "../testing/device-mesh.ts";
import { virtualSwitch } from "../testing/samples.ts";
import { copiesAfterMigration } from "./sealed-copy.ts";

const record = { id: "1".repeat(26), name: "heater", revision: 1, channels: [], resource: "GPIO17" };
const protection = { rules: ["too-hot"] };

async function start(devices = {}) {
  const { mesh } = await DeviceMesh.start(devices);
  const context = mesh.peer("a").contextOf(manifest);
  mesh.crash("a");
  const copies = (damageKeys: string[]) =>
    copiesAfterMigration({ ...context, state: { ...context.state, damageKeys: () => damageKeys } });
  return { copies, own: mesh.node("a").documents.own, vault: context.vault };
}

it("takes the devices that 0.4.0 has sealed, but only if the file was damaged", async () => {
  const { copies, own, vault } = await start();
  const copy = { ...record, settings: { kind: "switch", protectedPins: { gpio: 17 } }, protection };
  const digest = hash("sha256", `devices ${hash("sha256", canonicalJson(copy))}`);
  await own.collection({ name: "devices", schema: z.looseObject({}) }).put(copy.name, copy);
  await own.collection(sealsCollection).put(SEAL_KEY, { sealed: vault.seal(digest) });
  expect(copies(["damaged"])).toEqual([{ ...record, settings: { kind: "switch", gpio: 17 }, protection }]);
  expect(copies([])).toBeUndefined();
});

it("takes nothing once the node has published its devices itself", async () => {
  const { copies } = await start({ lamp: virtualSwitch });
  expect(copies(["damaged"])).toBeUndefined();
});
