import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { systemClock } from "@pi-controller/runtime";
import { describe, expect, it } from "vitest";
import { temporaryFolder } from "../testing/folder-data.ts";
import { podFreezer } from "./pod-freezer.ts";

const UID = "0a1b2c3d-1111-4222-8333-444455556666";
const UNDERSCORED = UID.replaceAll("-", "_");

function cgroup(path: string, events = "populated 1\nfrozen 1\n") {
  const root = temporaryFolder();
  const folder = join(root, path);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "cgroup.freeze"), "0");
  writeFileSync(join(folder, "cgroup.events"), events);
  return { root, folder, value: () => readFileSync(join(folder, "cgroup.freeze"), "utf8") };
}

describe("the freezer of a pod", () => {
  it.each([
    `kubepods.slice/kubepods-besteffort.slice/kubepods-besteffort-pod${UNDERSCORED}.slice`,
    `kubepods.slice/kubepods-pod${UNDERSCORED}.slice`,
    `kubepods/burstable/pod${UID}`,
  ])("freezes and thaws %s", async (path) => {
    const { root, value } = cgroup(path);
    const freezer = podFreezer(UID, root);
    await freezer?.freeze(systemClock());
    expect(value()).toBe("1");
    expect([await freezer?.thaw(), value()]).toEqual([true, "0"]);
  });

  it("is not found for another pod", () => {
    expect(podFreezer(UID.replace("0a", "ff"), cgroup(`kubepods/pod${UID}`).root)).toBeUndefined();
  });

  it("reports a pod whose processes were killed", async () => {
    const { root } = cgroup(`kubepods/pod${UID}`, "populated 0\nfrozen 1\n");
    expect(await podFreezer(UID, root)?.thaw()).toBe(false);
  });

  it("reports a pod that has been removed", async () => {
    const { folder, root } = cgroup(`kubepods/pod${UID}`);
    const freezer = podFreezer(UID, root);
    rmSync(folder, { recursive: true });
    expect(await freezer?.thaw()).toBe(false);
  });
});
