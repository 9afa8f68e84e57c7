import {
  appendFileSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { MemoryStorage } from "../testing/memory-storage.ts";
import { JournalStorage } from "./journal-storage.ts";
import type { VoterStorage } from "./storage.ts";

const changes = (entries: Record<string, string | undefined>) => new Map(Object.entries(entries));

function temporaryPath(): string {
  const directory = mkdtempSync(join(tmpdir(), "lock-voter-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return join(directory, "lock-voter");
}

/** Each returns a function that opens the same data again, as after a restart. */
const adapters: Record<string, () => () => VoterStorage> = {
  memory() {
    const storage = new MemoryStorage();
    return () => storage;
  },
  journal() {
    const path = temporaryPath();
    return () => new JournalStorage({ path });
  },
};

describe.each(Object.entries(adapters))("the %s storage", (_, create) => {
  it("keeps values and deletions across restarts", async () => {
    const open = create();
    const first = open();
    expect(await first.load()).toEqual(new Map());
    await first.write(changes({ a: "1", b: "two\nlines, ü" }));
    await first.write(changes({ a: undefined, c: "3" }));
    const second = open();
    await second.load();
    await second.write(changes({ c: "4" }));
    expect(await open().load()).toEqual(changes({ b: "two\nlines, ü", c: "4" }));
  });
});

describe("the journal", () => {
  async function written(...values: readonly string[]): Promise<string> {
    const path = temporaryPath();
    const storage = new JournalStorage({ path });
    await storage.load();
    for (const value of values) await storage.write(changes({ key: value }));
    return path;
  }

  it("is not created by reading", async () => {
    expect(existsSync(await written())).toBe(false);
  });

  it("ignores a torn final write, and does not append after it", async () => {
    const path = await written("one", "two");
    appendFileSync(path, '1234abcd [["key","thr');
    const storage = new JournalStorage({ path });
    expect(await storage.load()).toEqual(changes({ key: "two" }));
    await storage.write(changes({ other: "1" }));
    await storage.write(changes({ other: "2" }));
    expect(await new JournalStorage({ path }).load()).toEqual(changes({ key: "two", other: "2" }));
  });

  it.each([[["one"]], [["zero", "one", "two"]]])(
    "reports any other corruption, and starts empty: %j",
    async (values) => {
      const path = await written(...values);
      writeFileSync(path, readFileSync(path, "utf8").replace("one", "0ne"));
      const storage = new JournalStorage({ path });
      await expect(storage.load()).rejects.toMatchObject({ code: "DATA_LOSS" });
      await storage.write(changes({ other: "1" }));
      expect(await new JournalStorage({ path }).load()).toEqual(changes({ other: "1" }));
    },
  );

  it("stays bounded in size", async () => {
    const path = await written(...Array.from({ length: 12 }, () => "x".repeat(100_000)));
    expect(statSync(path).size).toBeLessThan(500_000);
  });
});
