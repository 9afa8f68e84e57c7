import { globSync } from "node:fs";
import { join } from "node:path";
import { placesInSource } from "../../../manual/src/places.ts";

/** Every page of a release's manual for users, and every heading that its product links to. */
export function recordManual({ tree }: { readonly tree: string }): Promise<readonly string[]> {
  const pages = globSync("**/*.md", { cwd: join(tree, "docs") }).map((file) =>
    file.replace(/\.md$/, "").replace(/README$/, "index"),
  );
  const linked = placesInSource(tree).map(({ text }) => text);
  return Promise.resolve(
    [...new Set([...pages, ...linked])].filter((place) => !place.startsWith("internals/")).sort(),
  );
}
