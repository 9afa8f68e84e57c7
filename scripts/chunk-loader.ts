// Bundled into dist/peer.mjs: runs the scripts that chunk-scripts.ts makes.
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Script } from "node:vm";

/** What the code of a chunk uses in place of `import`, `import()` and `import.meta`. */
interface Bundle {
  readonly load: (chunk: string) => unknown;
  readonly importChunk: (chunk: string) => Promise<unknown>;
  readonly importModule: (specifier: string) => Promise<unknown>;
  readonly meta: Pick<ImportMeta, "dirname" | "filename" | "url">;
}

/** Evaluates a chunk, and returns its exports. */
type ChunkFunction = (bundle: Bundle, require: NodeJS.Require, directory: string) => unknown;

export interface ChunkLoaderOptions {
  /** The bundle's directory. */
  readonly directory: string;
  /** The script of each chunk that is not in `chunks/NAME.js`, relative to `directory`. */
  readonly layerOf: Readonly<Record<string, string>>;
  /** @param isLayer whether the script is one of those in `layerOf` */
  readonly compile: (path: string, isLayer: boolean) => Script;
}

/** Evaluates each chunk of a bundle once, when it is first needed. */
export class ChunkLoader {
  readonly #options: ChunkLoaderOptions;
  readonly #unevaluated = new Map<string, () => unknown>();
  readonly #exports = new Map<string, unknown>();
  readonly #errors = new Map<string, unknown>();

  constructor(options: ChunkLoaderOptions) {
    this.#options = options;
  }

  /**
   * @returns the chunk's exports; for the program's entry point, a promise that settles when it has run
   * @throws what the chunk threw when it was evaluated, as an ES module does, or an error if its script is missing or belongs to another version
   */
  load(chunk: string): unknown {
    if (this.#exports.has(chunk)) return this.#exports.get(chunk);
    if (this.#errors.has(chunk)) throw this.#errors.get(chunk);
    if (!this.#unevaluated.has(chunk)) this.#read(chunk);
    const evaluate = this.#unevaluated.get(chunk);
    if (evaluate === undefined)
      throw new Error(`The program's files have changed, and no longer contain ${chunk}`);
    try {
      const exports = evaluate();
      this.#exports.set(chunk, exports);
      return exports;
    } catch (error) {
      this.#errors.set(chunk, error);
      throw error;
    } finally {
      this.#unevaluated.delete(chunk);
    }
  }

  #read(chunk: string): void {
    const { compile, directory, layerOf } = this.#options;
    const layer = layerOf[chunk];
    const filename = join(directory, layer ?? `chunks/${chunk}.js`);
    const script = compile(filename, layer !== undefined);
    const functions = script.runInThisContext() as Readonly<Record<string, ChunkFunction>>;
    const bundle: Bundle = {
      load: (name) => this.load(name),
      // As with `import()`, the caller goes on before the chunk runs.
      importChunk: (name) => Promise.resolve().then(() => this.load(name)),
      importModule,
      meta: { filename, dirname: dirname(filename), url: pathToFileURL(filename).href },
    };
    const require = createRequire(filename);
    for (const [name, run] of Object.entries(functions)) {
      this.#unevaluated.set(name, () => run(bundle, require, bundle.meta.dirname));
    }
  }
}

/** Like `import()`, which reads every property of a built-in module: for `node:http`, that loads all of `fetch`. */
async function importModule(specifier: string): Promise<unknown> {
  const builtin = process.getBuiltinModule(specifier);
  if (builtin === undefined) return import(specifier);
  return Object.create(builtin, { default: { value: builtin } });
}
