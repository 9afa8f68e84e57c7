import { sampleNodeId } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { preparationsFor } from "./preparations.ts";

const DRIVE = {
  id: "01ARZ3NDEKTSV4RRFFQ69G5FAV",
  kind: "folder",
  place: "/mnt/usb/backups",
  mountPoint: "/mnt/usb",
  node: sampleNodeId(1),
  nodeName: "kitchen",
};

it("asks for the drive and the apps of a mesh that had them", () => {
  expect(preparationsFor({ parts: { "backup-targets": [DRIVE], apps: [{}] } })).toEqual([
    "If it replaces kitchen, mount the backup drive at /mnt/usb.",
    expect.stringContaining("allow-apps"),
  ]);
});

it("asks for nothing if the mesh had neither apps nor a drive", () => {
  expect(preparationsFor({ parts: {} })).toEqual([]);
});
