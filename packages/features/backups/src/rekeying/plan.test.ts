import type { BackupPart, PartRestoreRequest } from "@pi-controller/feature/backup";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import * as z from "zod";
import { rekeyPlanText } from "../cli/rekeying.ts";
import type { RekeyPlan } from "../contract/index.ts";
import { contentOf, type MeshContent } from "../format/mesh-content.ts";
import { startMesh } from "../targets/targets.fixture.ts";
import { contentItems, partRemarks, staysBehind } from "./plan.ts";

it("asks for a new login for a server's target, and carries only a folder's over", async () => {
  const { mesh } = await startMesh("a");
  const { backupParts: parts = [] } = mesh.peer("a").features.backups;
  const home = { node: sampleNodeId(1), nodeName: "shed" };
  const saved = [
    { ...home, id: "01JAAAAAAAAAAAAAAAAAAAA001", kind: "folder", place: "/mnt/usb" },
    { ...home, id: "01JAAAAAAAAAAAAAAAAAAAA002", kind: "s3", place: "https://s3.invalid/pis" },
  ];
  const content = contentOf({ "backup-targets": saved }, {} as MeshContent["backups"]);
  const request = { occasion: "new-keys", successorOf: () => undefined } as unknown as PartRestoreRequest;
  expect(await contentItems(parts, content, request)).toMatchObject([{ id: "backup-targets/shed:/mnt/usb" }]);
  expect(partRemarks(parts, content, request)).toEqual([expect.stringContaining("https://s3.invalid/pis")]);
});

it("leaves behind only the settings of nodes that do not move", () => {
  const items = [
    ["firewall", "stolen"],
    ["firewall", "shed"],
    ["backup-targets", "shed-2:/mnt/usb"],
    ["backup-targets", "shed:/mnt/usb"],
    ["jobs", "stolen"],
  ].map(([kind = "", name = ""]) => ({ id: `${kind}/${name}`, kind, name, detail: "" }));
  expect(items.filter((item) => staysBehind(item, ["shed"])).map(({ id }) => id)).toEqual([
    "firewall/stolen",
    "backup-targets/shed-2:/mnt/usb",
  ]);
});

it("lists a renamed device under its present name", async () => {
  const devices: BackupPart = {
    name: "devices",
    description: "Devices",
    schema: z.unknown(),
    save: () => undefined,
    compare: () => ({ names: ["lamp"], differences: [] }),
    shownNameOf: () => "desk",
  };
  const content = contentOf({ devices: [] }, {} as MeshContent["backups"]);
  const items = await contentItems([devices], content, {} as PartRestoreRequest);
  expect(items).toMatchObject([{ id: "devices/lamp", name: "desk" }]);
  const plan = { effects: [], ending: [], items, nodes: [] } as unknown as RekeyPlan;
  expect(await rekeyPlanText(plan, undefined)).toContain("devices/lamp (now desk)");
});
