// How a folder on the owner's computer identifies itself to an app. See `deploy/origins.ts`. Browsers do not load this file.
import { hash } from "node:crypto";
import { readFile, realpath } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import { type AppFile, type AppRequest, MAX_APP_FILES } from "../contract/index.ts";

/** `pictl apps files` lists in it the versions that it has saved, and the folder's id, which tells the folder from a checkout of it. */
export const DOWNLOADED_FILE = ".pi-controller-downloaded";

export const markOf = (text: string): string => hash("sha256", text).slice(0, 8);

export function versionOf({ content, path }: AppFile): string {
  return markOf(`${path}\n${content}`);
}

export async function describeFolder(path: string): Promise<NonNullable<AppRequest["folder"]>> {
  const listed = await readFile(join(path, DOWNLOADED_FILE), "utf8").catch(() => "");
  return {
    id: markOf(`${hostname()}:${await realpath(path)}`),
    downloaded: (listed.match(/\b[0-9a-f]{8}\b/g) ?? []).slice(0, MAX_APP_FILES + 1),
  };
}
