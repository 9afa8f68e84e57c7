import { describe, expect, it } from "vitest";
import { renderPage } from "./markdown.ts";

const render = (source: string) => renderPage("docs/guides/rules.md", source);

describe("a rendered page", () => {
  it.each([
    ["devices.md#interlocks", "devices.html#interlocks"],
    ["../README.md", "../index.html"],
    ["../../CHANGELOG.md", "../project/changelog.html"],
    ["../schemas/home.json", "../schemas/home.json"],
    ["#limits", "#limits"],
    ["https://example.org/a.md", "https://example.org/a.md"],
  ])("points a link to %s at %s", (link, url) => {
    expect(render(`[text](${link})`)).toContain(`<a href="${url}">text</a>`);
  });

  it("shows a link to source code as text", () => {
    expect(render("[the engine](../../packages/features/rules)")).toContain(
      '<span title="In the repository: packages/features/rules">the engine</span>',
    );
  });

  it("refuses a picture that the site would lack", () => {
    expect(() => render("![logo](../../ui/public/icon.svg)")).toThrow("ui/public/icon.svg is not in docs/");
  });

  it("gives headings the ids that GitHub gives them", () => {
    const ids = render("# `pictl` isn't found\n## Limits\n## Limits").match(/(?<=id=")[^"]+/g);
    expect(ids).toEqual(["pictl-isnt-found", "limits", "limits-1"]);
  });

  it("leaves out the comments that are meant for tests", () => {
    expect(render("<!-- example: only parsed, as it takes a Pi -->\nText")).toBe("<p>Text</p>\n");
  });

  it.each(["sh", "text"])("keeps markup in a %s block as text", (language) => {
    const html = render(`\`\`\`${language}\necho "<!-- a --><table>"\n\`\`\``);
    expect(html).toMatch(/&lt;!-- a --(>|&gt;)&lt;table/);
  });
});
