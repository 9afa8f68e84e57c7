// The linter finds cycles of static imports. This also follows `import()`, behind which a cycle can hide.
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, it } from "vitest";
import { repositoryRoot } from "./processes.ts";

const SOURCES = "{packages/*,packages/*/*,peer}/src/**/*.ts";
const RELATIVE_IMPORT = /\b(?:from |import |import\(\s*)"(\.[^"]+)"/g;

/** @param sources the text of each file, by its path. @returns at least one cycle of each group of files that import each other */
function importCycles(sources: ReadonlyMap<string, string>): string[] {
  const visited = new Set<string>();
  function visit(file: string, importers: readonly string[]): string[] {
    const chain = [...importers, file];
    if (importers.includes(file)) return [chain.slice(chain.indexOf(file)).join(" -> ")];
    if (visited.has(file)) return [];
    visited.add(file);
    const imports = [...(sources.get(file) ?? "").matchAll(RELATIVE_IMPORT)];
    return imports.flatMap(([, path = ""]) => visit(join(dirname(file), path), chain));
  }
  return [...sources.keys()].flatMap((file) => visit(file, []));
}

it("finds a cycle of a dynamic import and a type import", () => {
  const sources = new Map([
    ["a.ts", 'await import("./lazy/b.ts");'],
    ["lazy/b.ts", 'import type { A } from "../a.ts";'],
  ]);
  expect(importCycles(sources)).toEqual(["a.ts -> lazy/b.ts -> a.ts"]);
});

it("finds no import cycle in the peer or any package", () => {
  const files = globSync(SOURCES, { cwd: repositoryRoot });
  const sources = new Map(files.map((file) => [file, readFileSync(join(repositoryRoot, file), "utf8")]));
  expect(sources.size).toBeGreaterThan(0);
  expect(importCycles(sources)).toEqual([]);
});
