import { afterEach, expect, it, vi } from "vitest";
import { folderError } from "./folder-errors.ts";
import type { Mount } from "./mounts.ts";

afterEach(() => vi.unstubAllEnvs());

const DRIVE: Mount = { mountPoint: "/mnt/usb", root: "/", type: "ext4", isReadOnly: false };

it.each<[string, string, Partial<Mount>, string]>([
  ["EACCES", "/mnt/usb/a", {}, "sudo chown -R"],
  ["EACCES", "/mnt/usb/Ada's backups", {}, String.raw`'/mnt/usb/Ada'\''s backups'`],
  ["EACCES", "/mnt/usb/a", { type: "vfat" }, "with the option uid="],
  ["EACCES", "/media/pi/STICK", { mountPoint: "/media" }, "the desktop"],
  ["EACCES", "/home/pi/a", { mountPoint: "/home", root: "/systemd/inaccessible/dir" }, "sandbox"],
  ["EROFS", "/srv/a", { mountPoint: "/" }, "sandbox"],
  ["EROFS", "/srv/a", { mountPoint: "/srv", isReadOnly: true }, "mounted read-only"],
  ["EROFS", "/mnt/usb/a", {}, "mounted read-only"],
  ["EIO", "/mnt/usb/a", {}, "disconnected or failing"],
  ["ENODEV", "/mnt/usb/a", { type: "autofs" }, "not mounted"],
  ["EUCLEAN", "/mnt/usb/a", {}, "the system's own words"],
])("explains %s in %s on the mount %j", (code, folder, mount, cause) => {
  vi.stubEnv("INVOCATION_ID", "1");
  const error = Object.assign(new Error("the system's own words"), { code });
  expect(folderError(error, folder, { ...DRIVE, ...mount }).message).toContain(cause);
});
