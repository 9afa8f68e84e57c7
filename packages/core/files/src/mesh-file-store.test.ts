import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import {
  anySize,
  chunksOf,
  contentOf,
  FilesMesh,
  type FilesNode,
  fileOf,
  patiently,
} from "./testing/index.ts";

const MEGABYTE = 1024 * 1024;

describe("meshFileStore", () => {
  let mesh: FilesMesh;
  beforeEach(() => {
    mesh = new FilesMesh();
  });
  afterEach(() => mesh.close());

  it("fetches a file from another node, and lists its holders", async () => {
    const content = contentOf(5 * MEGABYTE + 123);
    const [a, b, c] = (await mesh.startMany(3)) as [FilesNode, FilesNode, FilesNode];
    const file = await a.store.add(chunksOf(content), anySize, patiently());
    expect(file).toEqual(fileOf(content));
    await expect.poll(() => b.store.holders(file.sha256)).toEqual([a.id]);
    const path = await b.store.fetch(file, patiently());
    expect((await readFile(path)).equals(content)).toBe(true);
    await expect.poll(() => c.store.holders(file.sha256)).toEqual([a.id, b.id]);
    expect(b.store.holders(file.sha256)).toEqual([b.id, a.id]);
  });

  it("tells a node that joins later which files the others have", async () => {
    const [a] = (await mesh.startMany(1)) as [FilesNode];
    const file = await a.store.add(chunksOf(contentOf(1_000)), anySize, patiently());
    const late = await mesh.start("node-late");
    await expect.poll(() => late.store.holders(file.sha256)).toEqual([a.id]);
  });

  it("continues a download from another node when one goes down", async () => {
    const content = contentOf(16 * MEGABYTE);
    const [a, b, c] = (await mesh.startMany(3)) as [FilesNode, FilesNode, FilesNode];
    const file = await a.store.add(chunksOf(content), anySize, patiently());
    await b.store.fetch(file, patiently());
    await expect.poll(() => c.store.holders(file.sha256).length).toBe(2);
    let killed = false;
    const path = await c.store.fetch(file, {
      ...patiently(),
      onProgress: () => {
        if (!killed) mesh.kill(a.id);
        killed = true;
      },
    });
    expect(killed).toBe(true);
    expect((await readFile(path)).equals(content)).toBe(true);
  });

  it("streams a remote file without storing it, even if a holder goes down", async () => {
    const content = contentOf(10 * MEGABYTE + 123);
    const [a, b, c] = (await mesh.startMany(3)) as [FilesNode, FilesNode, FilesNode];
    const file = await a.store.add(chunksOf(content), anySize, patiently());
    await b.store.fetch(file, patiently());
    await expect.poll(() => c.store.holders(file.sha256).length).toBe(2);
    const chunks: Uint8Array[] = [];
    for await (const chunk of c.store.read(file, patiently())) {
      if (chunks.length === 0) mesh.kill(a.id);
      chunks.push(chunk);
    }
    expect(Buffer.concat(chunks).equals(content)).toBe(true);
    expect(await readdir(c.path)).toEqual([]);
    expect((await buffer(b.store.read(file, patiently()))).equals(content)).toBe(true);
  });

  it("fails a read that is cancelled or reaches a damaged piece", async () => {
    const content = contentOf(9 * MEGABYTE);
    const [a, b] = (await mesh.startMany(2)) as [FilesNode, FilesNode];
    const file = await a.store.add(chunksOf(content), anySize, patiently());
    await expect.poll(() => b.store.holders(file.sha256).length).toBe(1);
    const cancel = new AbortController();
    const cancelled = b.store.read(file, { signal: cancel.signal })[Symbol.asyncIterator]();
    await cancelled.next();
    cancel.abort();
    const rest = buffer({ [Symbol.asyncIterator]: () => cancelled });
    await expect(rest).rejects.toMatchObject({ code: "CANCELLED" });
    const damaged = Buffer.from(content);
    damaged[8 * MEGABYTE + 1] = 77;
    await writeFile(a.store.pathOf(file.sha256), damaged);
    await expect(buffer(a.store.read(file, patiently()))).rejects.toMatchObject({ code: "NOT_FOUND" });
    expect(a.store.has(file.sha256)).toBe(false);
  });

  it("spreads a file to 32 nodes with fewer than four copies sent by the first holder", async () => {
    const content = contentOf(4 * MEGABYTE);
    const [first, ...others] = (await mesh.startMany(33)) as [FilesNode, ...FilesNode[]];
    const file = await first.store.add(chunksOf(content), anySize, patiently());
    await expect.poll(() => others.every(({ store }) => store.holders(file.sha256).length > 0)).toBe(true);
    await Promise.all(others.map(({ store }) => store.fetch(file, patiently())));
    expect(others.every(({ store }) => store.has(file.sha256))).toBe(true);
    expect((mesh.sentBytes.get(first.id) ?? 0) / file.bytes).toBeLessThan(4);
  });

  it("stops a download that is cancelled", async () => {
    const content = contentOf(20 * MEGABYTE);
    const [a, b] = (await mesh.startMany(2)) as [FilesNode, FilesNode];
    const file = await a.store.add(chunksOf(content), anySize, patiently());
    await expect.poll(() => b.store.holders(file.sha256).length).toBe(1);
    const cancel = new AbortController();
    const cancelled = b.store.fetch(file, {
      signal: cancel.signal,
      onProgress: () => cancel.abort(),
    });
    await expect(cancelled).rejects.toMatchObject({ code: "CANCELLED" });
  });

  it("resumes a partial download after a restart", async () => {
    const content = contentOf(20 * MEGABYTE);
    const [a, b] = (await mesh.startMany(2)) as [FilesNode, FilesNode];
    const file = await a.store.add(chunksOf(content), anySize, patiently());
    await expect.poll(() => b.store.holders(file.sha256).length).toBe(1);
    // Simulates a kill halfway through the download.
    await b.store.stop();
    await writeFile(join(b.path, `${file.sha256}.part`), content.subarray(0, 15 * MEGABYTE + 5));
    mesh.sentBytes.clear();
    const again = await mesh.start(b.id, b.path);
    await expect.poll(() => again.store.holders(file.sha256).length).toBe(1);
    expect((await readFile(await again.store.fetch(file, patiently()))).equals(content)).toBe(true);
    expect(mesh.sentBytes.get(a.id)).toBeLessThan(5.1 * MEGABYTE);
  });

  it("replaces a damaged file with a good copy from another node", async () => {
    const content = contentOf(3 * MEGABYTE);
    const [a, b, c] = (await mesh.startMany(3)) as [FilesNode, FilesNode, FilesNode];
    const file = await a.store.add(chunksOf(content), anySize, patiently());
    await expect.poll(() => b.store.holders(file.sha256).length).toBe(1);
    await b.store.fetch(file, patiently());
    const damaged = Buffer.from(content);
    damaged[2 * MEGABYTE + 1] = 0;
    await writeFile(a.store.pathOf(file.sha256), damaged);
    await expect.poll(() => c.store.holders(file.sha256).length).toBe(2);
    expect((await readFile(await c.store.fetch(file, patiently()))).equals(content)).toBe(true);
    expect((await readFile(await a.store.fetch(file, patiently()))).equals(content)).toBe(true);
  });

  it("returns NOT_FOUND if no node has the file", async () => {
    const [a] = (await mesh.startMany(1)) as [FilesNode];
    const nowhere = a.store.fetch({ sha256: "0".repeat(64), bytes: 5 }, patiently());
    await expect(nowhere).rejects.toMatchObject({ code: "NOT_FOUND" });
  }, 10_000);
});
