// esbuild makes a chunk for each combination of entry points that share code, which gives a peer 150 files to load at its
// start. Node resolves, reads and links each of them, so the build merges them into a few.
import { readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { type BuildOptions, build, type Metafile, type Plugin } from "esbuild";

type Outputs = Metafile["outputs"];

export interface MergeOptions {
  /** The source file of the program's entry point. */
  readonly main: string;
  /**
   * Each layer becomes one chunk, named by its key, with the code that its entry points need and earlier layers lack.
   * Code that only `others` need stays in separate chunks.
   */
  readonly layers: Readonly<Record<string, Layer>>;
  /** The options that the chunks were built with. */
  readonly options: BuildOptions & {
    readonly absWorkingDir: string;
    readonly banner: { readonly js: string };
  };
}

interface Layer {
  /** Source files that a member loads at its start. */
  readonly atStart: readonly string[];
  /** Source files of other commands and stages. They load this layer, but no later one. */
  readonly others: readonly string[];
}

/**
 * Merges the chunks that a member loads at its start, and updates `outputs` to match. Each merged chunk is replaced by a
 * file that re-exports its names, so chunks that are loaded later need no change.
 *
 * @throws Error if a listed source file is not an entry point of the bundle
 */
export async function mergeChunks(outputs: Outputs, { layers, main, options }: MergeOptions): Promise<void> {
  const program = outputOf(outputs, main);
  const left = importedBy(
    outputs,
    Object.values(layers).flatMap(({ atStart }) => atStart),
  );
  left.delete(program);
  const replaced = new Set<string>();
  for (const [name, { atStart, others }] of Object.entries(layers)) {
    const chunks = [...importedBy(outputs, [...atStart, ...others])].filter((chunk) => left.delete(chunk));
    const merged = join(dirname(program), "chunks", `${name}.mjs`);
    for (const chunk of chunks) replaced.add(chunk);
    const source = chunks.map((chunk) => exportsOf(outputs, chunk)).join("\n");
    await link(merged, source, replaced, options);
    outputs[merged] = { bytes: 0, imports: [], exports: [], inputs: {} };
    for (const chunk of chunks) redirect(outputs, chunk, merged, options.absWorkingDir);
  }
  await link(program, readFileSync(join(options.absWorkingDir, program), "utf8"), replaced, options);
}

function outputOf(outputs: Outputs, source: string): string {
  const output = Object.keys(outputs).find((file) => outputs[file]?.entryPoint === source);
  if (output === undefined) throw new Error(`${source} is not an entry point of the bundle`);
  return output;
}

/** The outputs that loading these entry points evaluates, in the order in which it does. */
function importedBy(outputs: Outputs, sources: readonly string[]): Set<string> {
  const seen = new Set<string>();
  const ordered = new Set<string>();
  const visit = (file: string) => {
    if (seen.has(file)) return;
    seen.add(file);
    for (const { external, kind, path } of outputs[file]?.imports ?? []) {
      if (kind === "import-statement" && external !== true) visit(path);
    }
    ordered.add(file);
  };
  for (const source of sources) visit(outputOf(outputs, source));
  return ordered;
}

/** Contains the chunk's hash, so that a peer whose files are being upgraded cannot link to other code of the same name. */
function aliasOf(chunk: string, name: string): string {
  return `${name}$${basename(chunk, ".mjs").split("-").at(-1)}`;
}

function exportsOf(outputs: Outputs, chunk: string): string {
  const names = (outputs[chunk]?.exports ?? []).map((name) => `${name} as ${aliasOf(chunk, name)}`);
  return `export{${names.join()}}from"./${basename(chunk)}";`;
}

function redirect(outputs: Outputs, chunk: string, merged: string, root: string): void {
  const { [chunk]: from, [merged]: to } = outputs;
  if (from === undefined || to === undefined) throw new Error(`${chunk} is not part of the bundle`);
  const names = from.exports.map((name) => `${aliasOf(chunk, name)} as ${name}`);
  writeFileSync(join(root, chunk), `export{${names.join()}}from"./${basename(merged)}";\n`);
  Object.assign(to.inputs, from.inputs);
  to.bytes += from.bytes;
  from.inputs = {};
}

/** Writes `source` to `file`, together with the chunks of `inlined` that it imports statically. */
async function link(
  file: string,
  source: string,
  inlined: ReadonlySet<string>,
  options: MergeOptions["options"],
): Promise<void> {
  const { absWorkingDir: root, banner } = options;
  const outfile = join(root, file);
  const onlyInlined: Plugin = {
    name: "only-inlined",
    setup(bundler) {
      bundler.onResolve({ filter: /^/ }, ({ kind, path, resolveDir }) => {
        if (!path.startsWith(".")) return { path, external: true };
        const target = join(resolveDir, path);
        if (kind === "import-statement" && inlined.has(relative(root, target))) return { path: target };
        return { path: `./${relative(dirname(outfile), target)}`, external: true };
      });
      bundler.onLoad({ filter: /^/ }, ({ path }) => ({
        contents: readFileSync(path, "utf8").replace(banner.js, ""),
      }));
    },
  };
  await build({
    ...options,
    stdin: { contents: source.replace(banner.js, ""), resolveDir: dirname(outfile) },
    outfile,
    plugins: [onlyInlined],
    // One of koa's dependencies has one, which uses only its own names.
    logOverride: { "direct-eval": "silent" },
  });
}
