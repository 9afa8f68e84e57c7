import { describe, expect, it } from "vitest";
import { isReadOnly } from "./disk-problem.ts";

const mounts = [
  "25 1 179:2 / / rw,noatime shared:1 - ext4 /dev/mmcblk0p2 rw",
  "30 25 8:1 / /var/lib/pi rw - ext4 /dev/sda1 ro,errors=remount-ro",
  "31 25 8:2 / /media/a\\040disk ro - ext4 /dev/sda2 rw",
  "32 25 0:40 / /run rw,nosuid - tmpfs tmpfs rw,size=10m",
].join("\n");

describe("a directory", () => {
  it.each([
    ["/home/pi", false],
    ["/var/lib/pi/data", true],
    ["/var/lib/pi-controller", false],
    ["/media/a disk", true],
    ["/run/x", false],
  ])("%s is on a read-only disk: %s", (path, expected) => {
    expect(isReadOnly(mounts, path)).toBe(expected);
  });

  it("is assumed to be writable if the mount table is empty", () =>
    expect(isReadOnly("", "/home")).toBe(false));
});
