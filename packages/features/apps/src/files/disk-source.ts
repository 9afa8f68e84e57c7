// Not in this folder's index, which browsers load.
import { readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { MeshError } from "@pi-controller/schema";
import type { AppFile } from "../contract/index.ts";
import type { FileSource } from "./collect.ts";

/** A folder on this computer. Links are followed, as Compose and Docker follow them. */
export function diskSource(folder: string): FileSource {
  return {
    async inspect(path) {
      try {
        const status = await stat(join(folder, path));
        if (status.isDirectory())
          return { kind: "folder", names: (await readdir(join(folder, path))).sort() };
        if (!status.isFile()) return undefined;
        return { kind: "file", bytes: status.size, ...permissionsOf(status.mode) };
      } catch (error) {
        return ["ENOENT", "ENOTDIR"].includes(codeOf(error)) ? undefined : unreadable(path, error);
      }
    },
    read: (path) => readFile(join(folder, path)).catch((error: unknown) => unreadable(path, error)),
  };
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
