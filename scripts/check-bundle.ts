import { readFileSync } from "node:fs";

/** In a bundle of one file, esbuild wraps each module that an `import()` reaches in such a function. */
const INITIALIZER = /\b(init_\w+)=__esm\(\{(?:async)?"([^"]+)"/g;

/**
 * Guards against a defect of esbuild, which can drop the call that initializes a module when it is reached through `export *`.
 * The module's constants are then undefined at run time.
 *
 * @param file a bundle whose identifiers are not minified
 * @throws Error that names the modules that are never initialized
 */
export function checkInitializers(file: string): void {
  const code = readFileSync(file, "utf8");
  const called = new Set(code.match(/\binit_\w+(?=\(\))/g));
  const missed = [...code.matchAll(INITIALIZER)].filter(([, name = ""]) => !called.has(name));
  if (missed.length === 0) return;
  const modules = missed.map(([, , path]) => path).join(", ");
  throw new Error(`${file} never initializes ${modules}. Import it directly, and not through "export *"`);
}
