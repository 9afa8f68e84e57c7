import { execFileSync } from "node:child_process";
import { mkdir, mkdtemp, readdir, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { gzipSync, zstdCompressSync } from "node:zlib";
import { randomInteger, seededRandom } from "@pi-controller/runtime";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { spool } from "../spool.ts";
import { digestOf, dockerFiles, type Files, json, ociFiles, tarOf } from "../testing/archives.ts";
import { decompressed } from "./compression.ts";
import { repackImages } from "./repack.ts";

const APP = { names: ["app:1"] };
const OCI_NAME = { "io.containerd.image.name": "ghcr.io/acme/app:1" };
let directory: string;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "images-"));
});
afterAll(() => rm(directory, { recursive: true }));

async function repack(archive: Buffer | Files, name?: string, freeBytes = 1e9) {
  const bytes = Buffer.isBuffer(archive) ? archive : await tarOf(archive);
  // The first chunk is too short to detect the compression.
  const content = decompressed(Readable.from([bytes.subarray(0, 1), bytes.subarray(1)]));
  await using file = await spool(content, directory, { room: async () => ({ freeBytes, usedBytes: 0 }) });
  const images = (await repackImages(file, name)).map(async ({ archive, ...image }) => {
    const tar = await buffer(archive.read());
    expect(tar.length).toBe(archive.bytes);
    return { ...image, tar };
  });
  return await Promise.all(images);
}

const blobPath = (content: string): string => `blobs/${digestOf(content).replace(":", "/")}`;
const without = (files: Files, path: string): Files =>
  Object.fromEntries(Object.entries(files).filter(([other]) => other !== path));

