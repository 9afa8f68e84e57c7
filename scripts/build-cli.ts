import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { type BuildOptions, build, type Plugin, transform } from "esbuild";
import { schemasWhenUsed } from "./bundle-plugins.ts";
import { checkInitializers } from "./check-bundle.ts";
import { builtinsAsConstants } from "./cli-package/builtins.ts";
import { deferConstants } from "./cli-package/defer-constants.ts";
import { asAscii, withProcedureNames } from "./cli-package/rewrites.ts";
import { writeNpmManifest } from "./npm-package.ts";
import { repositoryManifest, repositoryRoot } from "./processes.ts";

/** The command exits before a larger heap would matter, and avoids the garbage collections of a small one. */
export const CLI_FLAGS = ["--min-semi-space-size=16"] as const;

const SOURCES = join(repositoryRoot, "packages/cli/src");

const startFromBundle: Plugin = {
  name: "start-from-bundle",
  setup(bundler) {
    bundler.onResolve({ filter: /\/from-sources\.ts$/ }, () => ({
      path: join(SOURCES, "start/from-bundle.ts"),
    }));
  },
};

/** Replaces the index of commands with its values. A new process computes them, because this one may have loaded older sources. */
async function precomputedIndex(): Promise<Plugin> {
  const print = "import(process.argv[1]).then((index) => console.log(JSON.stringify(index)))";
  const { href } = pathToFileURL(join(SOURCES, "command-index.ts"));
  const { stdout } = await promisify(execFile)(process.execPath, ["-e", print, href]);
  const lines = Object.entries(JSON.parse(stdout) as object).map(
    ([name, value]) =>
      `export const ${name} = /* @__PURE__ */ JSON.parse(${JSON.stringify(JSON.stringify(value))});`,
  );
  return {
    name: "precomputed-index",
    setup(bundler) {
      bundler.onLoad({ filter: /\bcommand-index\.ts$/ }, () => ({ contents: lines.join("\n") }));
    },
  };
}

/**
 * Builds the CLI: the small entry point pictl.mjs, and cli/program.js with all the rest. Node takes longer to resolve and link dozens
 * of chunks than to read that file, in which each constant is evaluated only when it is first read.
 *
 * @returns its source files, relative to the repository
 */
export async function buildCli(directory: string): Promise<readonly string[]> {
  const common: BuildOptions = {
    absWorkingDir: repositoryRoot,
    bundle: true,
    minifySyntax: true,
    minifyWhitespace: true,
    platform: "node",
    format: "esm",
    target: "node26",
    define: { PI_CONTROLLER_VERSION: JSON.stringify(repositoryManifest().version) },
    logLevel: "warning",
  };
  const index = await precomputedIndex();
  const entry = join(directory, "pictl.mjs");
  await build({
    ...common,
    entryPoints: [join(SOURCES, "main.ts")],
    outfile: entry,
    plugins: [builtinsAsConstants, index, startFromBundle],
  });
  writeFileSync(entry, await deferred(readFileSync(entry, "utf8"), common));
  const program = join(directory, "cli/program.js");
  const { metafile } = await build({
    ...common,
    metafile: true,
    entryPoints: [join(SOURCES, "program.ts")],
    outfile: program,
    // In a script, `import.meta` is a syntax error.
    define: { ...common.define, "import.meta.url": '""' },
    plugins: [builtinsAsConstants, index, schemasWhenUsed],
    inject: [join(import.meta.dirname, "cli-package/light-globals.ts")],
  });
  checkInitializers(program);
  const code = asAscii(await deferred(withProcedureNames(readFileSync(program, "utf8")), common));
  // Node can only save a script's code after it has run, not a module's. esbuild's own script format refuses a top-level await.
  writeFileSync(program, `(async () => { "use strict";\n${code}})();\n`);
  return Object.keys(metafile.inputs);
}

/** Writes the npm package of `pictl`, which has no dependency, into an empty directory. */
export async function buildCliPackage(directory: string): Promise<void> {
  writeNpmManifest(directory, await buildCli(join(directory, "dist")), {
    name: "@pi-controller/cli",
    description: "Controls a Pi-Controller mesh from a terminal",
    bin: { pictl: "./dist/pictl.mjs" },
    engines: { node: ">=26" },
  });
}

async function deferred(code: string, { target = [] }: BuildOptions): Promise<string> {
  const options = { minifySyntax: true, minifyWhitespace: true, treeShaking: true, target };
  return (await transform(deferConstants(code), options)).code;
}
