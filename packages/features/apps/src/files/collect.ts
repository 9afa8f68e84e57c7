import { MeshError } from "@pi-controller/schema";
import {
  type AppFile,
  appPathSchema,
  MAX_APP_BYTES,
  MAX_APP_FILE_BYTES,
  MAX_APP_FILES,
} from "../contract/index.ts";
import { IN_USE_FILE, largeFilesIn } from "./adopted-folder.ts";
import { appFile, inUtf8 } from "./content.ts";
import { looksLikeFile, resolvePath } from "./paths.ts";
import { findReferences, isParsedByCompose } from "./references.ts";

export type SourceEntry =
  | ({ readonly kind: "file"; readonly bytes: number } & Pick<AppFile, "isExecutable" | "mode">)
  | { readonly kind: "folder"; readonly names: readonly string[]; readonly hasOwnMode?: boolean }
  | { readonly kind: "foreign link" };

/** The folder of a Compose file on the user's computer. Paths are relative to it, and it is the empty string. */
export interface FileSource {
  /**
   * @param mounts all mounted folders, for a path below one of them. A link there is foreign unless it leads into one
   * @returns undefined if there is neither a regular file nor a folder
   * @throws MeshError if it cannot be read
   */
  inspect(path: string, mounts?: readonly string[]): Promise<SourceEntry | undefined>;
  /** @throws MeshError if it cannot be read */
  read(path: string): Promise<Uint8Array>;
}

export interface CollectedFiles {
  readonly files: AppFile[];
  /** What was left out, for the user. */
  readonly remarks: string[];
  /** The mounted folders whose contents were left out, as `./data`. */
  readonly skippedFolders: string[];
}

/** In Compose's order of preference. */
const COMPOSE_NAMES = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
const OVERRIDE_NAMES = ["compose", "docker-compose"].flatMap((stem) => [
  `${stem}.override.yml`,
  `${stem}.override.yaml`,
]);
const TOTAL_LIMIT = `an app's files are limited to ${MAX_APP_FILES} files and ${MAX_APP_BYTES / 1_024} KiB`;
/** The warnings about parts of a mounted folder that are not uploaded. Each is followed by their paths. */
const LOSSES = {
  empty: "Empty folders are not sent. Put a file into",
  link: "Links that are broken or lead out of the mounted folders are not sent. Put the file itself at",
  mode: "Folders' permissions are not sent. On the node, they are 0755 for",
};

interface Loss {
  readonly loss: keyof typeof LOSSES;
  readonly path: string;
}

/** The files that Compose would use in a folder with these names: the main file and its override. Empty if there is none. */
export function defaultComposeFiles(names: readonly string[]): string[] {
  const [main, override] = [COMPOSE_NAMES, OVERRIDE_NAMES].map((known) =>
    known.find((name) => names.includes(name)),
  );
  return main === undefined ? [] : override === undefined ? [main] : [main, override];
}

/**
 * Reads the Compose files and the files that they mention. A mentioned file that does not exist is left for the plan to judge.
 * A mounted folder is sent whole or not at all, because half of a database is worse than none.
 *
 * @throws MeshError INVALID_ARGUMENT if a Compose file is missing, or a file that is named exceeds a limit
 */
