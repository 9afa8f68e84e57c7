// Not in this folder's index, which browsers load.
import { lstat, readdir, readFile, realpath, stat } from "node:fs/promises";
import { join, resolve, sep } from "node:path";
import { MeshError } from "@pi-controller/schema";
import type { AppFile } from "../contract/index.ts";
import type { FileSource } from "./collect.ts";

/** A folder on this computer. A link that the Compose file names is followed, as Compose and Docker follow it. */
export function diskSource(folder: string): FileSource {
  return {
    async inspect(path, mounts) {
      try {
        const file = join(folder, path);
        if (
          mounts !== undefined &&
          (await isLinkOutOf(
            mounts.map((mount) => resolve(folder, mount)),
            file,
          ))
        )
          return { kind: "foreign link" };
        const status = await stat(file);
        if (status.isDirectory()) {
          // The app's own folder shows what a umask or a Windows drive gives every folder.
          const usualModes = [0o755, 0o775, (await stat(resolve(folder))).mode & 0o777];
          const names = (await readdir(file)).sort();
          return { kind: "folder", names, hasOwnMode: !usualModes.includes(status.mode & 0o777) };
        }
        if (!status.isFile()) return undefined;
        return { kind: "file", bytes: status.size, ...permissionsOf(status.mode) };
      } catch (error) {
        return ["ENOENT", "ENOTDIR"].includes(codeOf(error)) ? undefined : unreadable(path, error);
      }
    },
    read: (path) => readFile(join(folder, path)).catch((error: unknown) => unreadable(path, error)),
  };
}

/** A container resolves such a link among its own files. It may also have made the link, to get at the user's files. */
async function isLinkOutOf(folders: readonly string[], path: string): Promise<boolean> {
  if (!(await lstat(path)).isSymbolicLink()) return false;
  const target = await realpath(path).catch(() => "");
  const realFolders = await Promise.all(folders.map((folder) => realpath(folder)));
  return !realFolders.some((folder) => `${target}${sep}`.startsWith(`${folder}${sep}`));
}

function permissionsOf(bits: number): Pick<AppFile, "isExecutable" | "mode"> {
  const mode = `0${(bits & 0o666).toString(8).padStart(3, "0")}`;
  // Nobody has chosen these: they come from a usual umask, or from Windows, whose drives show 0777 in WSL.
  const isDefault = /^06[46]4$/.test(mode) || (bits & 0o777) === 0o777 || process.platform === "win32";
  return { isExecutable: (bits & 0o100) !== 0, ...(!isDefault && { mode }) };
}

const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? "unknown error";

function unreadable(path: string, cause: unknown): never {
  throw new MeshError("INVALID_ARGUMENT", `${path} cannot be read (${codeOf(cause)}).`, { cause });
}
