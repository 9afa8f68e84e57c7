import { describe, expect, it } from "vitest";
import type { ProgramResult, RootAccess } from "../root-access.ts";
import { succeeded } from "../simulated/simulation.ts";
import { findDisk } from "./facts.ts";

/** Inspects a machine whose USB disk is `/dev/sda1`. */
function inspect({ source = "/dev/sda1", target = "/mnt/my ssd", fstab = "", unitFile = "", syncsMs = [2] }) {
  const failed = { ...succeeded(), exitCode: 1 };
  const usb = JSON.stringify({ blockdevices: [{ name: "sda", type: "disk", tran: "usb", rota: true }] });
  const programs: Record<string, (args: readonly string[]) => ProgramResult> = {
    df: () => succeeded(`Filesystem 1B-blocks Avail Type Mounted on\n${source} 900 800 ext4 ${target}\n`),
    lsblk: (args) => (args.includes("/dev/sda1") ? succeeded(usb) : failed),
    findmnt: (args) => {
      if (!args.includes("--fstab")) return succeeded("/dev/sda1\n");
      return fstab === "" ? failed : succeeded(`${fstab}\n`);
    },
    systemctl: () => succeeded(`${unitFile}\n`),
    dd: () => ({ ...succeeded(), stderr: `copied, ${((syncsMs.shift() ?? 0) * 8) / 1_000} s` }),
  };
  const access: Pick<RootAccess, "exists" | "remove" | "run"> = {
    exists: async () => true,
    remove: async () => {},
    run: async (program, args) => programs[program]?.(args) ?? failed,
  };
  return findDisk(access as RootAccess, ["/var/lib/rancher"], { measure: true });
}

describe("a data disk", () => {
  it("is found behind /dev/root", async () => {
    expect((await inspect({ source: "/dev/root", target: "/" })).type).toBe("usb");
  });

  it("is measured again if it first had to wake up", async () => {
    expect((await inspect({ syncsMs: [60, 2] })).syncMs).toBe(2);
  });

  it.each([{}, { fstab: "noauto" }])("is a temporary mount given %o", async (machine) => {
    expect((await inspect(machine)).temporaryMount).toBe("/mnt/my ssd");
  });

  it.each([{ target: "/" }, { fstab: "defaults,nofail" }, { unitFile: "/etc/systemd/system/ssd.mount" }])(
    "is a lasting mount given %o",
    async (machine) => {
      expect((await inspect(machine)).temporaryMount).toBeUndefined();
    },
  );
});
