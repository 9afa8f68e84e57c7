import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { componentsIn, licenceText } from "./package/components.ts";
import { repositoryManifest, repositoryRoot } from "./processes.ts";

const INTRODUCTION =
  "This package is under the Apache License 2.0: see LICENSE. It includes the software below.";

/**
 * Completes a built package with its package.json and licences.
 *
 * @param bundled the source files of its bundles, relative to the repository
 */
export function writeNpmManifest(
  directory: string,
  bundled: readonly string[],
  { name, ...fields }: Readonly<Record<string, unknown>> & { readonly name: string },
): void {
  const { version } = repositoryManifest();
  const manifest = { name, version, license: "Apache-2.0", type: "module", ...fields };
  writeFileSync(join(directory, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);
  copyFileSync(join(repositoryRoot, "LICENSE"), join(directory, "LICENSE"));
  writeFileSync(join(directory, "dist", "licences.txt"), licenceText(INTRODUCTION, componentsIn(bundled)));
}
