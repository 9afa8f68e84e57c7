import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Plugin } from "esbuild";

const ALLOW_LIST = join(import.meta.dirname, "../peer/src/helper/allow-list.ts");

/** Writes the actions' names into the helper's action-sets.ts. With `deferConstants`, a set is then evaluated at its first call. */
export const actionsWhenUsed: Plugin = {
  name: "actions-when-used",
  setup(build) {
    build.onLoad({ filter: /\/peer\/src\/helper\/action-sets\.ts$/ }, async () => {
      // In a new process, because this one may have loaded older sources.
      const { stdout } = await promisify(execFile)(process.execPath, [import.meta.filename]);
      return { contents: stdout, loader: "js" };
    });
  },
};

async function generateActionSets(): Promise<string> {
  const { actionSets } = await import("../peer/src/helper/action-sets.ts");
  const origins = await importsOf(ALLOW_LIST);
  const imports: string[] = [];
  const entries: string[] = [];
  for (const { load, names } of actionSets) {
    const origin = origins.get(load());
    if (origin === undefined) throw new Error(`${ALLOW_LIST} must import the set with ${names[0]}`);
    imports.push(`import { ${origin.name} } from "${origin.specifier}";`);
    entries.push(`{ names: ${JSON.stringify(names)}, load: () => ${origin.name} }`);
  }
  return [...imports, `export const actionSets = [${entries.join()}];`].join("\n");
}

interface Origin {
  readonly specifier: string;
  readonly name: string;
}

/** Maps each export of the modules that `file` imports to its origin. */
async function importsOf(file: string): Promise<ReadonlyMap<unknown, Origin>> {
  const origins = new Map<unknown, Origin>();
  for (const [, specifier = ""] of readFileSync(file, "utf8").matchAll(/ from "(.+)";$/gm)) {
    const module = (await import(createRequire(file).resolve(specifier))) as object;
    for (const [name, value] of Object.entries(module)) origins.set(value, { specifier, name });
  }
  return origins;
}

if (import.meta.main) console.log(await generateActionSets());
