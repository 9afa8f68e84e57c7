import { expect, it } from "vitest";
import { configuredMountPoints, isShare, mountOf } from "./mounts.ts";

const MOUNT_INFO = String.raw`28 1 179:2 / / ro,noatime shared:1 - ext4 /dev/root rw
31 28 0:40 / /mnt/my\040stick rw master:7 - autofs systemd-1 rw,fd=51
32 31 8:1 / /mnt/my\040stick rw,relatime master:8 - exfat /dev/sda1 ro,fmask=0022
33 28 179:2 /mnt /mnt rw,noatime master:1 - ext4 /dev/root rw
`;

it.each([
  ["/mnt/my stick/backups", { mountPoint: "/mnt/my stick", type: "exfat", isReadOnly: true }],
  ["/mnt/my stick 2", { mountPoint: "/mnt", root: "/mnt" }],
  ["/srv", { mountPoint: "/", isReadOnly: false }],
])("finds the mount that holds %s", (path, mount) => {
  expect(mountOf(path, MOUNT_INFO)).toMatchObject(mount);
});

it("lists the drives in an fstab, without comments, swap and bind mounts", () => {
  const fstab = String.raw`PARTUUID=0a1b2c3d-02  /  ext4  defaults  0 1
  LABEL=STICK	/srv/my\040stick/	exfat	nofail
#UUID=1234 /srv/old ext4 defaults
/swapfile none swap sw
/var/photos /srv/photos none defaults,bind
`;
  expect(configuredMountPoints(fstab)).toEqual(["/", "/srv/my stick"]);
});

it("tells network shares from drives, also from those that FUSE serves", () => {
  const shares = ["nfs", "nfs4", "cifs", "smb3", "ceph", "fuse", "fuse.sshfs", "fuse.rclone"];
  const drives = ["ext4", "exfat", "vfat", "ntfs3", "fuseblk"];
  expect([...shares, ...drives].filter((type) => isShare({ type }))).toEqual(shares);
});
