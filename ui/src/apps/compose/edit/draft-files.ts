// The files of an app that is being edited. A mounted file that is not touched keeps its exact bytes.
import { type AppFile, MAX_APP_BYTES, MAX_APP_FILE_BYTES, MAX_APP_FILES } from "@pi-controller/apps/contract";
import {
  appFile,
  defaultComposeFiles,
  findReferences,
  inUtf8,
  isParsedByCompose,
  isWithin,
  looksLikeFile,
  textOf,
} from "@pi-controller/apps/files";

export const ENV_FILE = ".env";
const COMPOSE_FILE = "compose.yaml";

export interface DraftFiles {
  readonly composeFiles: readonly string[];
  readonly files: readonly AppFile[];
  /** Files with secrets, which the node has and the browser never sees. One in `files` replaces it. */
  readonly secretFiles: readonly string[];
}

export const noFiles: DraftFiles = { composeFiles: [COMPOSE_FILE], files: [], secretFiles: [] };

export function mainFileOf({ composeFiles }: DraftFiles): string {
  return composeFiles[0] ?? COMPOSE_FILE;
}

export function textAt({ files }: DraftFiles, path: string): string {
  const file = files.find((each) => each.path === path);
  return file === undefined ? "" : textOf(file);
}

export function sizeOf({ content }: AppFile): number {
  return atob(content).length;
}

/** Whether a text field can hold the file without damaging it. */
export function isText(file: AppFile): boolean {
  return !atob(file.content).includes("\0") && !textOf(file).includes("\uFFFD");
}

/** The secret files that are taken over from the current revision. */
export function keptFilesOf({ files, secretFiles }: DraftFiles): string[] {
  return secretFiles.filter((path) => !files.some((file) => file.path === path));
}

/** Adds or replaces a file. A new `compose.override.yaml` is merged, as Compose would. */
export function withFile(draft: DraftFiles, file: AppFile): DraftFiles {
  const others = draft.files.filter(({ path }) => path !== file.path);
  const isNew = others.length === draft.files.length && !draft.composeFiles.includes(file.path);
  const isOverride = defaultComposeFiles([COMPOSE_FILE, file.path])[1] !== undefined;
  const composeFiles = isNew && isOverride ? [...draft.composeFiles, file.path] : draft.composeFiles;
  return { ...draft, composeFiles, files: withParsedFilesInUtf8(composeFiles, [...others, file]) };
}

/** Goes through all files, because one may be chosen before the Compose file that refers to it. */
function withParsedFilesInUtf8(composeFiles: readonly string[], files: readonly AppFile[]): AppFile[] {
  const references = findReferences(composeFiles, files);
  return files.map((file) => (isParsedByCompose(file.path, references) ? inUtf8(file) : file));
}

export function withoutFile(draft: DraftFiles, path: string): DraftFiles {
  return {
    composeFiles: draft.composeFiles.filter((each, index) => index === 0 || each !== path),
    files: draft.files.filter((file) => file.path !== path),
    secretFiles: draft.secretFiles.filter((each) => each !== path),
  };
}

/** Sets a file from its field. An empty field means no file, or the secret file that the node has. */
export function withText(draft: DraftFiles, path: string, text: string): DraftFiles {
  if (text !== "") return withFile(draft, appFile(path, text));
  return { ...draft, files: draft.files.filter((file) => file.path !== path) };
}

/** The files that the Compose files refer to and the draft lacks. Mounted folders may start empty, so they do not count. */
export function missingFilesOf({ composeFiles, files, secretFiles }: DraftFiles): string[] {
  const present = [...files.map(({ path }) => path), ...secretFiles];
  const missing = findReferences(composeFiles, files).filter(
    ({ path, place, service, unset, use, written }) => {
      const isOptional = use === "variables" && service === undefined && written === ENV_FILE;
      const isFolder = use === "mount" && !looksLikeFile(path);
      if (place !== "app" || unset.length > 0 || isOptional || isFolder || path === composeFiles[0])
        return false;
      return !present.some((each) => isWithin(each, path));
    },
  );
  return [...new Set(missing.map(({ path }) => path))];
}

/** Where a chosen file belongs. Browsers tell only its name, so the folder comes from the file that it supplies or replaces. */
export function pathForName(draft: DraftFiles, name: string): string {
  if (defaultComposeFiles([name]).length > 0 && textAt(draft, mainFileOf(draft)) === "")
    return mainFileOf(draft);
  const known = [...missingFilesOf(draft), ...draft.files.map(({ path }) => path), ...draft.secretFiles];
  const matches = known.filter((path) => path.split("/").at(-1) === name);
  return matches.length === 1 ? (matches[0] ?? name) : name;
}

/** @returns why a file of this size cannot be sent, if so */
export function sizeProblem(path: string, bytes: number): string | undefined {
  if (bytes <= MAX_APP_FILE_BYTES) return undefined;
  return `${path} is larger than ${MAX_APP_FILE_BYTES / 1_024} KiB. Copy large files to the node, and mount them by their absolute path.`;
}

/** @returns why the files cannot be sent, if so */
export function limitProblem({ files }: DraftFiles): string | undefined {
  const [tooLarge] = files.flatMap((file) => sizeProblem(file.path, sizeOf(file)) ?? []);
  if (tooLarge !== undefined) return tooLarge;
  if (files.length <= MAX_APP_FILES && files.reduce((sum, file) => sum + sizeOf(file), 0) <= MAX_APP_BYTES)
    return undefined;
  return `An app can have at most ${MAX_APP_FILES} files, with ${MAX_APP_BYTES / 1_024} KiB in total.`;
}
