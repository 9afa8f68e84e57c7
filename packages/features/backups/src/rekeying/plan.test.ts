import type { BackupPart, PartRestoreRequest } from "@pi-controller/feature/backup";
import type { CallContext } from "@pi-controller/procedures";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { testMesh } from "@pi-controller/trust/testing";
import { expect, it, onTestFinished } from "vitest";
import * as z from "zod";
import { rekeyPlanText } from "../cli/rekeying.ts";
import type { RekeyPlan } from "../contract/index.ts";
import { contentOf, type MeshContent } from "../format/mesh-content.ts";
import { startMesh } from "../targets/targets.fixture.ts";
import { contentItems, partRemarks, staysBehind } from "./plan.ts";
import { Rekeying, type RekeyingComponents } from "./rekeying.ts";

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

it("carries over the reservations and devices of a node that is still lost, and does not offer to move it", async () => {
  const mesh = await testMesh();
  onTestFinished(() => mesh.dispose());
  const shed = { id: sampleNodeId(9), name: "shed", labels: {}, model: null };
  const devices: BackupPart<{ name: string }[]> = {
    name: "devices",
    description: "Devices",
    schema: z.array(z.object({ name: z.string() })),
    save: () => undefined,
    compare: (saved) => ({ names: saved.map(({ name }) => name), differences: [] }),
  };
  const partsOf = async () => ({
    reservations: [{ node: shed.id, resource: "GPIO17" }],
    devices: [{ node: shed.id, name: "lamp" }],
  });
  const components = {
    clock: { monotonic: () => 0 },
    lostNodes: { all: () => [shed], partsOf },
    newId: () => "plan",
    nodes: {},
    now: Date.now,
    parts: () => [devices],
    schedule: { current: () => ({ everyHours: 24, keep: 14 }) },
    signedRecords: () => [],
    trust: mesh.trust,
  } as unknown as RekeyingComponents;
  const [userId] = mesh.trust.view.users.keys();
  const call = { requester: { userId, refusal: () => undefined } } as unknown as CallContext;
  const { items, nodes } = await new Rekeying(components, { version: "1.0.0" }).plan(call);
  expect(items.map(({ id }) => id)).toEqual(["users/ada", "reservations/shed:GPIO17", "devices/lamp"]);
  expect(nodes).toEqual([]);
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
