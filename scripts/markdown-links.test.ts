import { globSync } from "node:fs";
import MarkdownIt from "markdown-it";
import { lint } from "markdownlint/promise";
import relativeLinks from "markdownlint-rule-relative-links";
import { expect, it } from "vitest";
import { repositoryRoot } from "./processes.ts";

it("every link in the project's documents points to an existing file and heading", async () => {
  const files = globSync("**/*.md", { cwd: repositoryRoot, exclude: ["**/node_modules", "**/dist"] });
  expect(files).toContain("README.md");
  const found = await lint({
    files: files.map((file) => repositoryRoot + file),
    customRules: [relativeLinks],
    markdownItFactory: () => new MarkdownIt(),
    config: { default: false, "relative-links": true },
  });
  const broken = Object.entries(found).flatMap(([file, errors]) =>
    errors.map(({ lineNumber, errorDetail }) => `${file}:${lineNumber}: ${errorDetail}`),
  );
  expect(broken).toEqual([]);
});
