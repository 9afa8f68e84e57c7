import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { canMountDisks, mountSmallDisk } from "@pi-controller/runtime/testing";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { StoredFile } from "./file-store.ts";
import { anySize, chunksOf, contentOf, FilesMesh, fileOf, patiently } from "./testing/index.ts";

const MEGABYTE = 1024 * 1024;

describe("a file store's disk", () => {
  let mesh: FilesMesh;
  const cleanups: (() => Promise<void>)[] = [];
  beforeEach(() => {
    mesh = new FilesMesh();
  });
  afterEach(async () => {
    await mesh.close();
    for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
  });

  test("keeps no trace of an incomplete or mismatched upload", async () => {
    const { path, store } = await mesh.start("node-disk");
    const content = contentOf(2 * MEGABYTE);
    const add = (expected: object) => store.add(chunksOf(content), { ...anySize, ...expected }, patiently());
    await expect(add({ sha256: "0".repeat(64) })).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    await expect(add({ bytes: content.byteLength + 1 })).rejects.toThrow(/expected/);
    await expect(add({ bytes: content.byteLength - 1 })).rejects.toThrow(/expected/);
    await expect(add({ maxBytes: MEGABYTE })).rejects.toThrow(/too large/);
    async function* broken() {
      yield content.subarray(0, MEGABYTE + 5);
      throw new Error("The client went away");
    }
    await expect(store.add(broken(), anySize, patiently())).rejects.toThrow("The client went away");
    expect(await readdir(path)).toEqual([]);
    expect(store.list()).toEqual([]);
  });

  test("keeps complete files and removes temporary ones after a crash", async () => {
    const { path, store } = await mesh.start("node-disk");
    const content = contentOf(MEGABYTE);
    const file = await store.add(chunksOf(content), anySize, patiently());
    await store.stop();
    // Simulates a crash while another file was being added.
    await writeFile(join(path, "0b7c1f5e-2f39-4c5f-8a53-1d6a7f0f4d11.new"), content);
    await writeFile(join(path, "notes.txt"), "not ours");
    const again = await mesh.start("node-disk", path);
    expect(again.store.list()).toEqual([file]);
    expect((await readdir(path)).filter((name) => name.endsWith(".new"))).toEqual([]);
  });

  test("evicts the oldest unneeded files when they exceed the limit", async () => {
    const { store } = await mesh.start("node-disk");
    const files: StoredFile[] = [];
    for (const seed of [1, 2, 3]) {
      files.push(await store.add(chunksOf(contentOf(1_000, seed)), anySize, patiently()));
    }
    expect(await store.trim(3_000, () => false)).toEqual([]);
    const isNeeded = (file: StoredFile) => file.sha256 === files[0]?.sha256;
    expect(await store.trim(1_000, isNeeded)).toEqual([files[1]]);
    expect(store.list()).toEqual([files[0], files[2]]);
  });

  test.skipIf(!canMountDisks())("rejects new files only while it is full or read-only", async () => {
    const disk = mountSmallDisk(8);
    cleanups.push(async () => disk.remove());
    const path = join(disk.path, "files");
    await mkdir(path);
    const { store } = await mesh.start("node-full", path);
    const source = await mesh.start("node-source");
    const content = contentOf(3 * MEGABYTE);
    const file = await store.add(chunksOf(content), anySize, patiently());
    const large = contentOf(9 * MEGABYTE);
    const full = { code: "RESOURCE_EXHAUSTED" };
    // Size known in advance, discovered while streaming, and fetched from another node.
    await expect(
      store.add(chunksOf(large), { ...anySize, bytes: large.byteLength }, patiently()),
    ).rejects.toMatchObject(full);
    await expect(store.add(chunksOf(large), anySize, patiently())).rejects.toMatchObject(full);
    const there = await source.store.add(chunksOf(large), anySize, patiently());
    await expect.poll(() => store.holders(there.sha256)).toEqual([source.id]);
    await expect(store.fetch(there, patiently())).rejects.toMatchObject(full);
    disk.remount("ro");
    const small = contentOf(1_000);
    await expect(store.add(chunksOf(small), anySize, patiently())).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
    });
    expect((await readFile(await store.fetch(file, patiently()))).equals(content)).toBe(true);
    disk.remount("rw");
    expect(await store.add(chunksOf(small), anySize, patiently())).toEqual(fileOf(small));
  });
});
