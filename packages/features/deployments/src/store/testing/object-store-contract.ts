import { Readable } from "node:stream";
import { expect, it } from "vitest";
import { exportObjects, importObjects } from "../../backup/object-lines.ts";
import { MAX_ENTRIES, MAX_OBJECT_BYTES, type ObjectEntries, type ObjectStore } from "../object-store.ts";

export function entriesOf(values: Readonly<Record<string, string>>): ObjectEntries {
  return new Map(Object.entries(values).map(([key, value]) => [key, Buffer.from(value)]));
}

/** Declares the tests that every `ObjectStore` must pass. They use partitions 100 to 103, and 1020. */
export function describeObjectStoreContract(store: () => ObjectStore): void {
  const at = (id: string) => ({ partition: 100, id });

  it("replaces all entries of an object, and deletes it idempotently", async () => {
    expect(await store().get(at("cart"))).toBeUndefined();
    await store().put(at("cart"), entriesOf({ apples: "3", pears: "1" }));
    await store().put(at("cart"), entriesOf({ apples: "4" }));
    expect(await store().get(at("cart"))).toEqual(entriesOf({ apples: "4" }));
    await store().delete(at("cart"));
    await store().delete(at("cart"));
    expect(await store().get(at("cart"))).toBeUndefined();
  });

  it("gets exported objects back, and replaces current ones only on request", async () => {
    const partitions = [103];
    const put = (id: string, entries: ObjectEntries) => store().put({ partition: 103, id }, entries);
    const exported = async () =>
      (await Readable.from(exportObjects(store(), partitions)).toArray()).map(String).toSorted();
    await put("lost", new Map([["__proto__", Buffer.of(0, 10, 255)]]));
    await Promise.all(Array.from({ length: 20 }, (_, index) => put(String(index), new Map())));
    const saved = await exported();
    const restore = (replace: boolean) =>
      importObjects(store(), Readable.from(saved), { partitions, replace });
    await store().delete({ partition: 103, id: "lost" });
    await put("1", entriesOf({ is: "changed" }));
    await put("newer", new Map());

    await restore(false);
    expect(await exported()).toHaveLength(22);
    expect(await store().get({ partition: 103, id: "1" })).toEqual(entriesOf({ is: "changed" }));
    await restore(true);
    expect(await exported()).toEqual(saved);
  });

  it("distinguishes an empty object from a missing one, per partition", async () => {
    await store().put(at("empty"), new Map());
    expect(await store().get(at("empty"))).toEqual(new Map());
    expect(await store().get({ partition: 101, id: "empty" })).toBeUndefined();
  });

  it("stores arbitrary bytes under arbitrary names", async () => {
    const entries = new Map([
      ["__proto__", Buffer.from(Array.from({ length: 256 }, (_, byte) => byte))],
      ["größe\r\n*1", Buffer.alloc(0)],
    ]);
    await store().put(at("../a b/\r\n🙂"), entries);
    expect(await store().get(at("../a b/\r\n🙂"))).toEqual(entries);
  });

  it("stores an object at both size limits, and rejects one more byte", async () => {
    const keys = Array.from({ length: MAX_ENTRIES }, (_, index) => String(index).padStart(4, "0"));
    const value = Buffer.alloc(MAX_OBJECT_BYTES / MAX_ENTRIES - 4, 7);
    const entries = new Map(keys.map((key) => [key, value]));
    await store().put(at("large"), entries);
    const larger = new Map(entries).set("0000", Buffer.alloc(value.length + 1));
    await expect(store().put(at("large"), larger)).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    const found = (await store().get(at("large"))) ?? new Map<string, Uint8Array>();
    expect(keys.filter((key) => !value.equals(found.get(key) ?? Buffer.alloc(0)))).toEqual([]);
  });

  it("lists one partition in pages, treating a prefix literally", async () => {
    const ids = [...Array.from({ length: 30 }, (_, index) => `a${index}`), "a*", "a[1]\\", "b🙂"];
    await Promise.all(ids.map((id) => store().put({ partition: 102, id }, new Map())));
    await store().put({ partition: 1020, id: "elsewhere" }, new Map());
    const list = async (prefix: string, cursor?: string): Promise<string[]> => {
      const page = await store().list({ partition: 102, prefix, limit: 4, cursor });
      expect(page.ids.length).toBeLessThan(ids.length);
      return [...page.ids, ...(page.nextCursor === undefined ? [] : await list(prefix, page.nextCursor))];
    };
    expect(new Set(await list(""))).toEqual(new Set(ids));
    for (const id of ["a*", "a[1]\\", "b🙂"]) expect(new Set(await list(id))).toEqual(new Set([id]));
    await expect(list("", "made-up")).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
  });

  it("never mixes the entries of concurrent writes", async () => {
    const versions = Array.from({ length: 20 }, (_, index) => entriesOf({ [index]: "x", by: String(index) }));
    await Promise.all(versions.map((entries) => store().put(at("contended"), entries)));
    expect(versions).toContainEqual(await store().get(at("contended")));
  });
}
