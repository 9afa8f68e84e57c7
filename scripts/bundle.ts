// The esbuild options that all programs for Node share. No plugin changes any code, so the tests run what is shipped.
import { join } from "node:path";
import { type BuildOptions, build, type Metafile } from "esbuild";
import { checkInitializers } from "./check-bundle.ts";
import { repositoryManifest, repositoryRoot } from "./processes.ts";

const NODE_HTTP = join(import.meta.dirname, "node-http.ts");

/** For libraries that are CommonJS inside. */
const REQUIRE = 'const require=process.getBuiltinModule("node:module").createRequire(import.meta.url);';

/** The files that decide how `bundle` works. */
export const BUNDLER_SOURCES = "scripts/{bundle,check-bundle,node-http}.ts";

/** Writes ES modules that end in `.mjs`. Paths, also those in the result, are relative to the repository. */
export async function bundle(options: BuildOptions): Promise<Metafile> {
  const { metafile } = await build({
    absWorkingDir: repositoryRoot,
    bundle: true,
    // Identifiers are not minified, since names shown in errors and logs would have to be restored at run time.
    minifySyntax: true,
    minifyWhitespace: true,
    platform: "node",
    format: "esm",
    target: "node26",
    outExtension: { ".js": ".mjs" },
    logLevel: "warning",
    ...options,
    alias: { http: NODE_HTTP, "node:http": NODE_HTTP, ...options.alias },
    banner: { js: `${options.banner?.js ?? ""}${REQUIRE}` },
    define: {
      __dirname: "import.meta.dirname",
      PI_CONTROLLER_VERSION: JSON.stringify(repositoryManifest().version),
      ...options.define,
    },
    metafile: true,
  });
  if (options.splitting !== true)
    for (const file of Object.keys(metafile.outputs)) checkInitializers(join(repositoryRoot, file));
  return metafile;
}

/** The source files that have code in these bundles. */
export function sourcesIn(...bundles: readonly Metafile[]): string[] {
  return bundles.flatMap(({ outputs }) =>
    Object.values(outputs).flatMap(({ inputs }) => Object.keys(inputs)),
  );
}
