import { execFile } from "node:child_process";
import { copyFile, mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { promisify } from "node:util";
import { type Layer, packLayer, writeArchive } from "../../scripts/container/oci-archive.ts";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { testImageArchive } from "./kubernetes-tools.ts";

const run = promisify(execFile);

/** Parts of the C library, which must all come from the test image. */
const GLIBC = /^lib(c|m|dl|rt|pthread|resolv|util)\.so/;

export interface ProgramImage {
  /** With a tag, such as `greeter:1` or `quay.io/coreos/etcd:v3.6.5`. */
  readonly reference: string;
  /** Programs of this computer, by their names on the image's PATH. */
  readonly programs?: Readonly<Record<string, string>>;
  /** Texts, by their paths in the image. */
  readonly files?: Readonly<Record<string, string>>;
  readonly command: readonly string[];
}

/**
 * Writes an image archive that adds programs and files to the test image. No registry can be reached, so this is how tests get
 * the real Valkey, etcd or Node into a pod.
 *
 * @param archive the path to write
 */
export function writeProgramImage(archive: string, image: ProgramImage): Promise<void> {
  return writeImage(archive, image, async (scratch) => [await extractTestLayer(scratch)]);
}

/** Writes an image archive that is quick to copy: it cannot run, and holds only one file with `text`. */
export function writeTinyImage(archive: string, reference: string, text: string): Promise<void> {
  return writeImage(archive, { reference, files: { text }, command: [] }, async () => []);
}

async function writeImage(
  archive: string,
  image: ProgramImage,
  baseLayers: (scratch: string) => Promise<readonly Layer[]>,
): Promise<void> {
  const scratch = await mkdtemp(`${archive}-`);
  const root = join(scratch, "root");
  await mkdir(root);
  for (const [name, program] of Object.entries(image.programs ?? {})) await addProgram(root, name, program);
  for (const [path, text] of Object.entries(image.files ?? {}))
    await writeFile(await place(root, path), text);
  const tagAt = image.reference.lastIndexOf(":");
  await writeArchive(archive, {
    name: image.reference.slice(0, tagAt),
    version: image.reference.slice(tagAt + 1),
    architecture: ownArchitecture(),
    layers: [...(await baseLayers(scratch)), await packLayer(root, scratch)],
    config: { Env: ["PATH=/usr/local/bin:/usr/bin", "LD_LIBRARY_PATH=/usr/local/lib"], Cmd: image.command },
  });
  await rm(scratch, { recursive: true });
}

async function addProgram(root: string, name: string, program: string): Promise<void> {
  await copyFile(program, await place(root, `usr/local/bin/${name}`));
  // ldd fails for a static program.
  const { stdout } = await run("ldd", [program]).catch(() => ({ stdout: "" }));
  for (const library of stdout.match(/(?<==> )\/\S+/g) ?? []) {
    const file = basename(library);
    if (!GLIBC.test(file)) await copyFile(library, await place(root, `usr/local/lib/${file}`));
  }
}

/** Creates the directories above a file of the image. @returns its path on this computer */
async function place(root: string, path: string): Promise<string> {
  const file = join(root, path);
  await mkdir(dirname(file), { recursive: true });
  return file;
}

async function extractTestLayer(into: string): Promise<Layer> {
  await run("tar", ["--extract", "--file", testImageArchive], { cwd: into });
  const read = async <T>(file: string) => JSON.parse(await readFile(join(into, file), "utf8")) as T;
  const [manifest] = await read<[{ Config: string; Layers: [string] }]>("manifest.json");
  const { rootfs } = await read<{ rootfs: { diff_ids: [string] } }>(manifest.Config);
  const [path] = manifest.Layers;
  return { path: join(into, path), digest: basename(path), diffId: rootfs.diff_ids[0] };
}
