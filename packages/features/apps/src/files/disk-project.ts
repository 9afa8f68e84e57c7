// Not in this folder's index, which browsers load.
import { basename, dirname, isAbsolute, relative, resolve, sep } from "node:path";
import { MeshError } from "@pi-controller/schema";
import type { AppRequest } from "../contract/index.ts";
import { diskSource } from "./disk-source.ts";
import { describeFolder } from "./folder.ts";
import { type Project, readProject } from "./project.ts";

/**
 * Reads a Compose project on this computer.
 *
 * @param paths one folder, or Compose files in the order in which they are merged. The first one's folder is the app's
 * @throws MeshError INVALID_ARGUMENT
 */
export async function readDiskProject(
  ...paths: readonly string[]
): Promise<Project & Pick<AppRequest, "folder">> {
  const [first = "."] = paths;
  const entry = await diskSource("").inspect(first);
  if (entry === undefined) throw new MeshError("INVALID_ARGUMENT", `${first} does not exist.`);
  const isFolder = entry.kind === "folder";
  if (isFolder && paths.length > 1)
    throw new MeshError("INVALID_ARGUMENT", "Specify either a folder or Compose files, not both.");
  const folder = isFolder ? resolve(first) : dirname(resolve(first));
  const composeFiles = isFolder ? undefined : paths.map((path) => pathInside(folder, path));
  const project = await readProject(diskSource(folder), { folderName: basename(folder), composeFiles });
  return { ...project, folder: await describeFolder(folder) };
}

function pathInside(folder: string, path: string): string {
  const inside = relative(folder, path);
  const parts = inside.split(sep);
  if (parts[0] !== ".." && !isAbsolute(inside)) return parts.join("/");
  throw new MeshError("INVALID_ARGUMENT", `${path} is outside the folder of the first Compose file.`);
}
