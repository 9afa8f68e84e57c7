import { expect, it } from "vitest";
import { IN_USE_FILE, inUseFile } from "./adopted-folder.ts";
import { collectFiles, type FileSource } from "./collect.ts";
import { textOf } from "./content.ts";

it("sends none of the data in an adopted folder", async () => {
  const texts: Record<string, string> = {
    "compose.yaml": "services: { a: { volumes: [./data:/data, ./big.db:/big.db] } }",
    "data/small.db": "live",
    "big.db": "x".repeat(100_000),
    [IN_USE_FILE]: textOf(inUseFile(["big.db"])),
  };
  const source: FileSource = {
    read: async (path) => Buffer.from(texts[path] ?? ""),
    async inspect(path) {
      if (path === "data") return { kind: "folder", names: ["small.db"] };
      const bytes = texts[path]?.length;
      return bytes === undefined ? undefined : { kind: "file", bytes, isExecutable: false };
    },
  };
  const { files } = await collectFiles(source, ["compose.yaml"]);
  expect(files.map(({ path }) => path)).toEqual([IN_USE_FILE, "compose.yaml"]);
});
