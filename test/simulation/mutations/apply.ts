import { registerHooks } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { Mutation } from "./mutation.ts";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
/** Exit code of a process that never loaded the file to mutate, so that its results are meaningless. */
const NOT_LOADED = 70;

/** Where the file of a mutation is. */
export function fileOf({ file }: Pick<Mutation, "file">): URL {
  return pathToFileURL(`${ROOT}${file}`);
}

/** @throws Error unless the text occurs exactly once, since the change would be missing or ambiguous */
export function mutate({ name, file, find, replace }: Mutation, source: string): string {
  const count = source.split(find).length - 1;
  if (count !== 1) {
    throw new Error(`The mutation ${name} does not fit: its text is in ${file} ${count} times, not once`);
  }
  // A function, so that `$` is not treated as a replacement pattern.
  return source.replace(find, () => replace);
}

/**
 * Makes later imports of the mutation's file load the mutated source, before types are stripped. Call it before importing
 * any product code. A process that exits without loading the file fails.
 */
export function applyMutation(mutation: Mutation): void {
  const target = fileOf(mutation).href;
  let isLoaded = false;
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      if (url !== target) return loaded;
      isLoaded = true;
      return { ...loaded, source: mutate(mutation, textOf(loaded.source)) };
    },
  });
  process.on("exit", () => {
    if (isLoaded) return;
    process.stderr.write(
      `The mutation ${mutation.name} was never loaded: nothing imports ${mutation.file}\n`,
    );
    process.exitCode = NOT_LOADED;
  });
}

function textOf(source: string | ArrayBuffer | NodeJS.TypedArray | undefined | null): string {
  return typeof source === "string" ? source : new TextDecoder().decode(source ?? undefined);
}
