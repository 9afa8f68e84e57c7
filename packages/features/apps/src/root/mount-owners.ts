// Gives new relative mounts to the user who runs in the container. Docker would create them for root, and images such as
// Node-RED's then cannot write their data. With plain Compose, people run `chown` by hand.
import { resolve } from "node:path";
import { type RootAccess, runChecked } from "@pi-controller/hosts";
import { docker, dockerOn } from "./docker.ts";
import type { OverrideInput } from "./override.ts";

export interface OwnedMount {
  readonly path: string;
  /** `UID` or `UID:GID` */
  readonly owner: string;
}

/** Lists the writable mounts below the project's folder that do not exist yet, and whose service does not run as root. */
export async function findNewMounts(
  access: RootAccess,
  project: string,
  { config, images }: Pick<OverrideInput, "config" | "images">,
): Promise<readonly OwnedMount[]> {
  const mounts: OwnedMount[] = [];
  for (const [name, { user, volumes = [] }] of Object.entries(config.services)) {
    const paths: string[] = [];
    for (const { read_only: isReadOnly, source = "", type } of volumes) {
      const path = resolve(source.replaceAll("$$", "$"));
      if (type === "bind" && !isReadOnly && path.startsWith(`${project}/`) && !(await access.exists(path)))
        paths.push(path);
    }
    const image = images[name];
    if (paths.length === 0 || image === undefined) continue;
    const owner = await findOwner(access, image.id, user || image.user || "root");
    if (owner !== undefined) mounts.push(...paths.map((path) => ({ path, owner })));
  }
  // A mount inside another one comes later, and so keeps its own owner.
  return mounts.toSorted((one, other) => one.path.length - other.path.length);
}

/** Call it once the revision's files are in the project's folder. A mount that is still missing becomes a folder. */
export async function giveMountsToOwners(
  access: RootAccess,
  project: string,
  mounts: readonly OwnedMount[],
): Promise<void> {
  const realPathOf = async (path: string): Promise<string> =>
    (await runChecked(access, "realpath", ["--canonicalize-missing", path])).trimEnd();
  for (const { owner, path } of mounts) {
    // A container may have planted a link to a folder of the node.
    if ((await realPathOf(path)) !== (await realPathOf(project)) + path.slice(project.length)) continue;
    if (!(await access.exists(path))) await runChecked(access, "mkdir", ["--parents", path]);
    await runChecked(access, "chown", ["--recursive", "--no-dereference", owner, path]);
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
