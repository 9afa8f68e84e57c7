// The format of container images (OCI image layout 1.0), in one tar archive.
import { createHash } from "node:crypto";
import {
  copyFileSync,
  createReadStream,
  createWriteStream,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { Transform } from "node:stream";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";
import type { Architecture } from "../package/architecture.ts";
import { runProgram } from "../programs.ts";

const BLOBS = "blobs/sha256";
/** Makes the image reproducible, whoever builds it and whenever. */
const SAME_ALWAYS = [
  "--sort=name",
  "--mtime=@0",
  "--owner=0",
  "--group=0",
  "--numeric-owner",
  "--format=gnu",
];

export interface Layer {
  /** Packed by gzip. */
  readonly path: string;
  /** SHA-256 of the archive before it was packed. */
  readonly diffId: string;
  readonly digest: string;
}

/** Packs a directory as a layer. @param into a directory for the file */
export async function packLayer(from: string, into: string): Promise<Layer> {
  const archive = join(into, `${basename(from)}.tar`);
  await tar(from, archive);
  const path = `${archive}.gz`;
  const [diff, packed] = [createHash("sha256"), createHash("sha256")];
  await pipeline(
    createReadStream(archive),
    hashing(diff),
    createGzip(),
    hashing(packed),
    createWriteStream(path),
  );
  rmSync(archive);
  return { path, diffId: `sha256:${diff.digest("hex")}`, digest: packed.digest("hex") };
}

export interface ArchiveOptions {
  /** Without a slash, a name in Docker Hub's library; otherwise a full one, such as `quay.io/coreos/etcd`. */
  readonly name: string;
  readonly version: string;
  readonly architecture: Architecture;
  /** The lowest first. */
  readonly layers: readonly Layer[];
  /** In the format of the image specification: Entrypoint, Env and so on. */
  readonly config: object;
}

/** Writes an archive that every engine can load. It includes the one extra file that older Docker versions need. */
export async function writeArchive(to: string, options: ArchiveOptions): Promise<void> {
  const { architecture, config, layers, name, version } = options;
  const target = resolve(to);
  mkdirSync(dirname(target), { recursive: true });
  const directory = mkdtempSync(join(dirname(target), ".container-"));
  try {
    mkdirSync(join(directory, BLOBS), { recursive: true });
    const blob = (mediaType: string, content: object) => {
      const text = JSON.stringify(content);
      const digest = createHash("sha256").update(text).digest("hex");
      writeFileSync(join(directory, BLOBS, digest), text);
      return { mediaType, digest: `sha256:${digest}`, size: Buffer.byteLength(text) };
    };
    const packed = layers.map(({ path, digest }) => {
      const mediaType = "application/vnd.oci.image.layer.v1.tar+gzip";
      const descriptor = { mediaType, digest: `sha256:${digest}`, size: statSync(path).size };
      // The layer may be on another file system.
      copyFileSync(path, join(directory, BLOBS, digest));
      return descriptor;
    });
    const platform = { architecture, os: "linux" };
    const rootfs = { type: "layers", diff_ids: layers.map(({ diffId }) => diffId) };
    const configuration = blob("application/vnd.oci.image.config.v1+json", { ...platform, config, rootfs });
    const mediaType = "application/vnd.oci.image.manifest.v1+json";
    const manifest = blob(mediaType, { schemaVersion: 2, mediaType, config: configuration, layers: packed });
    const annotations = {
      "io.containerd.image.name": `${name.includes("/") ? "" : "docker.io/library/"}${name}:${version}`,
      "org.opencontainers.image.ref.name": version,
    };
    const pathOf = ({ digest }: { readonly digest: string }) => `${BLOBS}/${digest.replace("sha256:", "")}`;
    const files = {
      "oci-layout": { imageLayoutVersion: "1.0.0" },
      "index.json": { schemaVersion: 2, manifests: [{ ...manifest, platform, annotations }] },
      "manifest.json": [
        { Config: pathOf(configuration), RepoTags: [`${name}:${version}`], Layers: packed.map(pathOf) },
      ],
    };
    for (const [file, content] of Object.entries(files)) {
      writeFileSync(join(directory, file), JSON.stringify(content));
    }
    const unfinished = join(directory, "..", `${basename(directory)}.tar`);
    await tar(directory, unfinished);
    renameSync(unfinished, target);
  } finally {
    rmSync(directory, { recursive: true, force: true });
    rmSync(`${directory}.tar`, { force: true });
  }
}

async function tar(from: string, to: string): Promise<void> {
  // Listed by name, since not every engine finds `./index.json`.
  const members = readdirSync(from).sort();
  const command = ["tar", ...SAME_ALWAYS, "--directory", from, "--create", "--file", to, "--", ...members];
  const { code, stderr } = await runProgram(command, { directory: from, debianPackage: "tar" });
  if (code !== 0) throw new Error(`${to} cannot be written: ${stderr.trim()}`);
}

function hashing(hash: ReturnType<typeof createHash>): Transform {
  return new Transform({
    transform(chunk: Buffer, _encoding, done) {
      hash.update(chunk);
      done(null, chunk);
    },
  });
}
