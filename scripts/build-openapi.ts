// Builds the OpenAPI document, unless it is there for these sources.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { OpenApiDocument } from "../packages/edges/http/src/openapi/document.ts";
import { buildIfChanged } from "./build-if-changed.ts";
import { fingerprintOf } from "./fingerprint.ts";
import { nodeCommand, repositoryRoot, run } from "./processes.ts";

/** Has `v2.json`. A peer that runs from a checkout reads it here. */
export const openApiDirectory = join(repositoryRoot, "node_modules", ".cache", "openapi");

export const OPENAPI_SOURCES: readonly string[] = [
  "{peer,packages/*,packages/*/*}/src/**/*",
  "scripts/openapi/*",
  "scripts/build-openapi.ts",
  "{package.json,pnpm-lock.yaml}",
];

/** @throws Error when the build fails */
export function buildOpenApi(): Promise<void> {
  return buildIfChanged({
    directory: openApiDirectory,
    sources: () => fingerprintOf(OPENAPI_SOURCES),
    async build() {
      // A process of its own, because the contracts must not have been loaded yet.
      const hook = ["--import", "./scripts/openapi/source-notes.ts"];
      const code = await run([...nodeCommand, ...hook, "scripts/openapi/write.ts", openApiDirectory]);
      if (code !== 0) throw new Error("The OpenAPI document failed to build: see above.");
    },
  });
}

/** The document for the current sources. */
export async function loadPublicDocument(): Promise<OpenApiDocument> {
  await buildOpenApi();
  return JSON.parse(readFileSync(join(openApiDirectory, "v2.json"), "utf8")) as OpenApiDocument;
}

if (import.meta.main) await buildOpenApi();
