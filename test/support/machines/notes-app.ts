// The Compose app in ../notes-app, and its images.
import { existsSync, globSync, mkdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { buildCache } from "../build-cache.ts";
import { findProgram } from "../find-program.ts";
import { type ProgramImage, writeProgramImage } from "../program-images.ts";
import type { Machine } from "./machine.ts";

const SOURCES = fileURLToPath(new URL("../notes-app", import.meta.url));

/** The paths of image archives on this computer. */
export interface NotesImages {
  /** `node-runtime:24` */
  readonly node: string;
  /** `valkey:9` */
  readonly valkey: string;
  /** Other images with the same tags. Only these have the file /patched. */
  readonly newerNode: string;
  readonly newerValkey: string;
}

/** Builds the images from this computer's programs, once. Needs `capabilities.objectStores`. */
export async function notesImages(): Promise<NotesImages> {
  const [server = "", client = ""] = ["valkey-server", "valkey-cli"].map((name) => findProgram(name));
  const valkey = {
    reference: "valkey:9",
    programs: { "valkey-server": server, "valkey-cli": client },
    command: ["valkey-server"],
  };
  const ws = dirname(fileURLToPath(import.meta.resolve("ws/package.json")));
  const wsFiles = globSync("**/*.{js,mjs,json}", { cwd: ws }).sort();
  const node = {
    reference: "node-runtime:24",
    programs: { node: process.execPath, "valkey-cli": client },
    files: Object.fromEntries(
      wsFiles.map((file) => [`node_modules/ws/${file}`, readFileSync(join(ws, file), "utf8")]),
    ),
    command: ["node"],
  };
  return {
    node: await cachedImage(node),
    newerNode: await cachedImage({ ...node, files: { ...node.files, patched: "" } }),
    valkey: await cachedImage(valkey),
    newerValkey: await cachedImage({ ...valkey, files: { patched: "" } }),
  };
}

async function cachedImage(image: ProgramImage): Promise<string> {
  const { programs = {}, ...rest } = image;
  const directory = buildCache("image", JSON.stringify(rest), Object.values(programs));
  const archive = join(directory, "image.tar");
  mkdirSync(directory, { recursive: true });
  if (!existsSync(archive)) await writeProgramImage(archive, image);
  return archive;
}

/** Writes the app's files to a folder of a machine, replacing those that are there. */
export async function writeNotesApp(
  machine: Machine,
  folder: string,
  { password, title = "Notes" }: { readonly password: string; readonly title?: string },
): Promise<void> {
  await machine.copy(SOURCES, folder);
  await machine.run(["tee", `${folder}/.env`], `DB_PASSWORD=${password}\nTITLE=${title}\n`);
}
