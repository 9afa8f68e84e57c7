import { globSync } from "node:fs";
import MarkdownIt from "markdown-it";
import { lint } from "markdownlint/promise";
import relativeLinks, { markdownIt } from "markdownlint-rule-relative-links";
import { expect, it, onTestFinished, vi } from "vitest";
import { repositoryRoot } from "./processes.ts";

/** The rule parses a link's whole target twice for each link, and hundreds of links point into the longest pages. */
function parseEachTargetOnce(): void {
  const parse = markdownIt.parse.bind(markdownIt);
  const parsed = new Map<string, ReturnType<typeof parse>>();
  const spy = vi.spyOn(markdownIt, "parse").mockImplementation((text: string, env: unknown) => {
    const tokens = parsed.get(text) ?? parse(text, env);
    parsed.set(text, tokens);
    return tokens;
  });
  onTestFinished(() => spy.mockRestore());
}

it("every link in the project's documents points to an existing file and heading", async () => {
  parseEachTargetOnce();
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
