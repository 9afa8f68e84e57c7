import "./saved-stops.ts";
import type { BackupPart, PartRestoreRequest } from "@pi-controller/feature/backup";
import { applyAll, restoreRequest, savedBy } from "@pi-controller/feature/testing";
import { expect, it } from "vitest";
import { listStops, stopAllPins, stopPins } from "../contract/index.ts";
import { GpioMesh } from "../testing/gpio-mesh.ts";
import { contextOf } from "../testing/index.ts";
import { pinBackups } from "./pin-backups.ts";

async function oneNode() {
  const mesh = new GpioMesh({});
  const { documents, gpio, id, limits, parts, procedures: calls, settings } = await mesh.begin(0);
  const nodes = { all: () => [id], nameOf: () => "pi-a" };
  const { backupParts } = pinBackups({
    documents,
    knowsUser: () => undefined,
    network: parts.network,
    nodes,
    pinLimits: limits,
    settings,
    useCases: gpio,
  });
  const part = backupParts.find(({ name }) => name === "emergency-stops") as Required<BackupPart>;
  return { calls, context: contextOf("ada"), id, mesh, part };
}

async function stopsAfter(occasion: PartRestoreRequest["occasion"]) {
  const old = await oneNode();
  await old.mesh.finish(old.calls.call(stopPins, { id: old.id, reason: "leak" }, contextOf("ada")));
  await old.mesh.finish(old.calls.call(stopAllPins, { reason: "rewiring" }, contextOf("ada")));
  const saved = await savedBy(old.part);
  const fresh = await oneNode();
  const request = restoreRequest(fresh, { "pi-a": fresh.id }, { occasion });
  const restore = async () => applyAll((await fresh.part.compare(saved, request)).differences);
  await fresh.mesh.finish(restore());
  expect(await fresh.mesh.finish(restore())).toEqual([]);
  return fresh.mesh.finish(fresh.calls.call(listStops, {}, fresh.context));
}

it("restores the emergency stops of the mesh and of a node, once each", async () => {
  expect(await stopsAfter("restore")).toMatchObject({
    mesh: [{ reason: "rewiring" }],
    nodes: [{ stops: [{ reason: "leak" }] }],
  });
});

it("sets no stop after new keys, where the owner may have cleared it", async () => {
  expect(await stopsAfter("new-keys")).toMatchObject({ mesh: [], nodes: [] });
});