export async function collectFiles(
  source: FileSource,
  composeFiles: readonly string[],
): Promise<CollectedFiles> {
  const selection = new Selection(source);
  const folders: string[] = [];
  const marker = await source.inspect(IN_USE_FILE);
  if (marker?.kind === "file") await selection.addFile(IN_USE_FILE, marker);
  const seen = new Set(largeFilesIn(selection.files));
  for (const path of composeFiles) {
    if ((await source.inspect(path))?.kind !== "file")
      throw new MeshError("INVALID_ARGUMENT", `The Compose file ${path} does not exist.`);
  }
  // A `.env` or Compose file can reveal more paths, or change them, so mounts wait until all of those are read.
  for (;;) {
    const unseen = findReferences(composeFiles, selection.files).filter(
      ({ place, path, unset }) => place === "app" && unset.length === 0 && !seen.has(path),
    );
    const decisive = unseen.filter(({ use }) => use === "compose" || use === "variables");
    if (unseen.length === 0) break;
    for (const { path, use } of decisive.length > 0 ? decisive : unseen) {
      if (seen.has(path)) continue;
      seen.add(path);
      const entry = await source.inspect(path);
      if (entry?.kind === "file") await selection.addFile(path, entry, isParsedByCompose(path, unseen));
      else if (entry?.kind !== "folder" || decisive.length > 0) continue;
      else if (entry.names.length > 0) folders.push(path);
      // Only files are sent, and the node takes such a path for a missing file.
      else if (use !== "mount" || looksLikeFile(path)) selection.files.push(appFile(`${path}/.keep`, ""));
    }
  }
  const remarks: string[] = [];
  // A copy of live data would overwrite the app's newer writes.
  const isInUse = folders.length > 0 && marker !== undefined;
  if (isInUse)
    remarks.push(
      `The mounted folders are not sent, because ${IN_USE_FILE} marks them as an app's live data.`,
    );
  const skipped = isInUse ? [...folders] : [];
  for (const folder of isInUse ? [] : folders) {
    const problem = await selection.addFolder(folder, folders);
    if (problem === undefined) continue;
    skipped.push(folder);
    remarks.push(
      `The contents of ./${folder} are not sent to the node, so a new app starts without them: ${problem.replace(/\.$/, "")}.`,
    );
  }
  for (const [loss, text] of Object.entries(LOSSES)) {
    const lost = selection.losses.filter(
      (each) => each.loss === loss && !(loss === "empty" && seen.has(each.path)),
    );
    if (lost.length > 0) remarks.push(`${text}: ${lost.map(({ path }) => `./${path}`).join(", ")}`);
  }
  return {
    files: selection.files.toSorted((one, other) => (one.path < other.path ? -1 : 1)),
    remarks,
    skippedFolders: skipped.map((folder) => `./${folder}`),
  };
}

/** The files to send, kept within the limits. */
class Selection {
  readonly files: AppFile[] = [];
  readonly losses: Loss[] = [];
  readonly #source: FileSource;
  #bytes = 0;

  constructor(source: FileSource) {
    this.#source = source;
  }

  /** @throws MeshError if it does not fit */
  async addFile(
    path: string,
    { bytes, isExecutable, mode }: SourceEntry & { kind: "file" },
    isText = false,
  ): Promise<void> {
    if (this.files.some((file) => file.path === path)) return;
    const problem = this.#problemOf(path, bytes);
    if (problem !== undefined) throw new MeshError("INVALID_ARGUMENT", problem);
    const file = { ...appFile(path, await this.#source.read(path), isExecutable), ...(mode && { mode }) };
    this.files.push(isText ? inUtf8(file) : file);
    this.#bytes += bytes;
  }

  /** @returns why nothing was added; undefined on success */
  async addFolder(folder: string, mounts: readonly string[]): Promise<string | undefined> {
    const before = { count: this.files.length, bytes: this.#bytes };
    try {
      const paths = [folder];
      const losses: Loss[] = [];
      for (const path of paths) {
        // This also ends a loop of links.
        if (paths.length > 16 * MAX_APP_FILES) throw new MeshError("INVALID_ARGUMENT", TOTAL_LIMIT);
        const entry = await this.#source.inspect(path, path === folder ? undefined : mounts);
        if (entry?.kind === "file") await this.addFile(path, entry);
        if (entry?.kind === "foreign link") losses.push({ loss: "link", path });
        if (entry?.kind !== "folder") continue;
        if (entry.names.length === 0) losses.push({ loss: "empty", path });
        else if (entry.hasOwnMode) losses.push({ loss: "mode", path });
        for (const name of entry.names) if (name !== ".git") paths.push(resolvePath(path, name));
      }
      this.losses.push(...losses);
      return undefined;
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      this.files.length = before.count;
      this.#bytes = before.bytes;
      return error.message;
    }
  }

  #problemOf(path: string, bytes: number): string | undefined {
    const advice =
      "To keep this data, start the project on the node with Docker Compose, and take it over with: pictl apps adopt PROJECT NODE";
    if (!appPathSchema.safeParse(path).success)
      return `${JSON.stringify(path)} is not allowed as a file name.`;
    if (bytes > MAX_APP_FILE_BYTES)
      return `${path} is larger than ${MAX_APP_FILE_BYTES / 1_024} KiB. ${advice}`;
    if (this.files.length >= MAX_APP_FILES || this.#bytes + bytes > MAX_APP_BYTES)
      return `${path} does not fit, because ${TOTAL_LIMIT}. ${advice}`;
    return undefined;
  }
}