describe("reading an image archive", () => {
  it("splits a Docker archive into its images, with normalized names", async () => {
    const images = await repack(
      dockerFiles({ names: ["app:1", "acme/app"] }, { names: ["db:2"], architecture: "amd64", layer: "db" }),
    );
    expect(images).toMatchObject([
      { names: ["docker.io/library/app:1", "docker.io/acme/app:latest"], architectures: ["arm64"] },
      { names: ["docker.io/library/db:2"], architectures: ["amd64"] },
    ]);
  });

  it("reads the 32 lowest TCP ports that an image exposes", async () => {
    const range = Array.from({ length: 100 }, (_, index) => 10_000 + index);
    const exposes = [...range.map((port) => `${port}/tcp`), "80", "80/tcp", "53/udp", "0/tcp", "70000", "x"];
    const [image] = await repack(dockerFiles({ ...APP, exposes }));
    expect(image?.exposedPorts).toEqual([80, ...range.slice(0, 31)]);
  });

  it("keeps supported architectures and drops attestations", async () => {
    const [image] = await repack(ociFiles(OCI_NAME, ["arm64", "s390x", "amd64", "unknown"]));
    expect(image).toMatchObject({ names: ["ghcr.io/acme/app:1"], architectures: ["amd64", "arm64"] });
    expect(image?.tar.includes("layer for s390x")).toBe(false);
  });

  it("skips a platform that the index lists but that was not saved", async () => {
    const files = without(ociFiles(OCI_NAME, ["arm64", "amd64"]), blobPath("layer for amd64"));
    expect(await repack(files)).toMatchObject([{ architectures: ["arm64"] }]);
  });

  it("skips an unsaved platform that shares a layer with a saved one", async () => {
    const files = without(ociFiles(OCI_NAME, ["arm64", "amd64"], ["empty"]), blobPath("layer for amd64"));
    expect(await repack(files)).toMatchObject([{ architectures: ["arm64"] }]);
  });

  it("does not read the layers of platforms that it drops", async () => {
    const files = { ...ociFiles(OCI_NAME, ["arm64", "s390x"]), [blobPath("layer for s390x")]: json(1) };
    expect(await repack(files)).toMatchObject([{ architectures: ["arm64"] }]);
  });

  it.each<[string, Files]>([
    ["a tagged image", { ...ociFiles(OCI_NAME, ["arm64"]), repositories: json({}) }],
    ["an untagged image", { "oci-layout": json({}), "index.json": json({ manifests: null }) }],
  ])("ignores the OCI layout that Docker's classic store adds to %s", async (_what, layout) => {
    const name = "docker.io/library/b:1";
    expect(await repack({ ...layout, ...dockerFiles({}) }, name)).toEqual(
      await repack(dockerFiles({}), name),
    );
  });

  it("produces the same archive regardless of compression and name", async () => {
    const tar = await tarOf(dockerFiles(APP));
    const [plain] = await repack(tar);
    for (const other of [gzipSync(tar), zstdCompressSync(tar), plain?.tar ?? tar]) {
      expect(await repack(other, "docker.io/library/b:1")).toEqual([
        { ...plain, names: ["docker.io/library/b:1"] },
      ]);
    }
  });

  it("writes a tar file that GNU tar can read", async () => {
    const [image] = await repack(dockerFiles(APP));
    const input = image?.tar ?? Buffer.of();
    expect(execFileSync("tar", ["-xOf", "-", blobPath("layer")], { input }).toString()).toBe("layer");
  });

  it.each(["gnu", "pax"])("reads long names and links in the %s format", async (format) => {
    const root = await mkdtemp(join(directory, "tree-"));
    const long = `${"d".repeat(120)}/layer.tar`;
    for (const [path, content] of Object.entries(dockerFiles(APP))) {
      const target = join(root, path === "0/layer.tar" ? long : path);
      await mkdir(dirname(target), { recursive: true });
      await writeFile(target, content);
    }
    await mkdir(join(root, "0"));
    await symlink(`../${long}`, join(root, "0/layer.tar"));
    const tar = execFileSync("tar", [`--format=${format}`, "-cf", "-", "-C", root, "."]);
    await rm(root, { recursive: true });
    expect(await repack(tar)).toEqual(await repack(dockerFiles(APP)));
  });

  it.each<[string, Buffer | Files, string]>([
    ["an empty file", Buffer.of(), "expected a tar file"],
    ["text", Buffer.from("FROM alpine\n".repeat(100)), "expected a tar file"],
    ["a container's file system", { "etc/hostname": json(1) }, "not `docker export`"],
    ["a manifest that is not JSON", { "manifest.json": Buffer.from("{") }, "manifest.json is not JSON"],
    ["a manifest without a config", { "manifest.json": json([{}]) }, "Config"],
    ["an archive without images", { "manifest.json": json([]) }, "no complete image"],
    ["a missing layer", without(dockerFiles(APP), "0/layer.tar"), "0/layer.tar is missing"],
    ["a changed Docker layer", { ...dockerFiles(APP), "0/layer.tar": json(1) }, "does not match its digest"],
    [
      "a changed OCI layer",
      { ...ociFiles(OCI_NAME, ["arm64"]), [blobPath("layer for arm64")]: Buffer.from("LAYER FOR ARM64") },
      "does not match its digest",
    ],
    ["a 32-bit image", dockerFiles({ ...APP, architecture: "arm" }), "is built for linux/arm, but"],
    ["an image without a name", dockerFiles({}), "--name"],
    ["a bare tag", ociFiles({ "org.opencontainers.image.ref.name": "latest" }, ["arm64"]), "--name"],
    ["two images without names", dockerFiles({}, { layer: "other" }), "save them one by one"],
    ["a malformed name", dockerFiles({ names: ["--App"] }), '"--App" is not a valid image name'],
  ])("rejects %s", async (_what, archive, message) => {
    const refusal = { code: "INVALID_ARGUMENT", message: expect.stringContaining(message) };
    await expect(repack(archive)).rejects.toMatchObject(refusal);
  });

  it("rejects a single name for several images", async () => {
    const files = dockerFiles(APP, { names: ["db:2"], layer: "db" });
    await expect(repack(files, "docker.io/library/b:1")).rejects.toThrow("it contains 2 images");
  });

  it("rejects an archive that is truncated anywhere before its end marker", async () => {
    const tar = await tarOf(dockerFiles(APP));
    for (let length = 512; length < tar.length - 512; length += 256)
      await expect(repack(tar.subarray(0, length))).rejects.toThrow("truncated");
    for (const packed of [gzipSync(tar), zstdCompressSync(tar)])
      await expect(repack(packed.subarray(0, -20))).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
  });

  const seed = 32;
  it(`fails only with a validation error when any byte is corrupted (seed ${seed})`, async () => {
    const random = seededRandom(seed);
    const tar = await tarOf(ociFiles(OCI_NAME, ["arm64"]));
    for (let round = 0; round < 60; round++) {
      const changed = round % 2 === 0 ? Buffer.from(tar) : gzipSync(tar);
      changed[randomInteger(random, changed.length)] = randomInteger(random, 256);
      await repack(changed).catch((error: unknown) =>
        expect(error).toMatchObject({ code: "INVALID_ARGUMENT" }),
      );
    }
  });

  it("stops before the disk is full, and leaves no file behind", async () => {
    const bomb = gzipSync(Buffer.alloc(1_000_000));
    await expect(repack(bomb, undefined, 100_000)).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
    expect(await readdir(directory)).toEqual([]);
  });

  it("propagates the error of an interrupted upload", async () => {
    async function* brokenOff(): AsyncGenerator<Uint8Array> {
      yield gzipSync(await tarOf(dockerFiles(APP))).subarray(0, 40);
      throw new Error("disconnected");
    }
    await expect(buffer(decompressed(brokenOff()))).rejects.toThrow("disconnected");
  });
});
