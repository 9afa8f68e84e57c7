// Gives new relative mounts and private files to the user who runs in the container. Docker would create them for root, and
// images such as Node-RED's then cannot write their data. With plain Compose, people run `chown` by hand.
import { type RootAccess, runChecked } from "@pi-controller/hosts";
import { isWithin } from "../files/paths.ts";
import type { ComposeApp } from "../plan/facts.ts";
import { mountsOf } from "../plan/mounts.ts";
import { docker, dockerOn } from "./docker.ts";
import type { OverrideInput } from "./override.ts";
import { isAdopted } from "./project-files.ts";

export interface OwnedMount {
  readonly path: string;
  /** `UID` or `UID:GID`; absent for root. */
  readonly owner?: string;
  readonly isPrivateFile?: boolean;
}

/**
 * Lists what Docker would get wrong below the project's folder: new writable mounts and private files whose service does not
 * run as root, and new folders that a volume is bound to.
 *
 * @param filesFolder has the revision's files
 */
export async function findNewMounts(
  access: RootAccess,
  app: ComposeApp,
  images: OverrideInput["images"],
  filesFolder: string,
): Promise<readonly OwnedMount[]> {
  const findPrivate = async (path: string, ...tests: string[]): Promise<string[]> =>
    (await access.run("find", [path, "-type", "f", "!", "-perm", "-o=r", ...tests])).stdout.match(/.+/g) ??
    [];
  const isUsersFolder = await isAdopted(access, app.folder);
  const privateFiles: string[] = [];
  for (const file of await findPrivate(filesFolder)) {
    const path = app.folder + file.slice(filesFolder.length);
    const keepsOwner = isUsersFolder && (await findPrivate(path, "!", "-user", "root")).length > 0;
    if (!keepsOwner) privateFiles.push(path);
  }
  const mounts: OwnedMount[] = [];
  for (const service of app.config.services) {
    const paths: string[] = [];
    for (const { device, isReadOnly, kind, path = "" } of mountsOf(app, service)) {
      if (kind !== "folder") continue;
      paths.push(...privateFiles.filter((file) => isWithin(file, path)));
      if (path === app.folder || (await access.exists(path))) continue;
      if (device !== undefined) mounts.push({ path });
      if (!isReadOnly) paths.push(path);
    }
    const image = images[service.name];
    if (paths.length === 0 || image === undefined) continue;
    const owner = await findOwner(access, image.id, service.user || image.user || "root");
    if (owner !== undefined)
      mounts.push(...paths.map((path) => ({ path, owner, isPrivateFile: privateFiles.includes(path) })));
  }
  // A mount inside another one comes later, and so keeps its own owner.
  return mounts.toSorted((one, other) => one.path.length - other.path.length);
}

/** Call it once the revision's files are in the project's folder, while the app is stopped. A mount that is still missing becomes a folder. */
export async function giveMountsToOwners(
  access: RootAccess,
  project: string,
  mounts: readonly OwnedMount[],
): Promise<void> {
  const realPathOf = async (path: string): Promise<string> =>
    (await runChecked(access, "realpath", ["--canonicalize-missing", path])).trimEnd();
  const userOf = (owner = ""): string | undefined => owner.split(":")[0];
  for (const { isPrivateFile, owner, path } of mounts) {
    const realPath = (await realPathOf(project)) + path.slice(project.length);
    // A container may have planted a link to a folder of the node.
    if ((await realPathOf(path)) !== realPath) continue;
    if (!(await access.exists(path))) await runChecked(access, "mkdir", ["--parents", path]);
    if (owner === undefined) continue;
    // A file has only one owner, so services that share it under different users need it readable.
    const isShared = mounts.some((other) => other.path === path && userOf(other.owner) !== userOf(owner));
    if (isPrivateFile && isShared && !(await isAdopted(access, project)))
      await runChecked(access, "chmod", ["go+r", path]);
    else await runChecked(access, "chown", ["--recursive", "--no-dereference", owner, path]);
  }
}

/** @param user `USER` or `USER:GROUP`, as names or numbers @returns undefined for root, or if the image has no such user */
async function findOwner(access: RootAccess, image: string, user: string): Promise<string | undefined> {
  const [name = ""] = user.split(":");
  if (["", "0", "root"].includes(name)) return undefined;
  if (/^\d+$/.test(name)) return /^\d+:\d+$/.test(user) ? user : name;
  // Only a container shows an image's files. This one is never started.
  const create = ["container", "create", "--pull=never", "--network=none", "--", image, "true"];
  const id = (await docker(access, create)).trim();
  try {
    const { stdout: archive } = await access.run("docker", ["cp", "--follow-link", `${id}:/etc/passwd`, "-"]);
    // In a tar archive, a file's first line follows the zeros that pad its header.
    const entry = archive
      .replaceAll("\0", "\n")
      .split("\n")
      .find((line) => line.startsWith(`${name}:`));
    return /^[^:]+:[^:]*:(\d+:\d+):/.exec(entry ?? "")?.[1];
  } finally {
    await dockerOn(access, ["container", "rm", "--volumes"], [id]);
  }
}
