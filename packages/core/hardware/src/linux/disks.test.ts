import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { type Files, pi4, writeFiles } from "../testing/pi-fixtures.ts";
import { readDiskCounters, readDiskSerial } from "./disks.ts";
import { FileTree } from "./file-tree.ts";

const folders: string[] = [];
afterAll(() => {
  for (const folder of folders) rmSync(folder, { recursive: true });
});

function countersOf(files: Files) {
  const root = mkdtempSync(join(tmpdir(), "disk-counters-"));
  folders.push(root);
  writeFiles(root, { ...pi4, ...files });
  return readDiskCounters(new FileTree(root));
}

const card: Files = {
  "sys/block/mmcblk0/dev": "179:0\n",
  "sys/fs/ext4/mmcblk0p2/lifetime_write_kbytes": "5000000\n",
  "sys/fs/ext4/sda1/lifetime_write_kbytes": "77\n",
};
const groups = "sys/fs/cgroup";
const k3s: Files = {
  [`${groups}/cgroup.controllers`]: "cpuset cpu io memory pids\n",
  [`${groups}/system.slice/k3s.service/io.stat`]:
    "8:0 rbytes=1 wbytes=500 rios=1 wios=1 dbytes=0 dios=0\n179:0 rbytes=7 wbytes=3000 rios=1 wios=1 dbytes=0 dios=0\n",
  [`${groups}/kubepods/io.stat`]: "179:0 rbytes=7 wbytes=40 rios=1 wios=1 dbytes=0 dios=0\n",
};

describe("readDiskCounters", () => {
  it("counts the bytes written to the system card, by writer where the kernel tracks that", async () => {
    expect(await countersOf({ ...card, ...k3s })).toMatchObject({
      disk: { name: "mmcblk0", type: "sd-card", root: true },
      uptimeSeconds: 35_123.45,
      writtenBytes: 400_000 * 512,
      k3sBytes: 3_040,
      peerBytes: 81_920 - 4_096,
      lifetimeBytes: 5_000_000 * 1024,
      usedPercent: null,
      lacksSpares: false,
    });
  });

  it("distinguishes a node without K3s from one where K3s writes are not tracked", async () => {
    const controllers = { [`${groups}/cgroup.controllers`]: "cpu\n" };
    expect((await countersOf({ ...card, ...controllers }))?.k3sBytes).toBe(0);
    const uncounted = { ...controllers, [`${groups}/system.slice/k3s.service/cgroup.procs`]: "812\n" };
    expect((await countersOf({ ...card, ...uncounted }))?.k3sBytes).toBeNull();
    expect((await countersOf(card))?.k3sBytes).toBeNull();
  });

  it.each([
    ["0x01 0x01", "0x01", 10, false],
    ["0x02 0x0b", "0x03", 110, true],
    ["0x00 0x00", "0x00", null, false],
    ["", "0x02", null, true],
  ])("reads an eMMC's health report: %s, %s", async (life, spares, usedPercent, lacksSpares) => {
    const files = {
      "sys/block/mmcblk0/device/type": "MMC\n",
      "sys/block/mmcblk0/device/life_time": `${life}\n`,
      "sys/block/mmcblk0/device/pre_eol_info": `${spares}\n`,
    };
    expect(await countersOf({ ...card, ...files })).toMatchObject({ usedPercent, lacksSpares });
  });

  it("returns null without a system disk or its statistics", async () => {
    expect(await countersOf({ "proc/self/mountinfo": "1 1 0:1 / / rw - overlay overlay rw" })).toBeNull();
    expect(await countersOf({ "sys/block/mmcblk0/stat": "\n" })).toBeNull();
  });
});

describe("readDiskSerial", () => {
  /** A machine whose device 259:258 is the second partition of a disk with these files. */
  function treeWith(files: Files): FileTree {
    const root = mkdtempSync(join(tmpdir(), "disk-serial-"));
    folders.push(root);
    writeFiles(join(root, "sys/devices/disk"), { ...files, "p2/partition": "2\n" });
    mkdirSync(join(root, "sys/dev/block"), { recursive: true });
    symlinkSync("../../devices/disk/p2", join(root, "sys/dev/block/259:258"));
    return new FileTree(root);
  }
  const DEVICE = 0x110302;

  it.each([
    ["an SD card", { "device/cid": "035344534333\n", "device/serial": "0x12\n" }, "035344534333"],
    ["an NVMe disk", { "device/serial": "  S4EWNX0  \n" }, "S4EWNX0"],
    ["a USB disk", { "device/wwid": "naa.5000c500\n" }, "naa.5000c500"],
  ])("reads the serial number of %s", async (_, files, serial) => {
    expect(await readDiskSerial(treeWith(files), DEVICE)).toBe(serial);
  });

  it("returns null for a disk with an empty serial number", async () => {
    expect(await readDiskSerial(treeWith({ serial: "" }), DEVICE)).toBeNull();
  });

  it("returns null for a file system without a block device", async () => {
    expect(await readDiskSerial(treeWith({ "device/cid": "0353\n" }), 42)).toBeNull();
  });
});
