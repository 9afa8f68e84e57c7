import { readdirSync, symlinkSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { type FolderData, folderData } from "../testing/folder-data.ts";
import { merge } from "./merge.ts";

const mergeIn = (data: FolderData): Promise<void> =>
  merge([{ from: data.pathOf("from"), to: data.pathOf("to") }], ".old");
const filesOf = (data: FolderData) =>
  Object.fromEntries(readdirSync(data.pathOf("to")).map((name) => [name, data.read(`to/${name}`)]));

describe("merging restored files", () => {
  it("adds missing files, and leaves equal and newer ones alone", async () => {
    const data = folderData({ "from/lost": "1", "from/same": "2", "to/same": "2", "to/new": "3" });
    await mergeIn(data);
    expect(filesOf(data)).toEqual({ lost: "1", same: "2", new: "3" });
  });

  it("keeps every version that it replaces", async () => {
    const data = folderData({ "from/a": "1", "to/a": "2", "to/a.old": "3" });
    await mergeIn(data);
    expect(filesOf(data)).toEqual({ a: "1", "a.old": "3", "a.old-2": "2" });
  });

  it("changes nothing if a folder has become a link", async () => {
    const data = folderData({ "from/a": "1", "from/b/c": "1", "to/a": "2", "outside/c": "2" });
    symlinkSync(data.pathOf("outside"), data.pathOf("to/b"));
    await expect(mergeIn(data)).rejects.toThrow("has become a link");
    expect([data.read("to/a"), data.read("outside/c")]).toEqual(["2", "2"]);
  });
});
