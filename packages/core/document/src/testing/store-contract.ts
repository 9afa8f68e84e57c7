import { describe, expect, test } from "vitest";
import { type LogChange, STORAGE_LOG, type Store } from "../store/store.ts";
import { contentOf, entryOf } from "./text-entries.ts";

const append = (log: string, text: string): LogChange => ({ kind: "append", log, entry: entryOf(text) });
const replace = (log: string, text: string): LogChange => ({ kind: "replace", log, entry: entryOf(text) });
const drop = (log: string): LogChange => ({ kind: "drop", log });

/** The contract tests for every `Store` adapter. `make` creates a new disk, and `next` a store on it. */
export function describeStoreContract(name: string, make: () => Promise<{ next(): Store }>): void {
  describe(`${name} as a Store`, () => {
    test("is empty when it is new", async () => {
      const store = (await make()).next();
      await store.open();
      expect(await contentOf(store)).toEqual({});
      await store.close();
    });

    test("keeps each log's entries in order after reopening", async () => {
      const disk = await make();
      const store = disk.next();
      await store.open();
      await contentOf(store);
      await store.write([append("a", "1"), append("b/x-1_2.3", "1"), append("a", "2")]);
      await store.write([append("a", "3")]);
      expect(await contentOf(store)).toEqual({ a: ["1", "2", "3"], "b/x-1_2.3": ["1"] });
      await store.close();
      const reopened = disk.next();
      await reopened.open();
      expect(await contentOf(reopened)).toEqual({ a: ["1", "2", "3"], "b/x-1_2.3": ["1"] });
      await reopened.write([append("a", "4")]);
      expect(await contentOf(reopened)).toEqual({ a: ["1", "2", "3", "4"], "b/x-1_2.3": ["1"] });
      await reopened.close();
    });

    test("keeps replaced and dropped logs that way after reopening", async () => {
      const disk = await make();
      let store = disk.next();
      await store.open();
      await contentOf(store);
      await store.write([append("a", "1"), append("b", "1"), append("c", "1")]);
      await store.write([replace("a", "snapshot"), append("a", "2"), drop("b")]);
      const expected = { a: ["snapshot", "2"], c: ["1"] };
      for (let round = 0; round < 3; round++) {
        expect(await contentOf(store)).toEqual(expected);
        await store.close();
        store = disk.next();
        await store.open();
      }
      expect(await contentOf(store)).toEqual(expected);
      await store.write([append("b", "new"), replace("c", "only")]);
      expect(await contentOf(store)).toEqual({ a: ["snapshot", "2"], b: ["new"], c: ["only"] });
      await store.close();
    });

    test("applies several changes to one log in their order", async () => {
      const store = (await make()).next();
      await store.open();
      await store.write([append("a", "1"), append("b", "1")]);
      await store.write([
        append("a", "2"),
        drop("a"),
        append("a", "3"),
        append("b", "2"),
        drop("b"),
        drop("c"),
      ]);
      expect(await contentOf(store)).toEqual({ a: ["3"] });
      await store.close();
    });

    test("keeps the latest metadata, which is no Yjs update, beside the documents", async () => {
      const disk = await make();
      for (const state of ["{}", '{"later":true}']) {
        const store = disk.next();
        await store.open();
        await store.write([
          { kind: "replace", log: STORAGE_LOG, entry: Buffer.from(state) },
          replace("a", "1"),
        ]);
        expect(await contentOf(store)).toEqual({ a: ["1"], [STORAGE_LOG]: [state] });
        await store.close();
      }
    });

    test("rejects a second store on the same disk until the first has closed", async () => {
      const disk = await make();
      const first = disk.next();
      const second = disk.next();
      await first.open();
      await contentOf(first);
      await first.write([append("a", "1")]);
      await expect(second.open()).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
      await second.close();
      expect(await contentOf(first)).toEqual({ a: ["1"] });
      await first.close();
      await second.open();
      expect(await contentOf(second)).toEqual({ a: ["1"] });
      await second.close();
    });

    test("is open and empty after its data is moved aside", async () => {
      const disk = await make();
      const store = disk.next();
      await store.open();
      await contentOf(store);
      await store.write([append("a", "1")]);
      expect(await store.setAside("corrupt-1")).toContain("corrupt-1");
      expect(await contentOf(store)).toEqual({});
      await store.write([append("a", "2")]);
      expect(await contentOf(store)).toEqual({ a: ["2"] });
      await store.close();
    });

    test("can be closed twice, and without having been opened", async () => {
      const store = (await make()).next();
      await store.close();
      await store.open();
      await store.close();
      await store.close();
    });
  });
}
