// Features: backups
import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { openTarget } from "../../packages/features/backups/src/targets/open-target.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Cleanup } from "../support/peer-process.ts";

const TEST_PROGRAM = join(import.meta.dirname, "../support/test-folder-target.ts");
const cleanup = new Cleanup();
afterEach(() => cleanup.run());

function run(program: string, ...args: readonly string[]): string {
  return execFileSync(program, args, { encoding: "utf8", stdio: "pipe" }).trim();
}

/** Like the service's user, the test may not override permissions or change the modes of other users' files. */
const UNPRIVILEGED = [
  "setpriv",
  "--bounding-set=-fowner,-chown,-dac_override",
  process.execPath,
  TEST_PROGRAM,
] as const;
const test = (folder: string) => run(...UNPRIVILEGED, folder);

/** Runs the test with mounts of its own, which a shell script sets up first. */
const testAfter = (script: string, folder: string) =>
  run("unshare", "--mount", "sh", "-ec", `${script}; exec "$@"`, "sh", ...UNPRIVILEGED, folder);

describe.skipIf(skipWithout(capabilities.usbFileSystems)).each([
  ["exFAT", ["mkfs.exfat"], "mount.exfat-fuse"],
  ["NTFS", ["mkfs.ntfs", "--fast"], "ntfs-3g"],
] as const)("a drive with %s", (_, [mkfs, ...mkfsFlags], mount) => {
  function plugIn(options: string): string {
    const directory = cleanup.temporaryDirectory();
    const [image, drive] = [join(directory, "image"), join(directory, "my stick")];
    writeFileSync(image, "");
    truncateSync(image, 24 * 1024 ** 2);
    mkdirSync(drive);
    const device = run("losetup", "--find", "--show", image);
    cleanup.add(() => run("losetup", "--detach", device));
    run(mkfs, ...mkfsFlags, device);
    run(mount, "-o", `uid=1000,gid=1000,${options}`, device, drive);
    cleanup.add(() => run("umount", "--lazy", drive));
    return drive;
  }

  it("passes the test in a new folder, although another user owns the drive", () => {
    const drive = plugIn("umask=000");
    expect(test(`${drive}/Pis/Bücher + 100%`)).toBe("passed");
    expect(readdirSync(join(drive, "Pis", "Bücher + 100%"))).toEqual([]);
  });

  it("suggests the mount option if only its owner may write", () => {
    expect(test(`${plugIn("umask=022")}/backups`)).toContain("with the option uid=");
  });

  it("is reported as read-only", () => {
    expect(test(`${plugIn("umask=000,ro")}/backups`)).toContain("is mounted read-only");
  });

  it("is reported as full, and is left unchanged", () => {
    const drive = plugIn("umask=000");
    writeFileSync(join(drive, "film"), Buffer.alloc(19 * 1024 ** 2, 1));
    expect(test(drive)).toContain("is full");
    expect(readdirSync(drive)).toEqual(["film"]);
  });
});

describe.skipIf(skipWithout(capabilities.mounts))("a drive that is not mounted", () => {
  it.each(["/mnt", "/media"])("is detected below %s, even if its folder exists", (directory) => {
    // As in the service's sandbox, the directory is a mount point, but no drive.
    const sandbox = `mount --bind -o ro / ${directory}`;
    const folder = `${directory}/usr`;
    expect(testAfter(sandbox, folder)).toContain("The drive is not mounted");
    expect(testAfter(`${sandbox}; mount -t tmpfs stick ${folder}`, folder)).toBe("passed");
  });

  it("is detected anywhere if it is in /etc/fstab", () => {
    const drive = cleanup.temporaryDirectory();
    writeFileSync(join(drive, "fstab"), `LABEL=STICK ${drive} exfat nofail 0 0\n`);
    const script = `mount -t overlay -o lowerdir=${drive}:/etc etc /etc`;
    expect(testAfter(script, `${drive}/backups`)).toContain(`nothing is mounted at ${drive}`);
  });

  it("is detected inside another drive, if the node knows it from another target", async () => {
    const outer = cleanup.temporaryDirectory();
    run("mount", "-t", "tmpfs", "stick", outer);
    const drive = join(outer, "usb");
    const opening = openTarget({ kind: "folder", place: `${drive}/new` }, { mountPoints: [drive] });
    await expect(opening.finally(() => run("umount", outer))).rejects.toThrow(
      `nothing is mounted at ${drive}`,
    );
  });

  it("is detected between two files, and nothing is written to the mount point", async () => {
    const place = cleanup.temporaryDirectory();
    run("mount", "-t", "tmpfs", "stick", place);
    const target = await openTarget({ kind: "folder", place }).finally(() => run("umount", place));
    expect(target.mountPoint).toBe(place);
    await expect(target.write("copy", Buffer.from("x"))).rejects.toThrow("The drive is not mounted");
    expect(readdirSync(place)).toEqual([]);
  });
});
