import { userInfo } from "node:os";
import { errorCode, errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { wrongField } from "../copy-target.ts";
import { DRIVE_DIRECTORIES, notMounted } from "./drive.ts";
import { isWithin, type Mount } from "./mounts.ts";

/** File systems whose files belong to the user that the mount options name. FUSE's exFAT and NTFS are `fuseblk`. */
const OWNED_BY_MOUNT_OPTION = new Set(["vfat", "msdos", "exfat", "ntfs", "ntfs3", "fuseblk", "cifs", "smb3"]);

/** Explains an error of the file system. @param mount the mount that holds the folder */
export function folderError(error: unknown, folder: string, mount: Mount | undefined): MeshError {
  const code = errorCode(error);
  switch (code) {
    case "ENOENT":
      return new MeshError("NOT_FOUND", `${folder} or a file in it does not exist. Is the drive mounted?`);
    case "EACCES":
    case "EPERM":
      return new MeshError("PERMISSION_DENIED", whyDenied(folder, mount));
    case "EROFS":
      return new MeshError("PERMISSION_DENIED", whyReadOnly(folder, mount));
    case "ENOSPC":
      return new MeshError("RESOURCE_EXHAUSTED", `The drive that holds ${folder} is full`, {
        reason: "DISK_FULL",
      });
    case "EDQUOT":
      return new MeshError("RESOURCE_EXHAUSTED", `The disk quota for ${folder} has been exceeded`, {
        reason: "DISK_FULL",
      });
    case "EFBIG":
      return new MeshError("RESOURCE_EXHAUSTED", `The file is too large for the file system of ${folder}`);
    case "ENOTDIR":
      return wrongField("place", `must be a folder, but ${folder} or one of its parents is a file`);
    case "EINVAL":
    case "EILSEQ":
    case "ENAMETOOLONG":
      return wrongField(
        "place",
        `must be a name that the drive's file system allows (${errorMessage(error)})`,
      );
    // An automount point whose drive is missing.
    case "ENODEV":
      return notMounted(`for ${folder}`);
    case "EIO":
    case "ENOTCONN":
    case "ESTALE":
    case "EHOSTDOWN":
      return new MeshError(
        "UNAVAILABLE",
        `The drive that holds ${folder} is disconnected or failing (${code})`,
      );
    case undefined:
    default:
      return new MeshError("UNAVAILABLE", `Cannot use ${folder}: ${errorMessage(error)}`);
  }
}

function whyDenied(folder: string, mount: Mount | undefined): string {
  // systemd hides home directories by mounting this over them.
  if (mount?.root.endsWith("/inaccessible/dir") === true) return outsideSandbox(folder);
  const user = userName();
  const denied = `The user ${user} is not allowed to write to ${folder}`;
  if (mount !== undefined && OWNED_BY_MOUNT_OPTION.has(mount.type)) {
    return `${denied}. Mount the drive under /mnt with the option uid=${user}`;
  }
  const desktop = isWithin(folder, "/media")
    ? ". A drive mounted by the desktop is private to its user, so mount it under /mnt instead"
    : "";
  const quoted = `'${folder.replaceAll("'", String.raw`'\''`)}'`;
  return `${denied}${desktop}. Give ${user} access to the parent folders. If the folder is only for backups, run: sudo chown -R ${user} ${quoted}`;
}

function whyReadOnly(folder: string, mount: Mount | undefined): string {
  // systemd sets this variable for its services.
  const isSandboxed = process.env.INVOCATION_ID !== undefined && mount?.isReadOnly === false;
  if (isSandboxed && !DRIVE_DIRECTORIES.some((directory) => isWithin(mount.mountPoint, directory))) {
    return outsideSandbox(folder);
  }
  return `The drive that holds ${folder} is mounted read-only. Check its mount options, its write-protect switch and its file system`;
}

function outsideSandbox(folder: string): string {
  return `The service is not allowed to write to ${folder}: its sandbox only allows drives under ${DRIVE_DIRECTORIES.join(" and ")}`;
}

/** In a container, the user may have only a number. */
function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return String(process.getuid?.());
  }
}
