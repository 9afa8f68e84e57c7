import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Metafile } from "esbuild";
import { repositoryRoot } from "./processes.ts";

/**
 * A CommonJS module loaded with `import()` becomes a separate chunk with only a default export, so named imports would be
 * undefined, but only in the bundle.
 *
 * @throws Error that names the import
 */
export function refuseNamesOfCommonJs({ inputs }: Metafile): void {
  for (const [file, { imports }] of Object.entries(inputs)) {
    for (const { kind, path, original = path } of imports) {
      if (kind !== "dynamic-import" || inputs[path]?.format !== "cjs") continue;
      const named = new RegExp(
        `(?<!\\{\\s*default(: \\w+)?,?\\s*\\} = await )\\bimport\\("${original.replace(/\W/g, "\\$&")}"\\)`,
      );
      if (named.test(readFileSync(join(repositoryRoot, file), "utf8"))) {
        throw new Error(`${file}: use only the default export of import("${original}"), which is CommonJS`);
      }
    }
  }
}
