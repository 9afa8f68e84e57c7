import { join } from "node:path";
import { build, type Plugin } from "esbuild";
import { repositoryRoot } from "./processes.ts";

/** What runs as root, each in one small file: the helper starts whenever the peer wants something of it, card.mjs before the peer. */
const programs = { helper: "peer/src/helper/main.ts", card: "peer/src/card/main.ts" } as const;

/** Leaves out what nothing is used of, even if its package does not say that this does no harm. */
const onlyWhatIsUsed: Plugin = {
  name: "only-what-is-used",
  setup(bundler) {
    const again = Symbol("again");
    bundler.onResolve({ filter: /^/ }, async ({ path, pluginData, kind, ...options }) => {
      if (pluginData === again || kind === "entry-point") return undefined;
      const found = await bundler.resolve(path, { ...options, kind, pluginData: again });
      return { ...found, sideEffects: false };
    });
  },
};

/** Makes helper.mjs and card.mjs. */
export async function buildHelper(directory: string): Promise<void> {
  for (const [name, source] of Object.entries(programs)) {
    await build({
      entryPoints: [join(repositoryRoot, source)],
      outfile: join(directory, `${name}.mjs`),
      bundle: true,
      minifySyntax: true,
      minifyWhitespace: true,
      platform: "node",
      format: "esm",
      target: "node24",
      plugins: [onlyWhatIsUsed],
      // For dependencies that are CommonJS inside.
      banner: {
        js: 'import{createRequire as __createRequire}from"node:module";const require=__createRequire(import.meta.url);',
      },
      logLevel: "warning",
    });
  }
}
