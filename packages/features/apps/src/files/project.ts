import { decodeTyped } from "@pi-controller/runtime/typed-text";
import { parseGoYaml } from "@pi-controller/runtime/yaml";
import { MeshError, slugOf, wrongFileKind } from "@pi-controller/schema";
import type { AppFile } from "../contract/index.ts";
import { type CollectedFiles, collectFiles, defaultComposeFiles, type FileSource } from "./collect.ts";
import { textOf } from "./content.ts";
import { resolvePath } from "./paths.ts";
import { interpolate, type Variables, variablesOf } from "./variables.ts";

/** A Compose project, ready for `apps.plan` and `apps.up`. */
export interface Project extends CollectedFiles {
  /** The name that Compose would give it, as a host name. Undefined if none can be made. */
  readonly name: string | undefined;
  readonly composeFiles: string[];
}

export interface ProjectOptions {
  /** The last resort for the project's name. */
  readonly folderName: string;
  /** By default, those that Compose would use in the folder. */
  readonly composeFiles?: readonly string[] | undefined;
}

/** @throws MeshError INVALID_ARGUMENT if there is no Compose file, a file is meant for another command, or a limit is exceeded */
export async function readProject(source: FileSource, options: ProjectOptions): Promise<Project> {
  const composeFiles = [...(options.composeFiles ?? (await findComposeFiles(source, options.folderName)))];
  const { files, remarks, skippedFolders } = await collectFiles(source, composeFiles);
  if (composeFiles.every((path) => textAt(files, path).trim() === ""))
    throw new MeshError("INVALID_ARGUMENT", `The Compose file ${composeFiles[0]} is empty.`);
  const variables = variablesOf(textAt(files, ".env"));
  const names = composeFiles.map((path) => declaredName(path, textAt(files, path), variables));
  const name = variables.get("COMPOSE_PROJECT_NAME") || names.findLast(Boolean) || options.folderName;
  return { name: slugOf(name) || undefined, composeFiles, files, remarks, skippedFolders };
}

async function findComposeFiles(source: FileSource, folderName: string): Promise<string[]> {
  const folder = await source.inspect("");
  const hasEnv = (await source.inspect(".env"))?.kind === "file";
  const variables = variablesOf(hasEnv ? decodeTyped(await source.read(".env")) : "");
  const listed = variables.get("COMPOSE_FILE");
  if (listed)
    return listed
      .split(variables.get("COMPOSE_PATH_SEPARATOR") || /[:;]/)
      .map((path) => resolvePath("", path));
  const found = defaultComposeFiles(folder?.kind === "folder" ? folder.names : []);
  if (found.length > 0) return found;
  throw new MeshError(
    "INVALID_ARGUMENT",
    `The folder ${folderName} has no compose.yaml or docker-compose.yml. Specify the Compose file.`,
  );
}

function textAt(files: readonly AppFile[], path: string): string {
  const file = files.find((each) => each.path === path);
  return file === undefined ? "" : textOf(file);
}

/** @returns the file's top-level `name`, or the empty string. @throws MeshError if it is another kind of file */
function declaredName(path: string, text: string, variables: Variables): string {
  const entries = parseGoYaml(text).roots.flatMap((root) => (root.kind === "map" ? root.entries : []));
  const topKeys = entries.map(({ key }) => key);
  const otherKind = topKeys.includes("services") ? undefined : wrongFileKind(topKeys, "compose");
  if (otherKind !== undefined) throw new MeshError("INVALID_ARGUMENT", `${path} ${otherKind}`);
  const name = entries.findLast(({ key }) => key === "name")?.value;
  return name?.kind === "scalar" && name.value !== null ? interpolate(name.text, variables).text : "";
}
