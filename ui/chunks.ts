import { join } from "node:path";
import type { HtmlTagDescriptor, Plugin, Rolldown } from "vite";

const ENTRY = join(import.meta.dirname, "src/main.ts");
const PAGE = join(import.meta.dirname, "src/page.tsx");
/** The small lazy parts that Home loads after the tiles. */
const NOTICE = /\/ui\/src\/.*(?:-banner|-prompt|\/overview-section)\.tsx$/;
/** Their styles are too small for a request of their own. */
const NOTICE_STYLE = /\/ui\/src\/.*\/compose\.css$/;
/** Nearly every lazy page needs these. */
const SCHEMA = /\/node_modules\/zod\/|\/packages\/core\/(?:schema|procedures)\//;
/** Contracts only define values, so the first page can leave out those files that only lazy pages use. */
const CONTRACT = /\/packages\/.*\/([^/]+)\/src\/contract\//;
/** The resource page, with the forms and tables that most other lazy pages need too. */
const RESOURCE_PAGE = /\/ui\/src\/resources\/sections\.tsx$/;
/** Makes Chrome compile a script's functions in the background during the download, and not each at its first call. */
const COMPILE_HINT = "//# allFunctionsCalledOnLoad\n";

/**
 * Bundles the first page into few files, and names them in `index.html`, so that the browser requests them all at once. By
 * default, every set of modules that two lazy pages share would be a file of its own.
 */
export function firstPageChunks(): Plugin {
  let start = new Set<string>();
  // A group also takes the imports of its modules, unless an earlier group has them.
  const groups = [
    { name: "start", test: (id: string) => start.has(id) },
    { name: "page", test: (id: string) => id === PAGE || NOTICE_STYLE.test(id) },
    { name: "notices", test: NOTICE },
    { name: "schemas", test: SCHEMA },
  ];
  // The first script names every lazy file, and their own names would add 3 kB to it.
  const chunkFileNames = ({ name }: { readonly name: string }): string =>
    name === "rolldown-runtime" || groups.some((group) => group.name === name)
      ? "assets/[name]-[hash].js"
      : "assets/[hash].js";
  const assetFileNames = ({ names }: { readonly names: readonly string[] }): string =>
    groups.some((group) => names.includes(`${group.name}.css`))
      ? "assets/[name]-[hash].css"
      : "assets/[hash][extname]";
  // Each file costs bytes in the first script, so a contract is not split by the pages that use its parts.
  const lazyGroups = [
    { name: (id: string) => CONTRACT.exec(id)?.[1]?.concat("-contract") ?? null },
    { name: "resources", test: RESOURCE_PAGE },
  ];
  const output = { assetFileNames, chunkFileNames, codeSplitting: { groups: [...groups, ...lazyGroups] } };
  return {
    name: "first-page-chunks",
    apply: "build",
    config: () => ({ build: { rolldownOptions: { output } } }),
    transform: { filter: { id: CONTRACT }, handler: () => ({ moduleSideEffects: false }) },
    buildEnd() {
      start = new Set(this.getModuleInfo(ENTRY)?.importedIds).add(ENTRY);
    },
    generateBundle: {
      // The hint must be the first line, and Vite prepends code in this hook too.
      order: "post",
      handler(_options, bundle) {
        const chunk = pageChunk(bundle);
        chunk.code = COMPILE_HINT + chunk.code;
      },
    },
    transformIndexHtml: { order: "post", handler: (_html, { bundle = {} }) => linksToPage(bundle) },
  };
}

/** Vite links only static imports, and the entry imports the page dynamically because polyfills may have to run first. */
function linksToPage(bundle: Rolldown.OutputBundle): HtmlTagDescriptor[] {
  const chunk = pageChunk(bundle);
  const link = (rel: string, fileName: string): HtmlTagDescriptor => ({
    tag: "link",
    attrs: { rel, crossorigin: true, href: `./${fileName}` },
    injectTo: "head",
  });
  const styles = [...(chunk.viteMetadata?.importedCss ?? [])];
  return [
    ...styles.map((name) => link("stylesheet", name)),
    ...chunk.imports.map((name) => link("modulepreload", name)),
    // The inline script preloads it after its own requests, whose responses would otherwise queue behind this large file.
    { tag: "meta", attrs: { name: "page-script", content: `./${chunk.fileName}` }, injectTo: "head-prepend" },
  ];
}

function pageChunk(bundle: Rolldown.OutputBundle): Rolldown.OutputChunk {
  const chunk = Object.values(bundle).find((file) => file.type === "chunk" && file.moduleIds.includes(PAGE));
  if (chunk?.type !== "chunk") throw new Error(`No chunk contains ${PAGE}`);
  return chunk;
}
