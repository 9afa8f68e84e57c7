import { existsSync } from "node:fs";
import { chmod, mkdir, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import {
  type CommandEnvironment,
  formatOf,
  plainText,
  printAs,
  readArguments,
  UsageError,
} from "@pi-controller/cli-kit";
import { errorMessage } from "@pi-controller/runtime";
import { type AppFile, appNameSchema, getAppFiles } from "../contract/index.ts";
import { appFile, modeOf } from "../files/content.ts";
import { DOWNLOADED_FILE, describeFolder, versionOf } from "../files/folder.ts";
import { checked } from "./arguments.ts";
import { filesFlags } from "./flags.ts";

/** `pictl apps files`. The contract's schema keeps every path inside the folder. */
export async function files(
  args: readonly string[],
  { terminal, withMesh }: CommandEnvironment,
): Promise<void> {
  const { values, words } = readArguments(args, filesFlags, 2);
  if (words[0] === undefined) throw new UsageError("Specify an app: pictl apps files NAME [FOLDER]");
  const name = checked("NAME", appNameSchema, words[0]);
  const folder = words[1] ?? name;
  const format = formatOf(values.output, filesFlags.output.choices);
  const project = await withMesh(values.context, (mesh) => mesh.call(getAppFiles, { name }));
  if (format !== undefined) return printAs(format, { data: project, text: "" }, terminal);
  const taken = project.files.map(({ path }) => join(folder, path)).find((path) => existsSync(path));
  if (taken !== undefined && values.overwrite !== true)
    throw new UsageError(`${plainText(taken)} already exists. Add --overwrite, or choose another folder`);
  for (const file of project.files) {
    await save(folder, file);
    terminal.print(`${plainText(join(folder, file.path))}\n`);
  }
  const marks = [(await describeFolder(folder)).id, ...project.files.map(versionOf)];
  await save(folder, appFile(DOWNLOADED_FILE, `${marks.join("\n")}\n`));
  const { composeFiles, secretFiles } = project;
  if (secretFiles.length > 0)
    terminal.note(`Not saved, because they contain secrets: ${plainText(secretFiles.join(", "))}\n`);
  const command = [...composeFiles.flatMap((path) => ["-f", join(folder, path)]), "--name", name];
  terminal.note(`To deploy your changes: pictl apps up ${plainText(command.map(quoted).join(" "))}\n`);
}

async function save(folder: string, file: AppFile): Promise<void> {
  const path = join(folder, file.path);
  try {
    // Compose files may hold passwords.
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await mkdir(dirname(path), { recursive: true });
    // A file that exists would keep its mode, and a link would be followed.
    await rm(path, { force: true });
    await writeFile(path, Buffer.from(file.content, "base64"), { mode: modeOf(file) });
    // The next deployment sends the mode, so the umask must not change it.
    await chmod(path, modeOf(file));
  } catch (error) {
    throw new UsageError(plainText(`Cannot write ${path}: ${errorMessage(error)}`), { cause: error });
  }
}

const quoted = (word: string): string =>
  /^[\w./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
