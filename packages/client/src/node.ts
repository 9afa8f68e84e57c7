// `@pi-controller/client/node`: what needs Node's file system. Browsers use only the other entry points.
import type { AppRequest } from "@pi-controller/apps/contract";
import { readDiskProject } from "@pi-controller/apps/disk-project";
import { MeshError } from "@pi-controller/schema";

export interface AppFolder {
  /** The input of `apps.plan` and `apps.up`. */
  readonly request: Pick<AppRequest, "composeFiles" | "files" | "folder" | "name">;
  /** What was left out, such as a mounted folder that is too large. */
  readonly remarks: readonly string[];
}

/**
 * Reads a Compose file with its `.env` and the small files that it mentions, as `pictl apps up` does.
 *
 * @param path a folder, a Compose file, or several in the order in which they are merged
 * @param name by default, the name that Compose would choose
 * @throws MeshError INVALID_ARGUMENT
 * @example
 * const { request } = await readAppFolder("wiki");
 * const operation = await meshMethods(client).apps.up(request, { timeoutMs: 300_000 });
 */
export async function readAppFolder(path: string | readonly string[], name?: string): Promise<AppFolder> {
  const { composeFiles, files, folder, remarks, ...project } = await readDiskProject(...[path].flat());
  const chosen = name ?? project.name;
  if (chosen === undefined) throw new MeshError("INVALID_ARGUMENT", "The app needs a name.");
  return { request: { name: chosen, composeFiles, files, folder }, remarks };
}
