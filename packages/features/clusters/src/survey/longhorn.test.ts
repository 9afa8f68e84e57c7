import { describe, expect, it } from "vitest";
import type { LonghornFacts } from "../node-procedures.ts";
import { nvme, pi } from "../testing/facts.fixture.ts";
import { longhornFindings, longhornIn } from "./longhorn.ts";

const { disk } = pi({ disk: { ...nvme, fileSystem: "ext4" } });
const ready: LonghornFacts = {
  missingPackages: [],
  hasIscsiModule: true,
  isIscsidEnabled: true,
  isMultipathActive: false,
  disk,
};

describe("Longhorn", () => {
  it.each(["chart: longhorn", '{"chart":"longhorn/longhorn"}', "chart: https://nas/longhorn-1.10.0.tgz"])(
    "is recognized by %s",
    (text) => {
      expect(longhornIn([{ text, objects: [] }])).toEqual({ hasDefaultPath: true });
    },
  );

  it("is recognized in its plain manifest, with its data path", () => {
    const objects = ["DaemonSet longhorn-system/longhorn-manager"];
    expect(longhornIn([{ text: "default-data-path: /mnt/ssd", objects }])).toEqual({ hasDefaultPath: false });
  });

  it.each(["# chart: longhorn", "chart: longhorn-dashboard", "storageClassName: longhorn"])(
    "is not installed by %s",
    (text) => {
      expect(longhornIn([{ text, objects: [] }])).toBeUndefined();
    },
  );

  it.each<[string, string, Partial<LonghornFacts>]>([
    ["problem", "iscsid", { isIscsidEnabled: false }],
    ["problem", "iscsi_tcp", { hasIscsiModule: false }],
    ["problem", "btrfs", { disk: { ...disk, fileSystem: "btrfs" } }],
    ["problem", "/mnt/ssd", { disk: { ...disk, temporaryMount: "/mnt/ssd" } }],
    ["warning", "nfs-common", { missingPackages: ["nfs-common"] }],
    ["warning", "multipathd", { isMultipathActive: true }],
    ["warning", "SD card", { disk: { ...disk, type: "sd-card" } }],
  ])("gets a %s about %s", (kind, subject, changes) => {
    expect(longhornFindings({ ...ready, ...changes }, { hasDefaultPath: true })).toMatchObject([
      { kind, message: expect.stringContaining(subject) },
    ]);
  });
});
