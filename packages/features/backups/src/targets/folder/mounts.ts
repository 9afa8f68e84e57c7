// Parsers for the kernel's and the system's tables of mounts.

export interface Mount {
  readonly mountPoint: string;
  /** The directory of the file system that appears at the mount point; `/` except for bind mounts. */
  readonly root: string;
  readonly type: string;
  /** Whether the file system itself is read-only, rather than only this process's view of it. */
  readonly isReadOnly: boolean;
}

/** @param mountInfo as in proc_pid_mountinfo(5). @param path without symbolic links */
export function mountOf(path: string, mountInfo: string): Mount | undefined {
  const mounts = mountInfo.split("\n").map((line): Mount => {
    const [mount = "", fileSystem = ""] = line.split(" - ");
    const [, , , root = "", mountPoint = ""] = mount.split(" ").map(unescapeField);
    const [type = "", , options = ""] = fileSystem.split(" ");
    return { mountPoint, root, type, isReadOnly: options.split(",").includes("ro") };
  });
  // The sort is stable, and a later mount hides an earlier one at the same mount point.
  return mounts
    .filter(({ mountPoint }) => mountPoint !== "" && isWithin(path, mountPoint))
    .toSorted((one, other) => one.mountPoint.length - other.mountPoint.length)
    .at(-1);
}

/** Whether a server holds the files. FUSE file systems on a local disk have the type `fuseblk`. */
export function isShare({ type }: Pick<Mount, "type">): boolean {
  return /^(?:nfs|cifs|smb|ceph|fuse(?!blk))/.test(type);
}

/** The mount points of drives and network shares in an fstab(5). */
export function configuredMountPoints(fstab: string): string[] {
  return fstab.split("\n").flatMap((line) => {
    const [source = "", mountPoint = "", , options = ""] = line.trim().split(/\s+/);
    const isDrive = !source.startsWith("#") && mountPoint.startsWith("/") && !/\br?bind\b/.test(options);
    return isDrive ? [unescapeField(mountPoint).replace(/(?<=.)\/+$/, "")] : [];
  });
}

/** Whether a path is the directory or lies below it. */
export function isWithin(path: string, directory: string): boolean {
  return directory === "/" || path === directory || path.startsWith(`${directory}/`);
}

/** Both tables write white space in octal, as `\040`. */
function unescapeField(field: string): string {
  return field.replaceAll(/\\([0-7]{3})/g, (_, octal: string) =>
    String.fromCharCode(Number.parseInt(octal, 8)),
  );
}
