import MarkdownIt from "markdown-it";
import { expect, it } from "vitest";
import { code, prose, table } from "./markdown.ts";

const markdown = new MarkdownIt({ html: true });

it("shows a help text as it was written", () => {
  expect(markdown.renderInline(prose("<NAME> [a](b) *x* _y_ '30 * * *'"))).toBe(
    "&lt;NAME&gt; [a](b) *x* _y_ '30 * * *'",
  );
});

it("shows flags and URLs as code", () => {
  expect(prose("Use --dry-run, `a<b` or https://NODE:8080/x.")).toBe(
    "Use `--dry-run`, `a<b` or `https://NODE:8080/x`.",
  );
});

it("keeps a vertical bar inside its table cell", () => {
  expect(markdown.render(table(["flag"], [[code("yes|no")]]))).toContain("<td><code>yes|no</code></td>");
});
