// `node manual/src/build.ts DIRECTORY`, in the repository's root: replaces that directory with the site built from docs/.
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, normalize, relative } from "node:path";
import { gzipSync } from "node:zlib";
import { Eleventy, type PageData, type UserConfig } from "@11ty/eleventy";
import { build } from "esbuild";
import { readContents } from "./contents.ts";
import { layout } from "./layout.ts";
import { renderPage } from "./markdown.ts";
import { HOME, OUTSIDE_PAGES, urlOf } from "./pages.ts";
import { searchEntries } from "./search-entries.ts";

interface TemplateData {
  readonly page: PageData;
  /** Set for a page outside of docs/. */
  readonly outsideFile?: string;
}

const fileOf = ({ outsideFile, page }: TemplateData): string => outsideFile ?? normalize(page.inputPath);

function configure(config: UserConfig): void {
  const parts = readContents(readFileSync(HOME, "utf8"));
  config.setTemplateFormats(["md", "11ty.js"]);
  // The output is in an ignored folder, and an installation from Git has no repository.
  config.setUseGitIgnore(false);
  config.setLibrary("md", {
    render: (source: string, data: TemplateData) => renderPage(fileOf(data), source),
  });
  // Examples contain `{{ }}`, which Eleventy would otherwise expand.
  config.addGlobalData("templateEngineOverride", "md");
  config.addGlobalData("layout", "page.11ty.js");
  config.addGlobalData("permalink", () => (data: TemplateData) => urlOf(fileOf(data)));
  config.addTemplate("_includes/page.11ty.js", {
    render: (data: TemplateData & { content: string }) =>
      layout({ file: fileOf(data), source: data.page.rawInput, content: data.content }, parts),
  });
  for (const file of OUTSIDE_PAGES)
    config.addTemplate(`project/${file}`, readFileSync(file, "utf8"), { outsideFile: file });
  config.addTemplate("search.11ty.js", {
    data: { permalink: "search.json", layout: false, templateEngineOverride: "11ty.js" },
    render: ({ collections }: { collections: { all: readonly { data: TemplateData }[] } }) => {
      const pages = collections.all.filter(({ data }) => fileOf(data).endsWith(".md"));
      return JSON.stringify(
        pages.flatMap(({ data }) => searchEntries(fileOf(data), data.page.rawInput, parts)),
      );
    },
  });
  config.addPassthroughCopy({
    "docs/monitoring": "monitoring",
    "docs/pictures": "pictures",
    "docs/schemas": "schemas",
    examples: "examples",
    "ui/public/icon.svg": "icon.svg",
  });
}

async function bundleBrowserFiles(output: string): Promise<void> {
  await build({
    entryPoints: ["main.ts", "manual.css"].map((name) => join(import.meta.dirname, "browser", name)),
    outdir: output,
    bundle: true,
    splitting: true,
    minify: true,
    format: "esm",
    // The same browsers as the web UI.
    target: ["chrome96", "edge96", "firefox98", "safari15.4"],
  });
}

/** The peer serves these to browsers that accept them. Brotli would save little more, and take many times as long. */
function precompress(output: string): void {
  for (const name of globSync("**/*.{css,html,js,json}", { cwd: output })) {
    const file = join(output, name);
    writeFileSync(`${file}.gz`, gzipSync(readFileSync(file), { level: 9 }));
  }
}

const [, , output] = process.argv;
if (output === undefined) throw new Error("Usage: node manual/src/build.ts DIRECTORY");
rmSync(output, { recursive: true, force: true });
await new Eleventy("docs", relative(".", output), {
  quietMode: true,
  configPath: false,
  config: configure,
}).write();
await bundleBrowserFiles(output);
precompress(output);
