import { join } from "node:path";
import { build, type Plugin } from "esbuild";
import { builtinsWhenUsed } from "./bundle-plugins.ts";
import { repositoryRoot } from "./processes.ts";

/** Programs that run as root, each bundled into one small file. The helper starts on demand, and card.mjs before the peer. */
const programs = {
  helper: "peer/src/helper/main.ts",
  card: "peer/src/card/main.ts",
  apps: "peer/src/helper/apps.ts",
} as const;

/** Drops unused modules, even if their package is not marked as free of side effects. */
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

/** Makes helper.mjs, card.mjs and apps.mjs. */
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
      // apps.mjs starts for each task, and most tasks need neither HTTP nor TLS.
      plugins: [...(name === "apps" ? [builtinsWhenUsed] : []), onlyWhatIsUsed],
      // For dependencies that are CommonJS inside.
      banner: {
        js: 'import{createRequire as __createRequire}from"node:module";const require=__createRequire(import.meta.url);',
      },
      logLevel: "warning",
    });
  }
}
