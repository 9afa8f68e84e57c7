import { appendFile, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { ReleaseList } from "../contract/k3s-release.ts";
import {
  ARM64,
  hashOf,
  images,
  programFor,
  ReleaseMesh,
  type ReleaseNode,
  VERSION,
  X64,
} from "../testing/releases.fixture.ts";
import { dropOldFiles } from "./release-catalogue.ts";

const signal = () => new AbortController().signal;

describe("K3s releases", () => {
  let mesh: ReleaseMesh;
  beforeEach(() => {
    mesh = new ReleaseMesh();
  });
  afterEach(() => mesh.close());

  const context = (userName?: string) => mesh.author(userName);

  async function call(
    node: ReleaseNode,
    name: string,
    input: object = {},
    userName?: string,
  ): Promise<unknown> {
    const found = node.releases.procedures?.find(
      ({ definition }) => definition.name === `k3s-releases.${name}`,
    );
    if (found === undefined) throw new Error(`There is no procedure ${name}`);
    return found.run(found.definition.input.parse(input), context(userName));
  }
  const list = async (node: ReleaseNode) => (await call(node, "list")) as ReleaseList;
  const ended = async (node: ReleaseNode) =>
    expect
      .poll(async () => (await list(node)).transfers.some(({ state }) => /running|waiting/.test(state)))
      .toBe(false);

  function upload(
    node: ReleaseNode,
    fileName: string,
    content: Uint8Array,
    sha256?: string,
  ): Promise<unknown> {
    const [taking] = node.releases.uploads ?? [];
    async function* body() {
      for (let at = 0; at < content.byteLength; at += 50_000) yield content.subarray(at, at + 50_000);
    }
    const input = { version: VERSION, fileName, sha256 };
    return (taking as NonNullable<typeof taking>).run(
      input,
      { bytes: content.byteLength, content: body() },
      context(),
    );
  }

  it("are downloaded by one node and fetched from it by another", async () => {
    const [a, b] = (await mesh.start(2)) as [ReleaseNode, ReleaseNode];
    expect((await list(a)).available).toEqual([VERSION, "v1.38.0+k3s1"]);
    mesh.website.breakAfterBytes = 1_000_000;
    await call(a, "download", { version: VERSION });
    await ended(a);
    expect((await list(a)).transfers.map(({ state, reason }) => ({ state, reason }))).toEqual([
      { state: "done", reason: null },
      { state: "done", reason: null },
    ]);
    await expect
      .poll(async () => (await list(b)).items.flatMap(({ holders }) => holders))
      .toEqual([a.id, a.id]);
    expect((await list(b)).items).toMatchObject([
      { fileName: "k3s-airgap-images-arm64.tar.zst", holders: [a.id], confirmed: true, source: "download" },
      { fileName: "k3s-arm64", holders: [a.id], confirmed: true, addedBy: "ada" },
    ]);
    mesh.website.asked.length = 0;
    const files = await b.releases.provide.provide(VERSION, "arm64", { signal: signal() });
    expect(hashOf(await readFile(files.program.path))).toBe(hashOf(programFor(ARM64)));
    expect(hashOf(await readFile(files.images?.path ?? ""))).toBe(hashOf(images));
    expect(mesh.website.asked).toEqual([]);
    expect(b.releases.provide.has(VERSION, "arm64")).toBe(true);
  });

  it("cannot be chosen while their images are still arriving", async () => {
    const [a] = (await mesh.start(1)) as [ReleaseNode];
    await upload(a, "k3s-arm64", programFor(ARM64));
    const [begun, resumed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    async function* content() {
      begun.resolve();
      await resumed.promise;
      yield images;
    }
    const input = { version: VERSION, fileName: "k3s-airgap-images-arm64.tar.zst" };
    const uploading = a.releases.uploads?.[0]?.run(
      input,
      { bytes: images.byteLength, content: content() },
      context(),
    );
    await begun.promise;
    await expect(a.releases.provide.newest(["arm64"])).rejects.toThrow("still being transferred");
    resumed.resolve();
    await uploading;
    expect(await a.releases.provide.newest(["arm64"])).toBe(VERSION);
  });

  it("are downloaded only once when several nodes need the same one", async () => {
    const nodes = await mesh.start(4);
    const provided = await Promise.all(
      nodes.map(({ releases }) => releases.provide.provide(VERSION, "arm64", { signal: signal() })),
    );
    expect(new Set(provided.map(({ program }) => program.sha256))).toEqual(
      new Set([hashOf(programFor(ARM64))]),
    );
    const downloads = mesh.website.asked.filter((path) => !path.endsWith(".txt"));
    expect(downloads.sort()).toEqual([
      `/download/${VERSION}/k3s-airgap-images-arm64.tar.zst`,
      `/download/${VERSION}/k3s-arm64`,
    ]);
  });

  it("fail on every node if the download site lists a checksum but lacks the file", async () => {
    const nodes = await mesh.start(2);
    mesh.website.files.delete(`/download/${VERSION}/k3s-arm64`);
    const refused = nodes.map(({ releases }) =>
      expect(
        releases.provide.provide(VERSION, "arm64", { signal: new AbortController().signal }),
      ).rejects.toThrow("k3s-arm64"),
    );
    await Promise.all(refused);
  });

  it("reject with CANCELLED when the caller aborts a download", async () => {
    const [a] = (await mesh.start(1)) as [ReleaseNode];
    mesh.website.isStalled = true;
    const stop = new AbortController();
    const provided = a.releases.provide.provide(VERSION, "arm64", { signal: stop.signal });
    await expect.poll(() => mesh.website.asked).toContain(`/download/${VERSION}/k3s-arm64`);
    stop.abort();
    await expect(provided).rejects.toMatchObject({ code: "CANCELLED" });
  });

  it("are evicted when they exceed the disk budget, unless a user added them", async () => {
    const [a] = (await mesh.start(1)) as [ReleaseNode];
    await a.releases.provide.provide(VERSION, "arm64", { signal: signal() });
    await upload(a, "k3s", programFor(X64));
    const { items } = await list(a);
    const parts = { catalogue: { all: () => items }, files: a.store };
    await dropOldFiles(parts);
    expect(a.store.list()).toHaveLength(3);
    await dropOldFiles(parts, 0);
    expect(a.store.list().map(({ sha256 }) => sha256)).toEqual([hashOf(programFor(X64))]);
  });

  it("are imported without a report of another version's failure", async () => {
    const [a] = (await mesh.start(1)) as [ReleaseNode];
    const importFile = async (version: string, content: Uint8Array) => {
      await mkdir(join(a.importDirectory, version));
      await writeFile(join(a.importDirectory, version, "k3s-arm64"), content);
      return call(a, "import", { version });
    };
    await importFile("v1.36.1+k3s1", Buffer.from("not a program"));
    await ended(a);
    expect(await importFile(VERSION, programFor(ARM64))).toMatchObject({ transfers: [{ version: VERSION }] });
    await ended(a);
  });

  it("are imported from a node's import directory if the checksums match", async () => {
    const [a] = (await mesh.start(1)) as [ReleaseNode];
    await expect(call(a, "import", { version: VERSION })).rejects.toThrow(/copy k3s-arm64/);
    const folder = join(a.importDirectory, VERSION);
    await mkdir(folder);
    await writeFile(join(folder, "k3s-arm64"), programFor(ARM64));
    await writeFile(join(folder, "k3s-airgap-images-arm64.tar.zst"), images.subarray(0, -9));
    await call(a, "import", { version: VERSION });
    await ended(a);
    const { items, transfers } = await list(a);
    expect(items).toMatchObject([{ fileName: "k3s-arm64", source: "upload" }]);
    expect(transfers.map(({ fileName, reason }) => [fileName, reason])).toContainEqual([
      "k3s-airgap-images-arm64.tar.zst",
      "k3s-airgap-images-arm64.tar.zst is incomplete or damaged: copy it again",
    ]);
    const checksums = join(folder, "sha256sum-arm64 (1).txt");
    await writeFile(checksums, `${hashOf(programFor(ARM64))} *k3s-arm64\r\n`);
    await expect(call(a, "import", { version: VERSION })).rejects.toThrow(/tar\.zst is not listed/);
    await appendFile(checksums, `${hashOf(images)} *k3s-airgap-images-arm64.tar.zst\r\n`);
    await writeFile(join(folder, "k3s-arm64"), programFor(ARM64, 2_000_000));
    await call(a, "import", { version: VERSION });
    await ended(a);
    const again = (await list(a)).transfers.find(({ fileName }) => fileName === "k3s-arm64");
    expect(again?.reason).toMatch(/Wrong file/);
    // The failed transfer has left nothing behind.
    expect(a.store.list().map(({ sha256 }) => sha256)).toEqual([hashOf(programFor(ARM64))]);
  });

  it.each([
    ["a web page", "k3s-arm64", Buffer.from("<!DOCTYPE html><html>Log in</html>".padEnd(5_000)), /web page/],
    ["for another architecture", "k3s-arm64", programFor(X64), /program for x64 \(amd64\), not for arm64/],
    ["text", "k3s", Buffer.from("404: Not Found"), /not a Linux program/],
    [
      "a truncated binary",
      "k3s-arm64",
      programFor(ARM64).subarray(0, 1_000_000),
      /incomplete: it has 1000000 bytes/,
    ],
    [
      "a truncated archive",
      "k3s-airgap-images-arm64.tar.zst",
      images.subarray(0, 60_000),
      /incomplete or damaged/,
    ],
    ["not an archive", "k3s-airgap-images-arm64.tar.zst", programFor(ARM64), /not a .zst archive/],
  ])("reject an upload that is %s", async (_what, fileName, content, problem) => {
    const [a] = (await mesh.start(1)) as [ReleaseNode];
    await expect(upload(a, fileName, content)).rejects.toThrow(problem);
    expect(a.store.list()).toEqual([]);
    expect((await list(a)).items).toEqual([]);
  });

  it("are installed only while signed by an authorized user", async () => {
    const [a] = (await mesh.start(1)) as [ReleaseNode];
    const program = programFor(ARM64);
    await expect(upload(a, "k3s-arm64", program, "0".repeat(64))).rejects.toThrow(/Wrong file/);
    await upload(a, "k3s-arm64", program, hashOf(program));
    mesh.website.files.clear();
    const { provide } = a.releases;
    expect(await provide.newest(["arm64"])).toBe(VERSION);
    expect(await provide.provide(VERSION, "arm64", { signal: signal() })).toMatchObject({ images: null });
    mesh.users.removeAsStolen("ada");
    expect((await list(a)).items).toMatchObject([{ confirmed: false }]);
    await expect(provide.check(VERSION, ["arm64"])).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    const other = call(a, "confirm", { version: VERSION, hashes: ["0".repeat(64)] }, "bob");
    await expect(other).rejects.toMatchObject({ code: "ABORTED" });
    await call(a, "confirm", { version: VERSION, hashes: [hashOf(program)] }, "bob");
    await provide.check(VERSION, ["arm64"]);
    await call(a, "delete", { version: VERSION }, "bob");
    await expect.poll(() => a.store.list()).toEqual([]);
  });
});
