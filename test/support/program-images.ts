import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { copyFile, mkdir, mkdtemp, readFile, rename, rm, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { promisify } from "node:util";
import { type Layer, packLayer, writeArchive } from "../../scripts/container/oci-archive.ts";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { buildCache } from "./build-cache.ts";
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
  return writeImage(archive, image, async (scratch) => [
    await extractTestLayer(scratch),
    ...(await Promise.all(
      Object.entries(image.programs ?? {}).map(([name, path]) => programLayer(name, path)),
    )),
  ]);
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
  const files = Object.entries(image.files ?? {});
  for (const [path, text] of files) await writeFile(await place(root, path), text);
  const tagAt = image.reference.lastIndexOf(":");
  await writeArchive(archive, {
    name: image.reference.slice(0, tagAt),
    version: image.reference.slice(tagAt + 1),
    architecture: ownArchitecture(),
    layers: [...(await baseLayers(scratch)), ...(files.length > 0 ? [await packLayer(root, scratch)] : [])],
    config: { Env: ["PATH=/usr/local/bin:/usr/bin", "LD_LIBRARY_PATH=/usr/local/lib"], Cmd: image.command },
  });
  await rm(scratch, { recursive: true });
}

/** A layer with one program and its libraries. It is packed once, and images that share it load faster. */
async function programLayer(name: string, program: string): Promise<Layer> {
  const directory = buildCache("program-layer", name, [program, import.meta.filename]);
  if (!existsSync(directory)) {
    await mkdir(dirname(directory), { recursive: true });
    const scratch = await mkdtemp(`${directory}-`);
    const root = join(scratch, "root");
    await addProgram(root, name, program);
    const layer = await packLayer(root, scratch);
    await writeFile(join(scratch, "layer.json"), JSON.stringify({ ...layer, path: basename(layer.path) }));
    await rm(root, { recursive: true });
    // This fails if another test has built it meanwhile.
    await rename(scratch, directory).catch(() => rm(scratch, { recursive: true }));
  }
  const layer = JSON.parse(await readFile(join(directory, "layer.json"), "utf8")) as Layer;
  return { ...layer, path: join(directory, layer.path) };
}

async function addProgram(root: string, name: string, program: string): Promise<void> {
  // Tests upload and unpack each image several times, and symbols are a large part of it.
  await run("strip", ["-o", await place(root, `usr/local/bin/${name}`), program]);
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
