import { statfs } from "node:fs/promises";
import { MeshError } from "@pi-controller/schema";
import type { BackupsPort, Storage } from "../ports.ts";

/** Other nodes' backups must not fill the keeper's own card. */
const RESERVED_BYTES = 500e6;

export interface RepositoryPlace {
  readonly id: string;
  readonly app: string;
  /** Null for the keeper's own disk. */
  readonly target: string | null;
}

export const folderOfApp = (app: string): string => `apps/${app}`;

/** Opens the folder `apps/APP/ID`. @param ownFolder used if there is no target. @throws MeshError as the target does */
export async function openRepository(
  backups: Pick<BackupsPort, "openFolder" | "openTarget">,
  { app, id, target }: RepositoryPlace,
  ownFolder: string,
): Promise<Storage> {
  const storage = await (target === null ? backups.openFolder(ownFolder) : backups.openTarget(target));
  const inside = (path: string): string => `${folderOfApp(app)}/${id}/${path}`;
  return {
    list: (folder) => storage.list(inside(folder).replace(/\/$/, "")),
    sizeOf: (path) => storage.sizeOf(inside(path)),
    read: (path, range) => storage.read(inside(path), range),
    async write(path, content) {
      // Locks and indexes are small, and restic needs them to free space.
      if (target === null && path.startsWith("data/")) await requireReserve(ownFolder, content.length);
      await storage.write(inside(path), content);
    },
    remove: (path) => storage.remove(inside(path)),
    close: () => storage.close(),
  };
}

async function requireReserve(folder: string, bytes: number): Promise<void> {
  const { bavail, bsize } = await statfs(folder);
  if (bavail * bsize - bytes >= RESERVED_BYTES) return;
  throw new MeshError(
    "RESOURCE_EXHAUSTED",
    `The node that keeps the backups has less than ${RESERVED_BYTES / 1e6} MB free. Keep fewer backups, or use a backup target`,
  );
}

/** Removes every file in a folder of a repository; "" is the whole repository. */
export async function removeAll(storage: Storage, folder: string): Promise<void> {
  for (const { path } of await storage.list(folder))
    await storage.remove(folder === "" ? path : `${folder}/${path}`);
}

/**
 * Clears what an interrupted run has left. Call it only while no restic is using the repository.
 *
 * @returns whether the repository has yet to be initialized
 */
export async function recover(storage: Storage): Promise<boolean> {
  await removeAll(storage, "locks");
  if ((await storage.sizeOf("config")) !== undefined) return false;
  if ((await storage.list("snapshots")).length > 0)
    throw new MeshError(
      "DATA_LOSS",
      "The repository has lost its file `config`. Delete it to start a new one",
    );
  // `restic init` writes its key first, and refuses a repository that has one.
  await removeAll(storage, "keys");
  return true;
}
