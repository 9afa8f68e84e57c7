// Keeps a stale folder from reverting what was changed on the page, or from another folder.
import { MeshError } from "@pi-controller/schema";
import { type Bundle, MAX_LOG_ENTRIES, MAX_ORIGIN_MARKS, type Origin, withoutChoices } from "../bundle.ts";
import type { AppFile, AppRequest } from "../contract/index.ts";
import { versionOf } from "../files/folder.ts";
import { lineChanges, revertsLines } from "./line-changes.ts";

/**
 * The origins of an app's files after a request. Setting single variables does not count, because `overrides.ts` merges those.
 *
 * @param next the files that the request leads to, before its `variables`
 * @throws MeshError FAILED_PRECONDITION if the request's folder lacks a change that it would revert
 */
export function originsAfter(
  { adopt, files: sent, folder, name, overwrite }: AppRequest,
  next: readonly AppFile[],
  current: Bundle | undefined,
): Origin[] {
  const origins = current?.origins ?? [];
  // An adopted project's folder is its owner's, and has yet to introduce itself.
  if (sent === undefined || adopt !== undefined) return origins;
  const originOf = (path: string) => origins.find((each) => each.path === path);
  const replaced = withoutChoices(current?.files ?? []).filter(
    ({ content, path }) => fileAt(next, path)?.content !== content,
  );
  const lost = replaced.filter((file) => isStale(folder, origins, file, fileAt(sent, file.path)));
  if (lost.length > 0 && overwrite !== true) throw staleFolder(name, lost);
  const own = folder === undefined ? [] : [folder.id];
  return withoutChoices(next).flatMap((file) => {
    const { path } = file;
    const origin = originOf(path);
    const old = fileAt(replaced, path);
    if (old === undefined && fileAt(current?.files ?? [], path) !== undefined) {
      if (origin === undefined) return [];
      const joining =
        fileAt(sent, path) === undefined ? [] : own.filter((id) => !origin.folders.includes(id));
      return { ...origin, folders: newest(origin.folders, joining), log: logAfter(origin, [], joining) };
    }
    const outdated = old === undefined ? [] : [...(origin?.folders ?? []), versionOf(old)];
    const log = logAfter(origin, old === undefined ? [] : lineChanges(old, file), own);
    return { path, folders: own, outdated: newest(origin?.outdated ?? [], outdated), log };
  });
}

function logAfter(
  origin: Origin | undefined,
  changes: readonly string[],
  folders: readonly string[],
): string[] {
  return [...(origin?.log ?? []), ...changes, ...folders.map((id) => `@${id}`)].slice(-MAX_LOG_ENTRIES);
}

/** @param offered what the folder has in place of the app's file */
function isStale(
  folder: AppRequest["folder"],
  origins: readonly Origin[],
  file: AppFile,
  offered: AppFile | undefined,
): boolean {
  const origin = origins.find(({ path }) => path === file.path);
  if (folder === undefined || origin === undefined) return false;
  if (origin.folders.includes(folder.id) || folder.downloaded.includes(versionOf(file))) return false;
  // An edit on the page reaches a folder only through a download.
  if (origin.folders.length === 0) return true;
  if (offered !== undefined && origin.outdated.includes(versionOf(offered))) return true;
  const known = [
    ...folder.downloaded,
    ...origins.flatMap(({ folders, outdated }) => [...folders, ...outdated]),
  ];
  // A fresh checkout, as in CI, may continue another folder's work in any other way.
  if (!known.includes(folder.id)) return false;
  const { log = [] } = origin;
  const sinceItsTurn = log.slice(log.lastIndexOf(`@${folder.id}`) + 1);
  return offered === undefined || revertsLines(sinceItsTurn, file, offered);
}

const fileAt = (files: readonly AppFile[], path: string): AppFile | undefined =>
  files.find((file) => file.path === path);

const newest = (marks: readonly string[], added: readonly string[]): string[] =>
  [...new Set([...marks, ...added])].slice(-MAX_ORIGIN_MARKS);

function staleFolder(name: string, lost: readonly AppFile[]): MeshError {
  return new MeshError(
    "FAILED_PRECONDITION",
    [
      `Your folder would revert changes to ${name} from the Apps page or another folder, in ${lost.map(({ path }) => path).join(", ")}.`,
      `To get the app's files: pictl apps files ${name} FOLDER`,
      "To keep one as it is, or replace it with yours: pictl apps up, with --keep-file PATH or --overwrite",
    ].join("\n"),
  );
}
