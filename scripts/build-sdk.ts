// Makes packages/client a package that programs outside of this repository can install without a registry.
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { build } from "esbuild";
import { writeNpmManifest } from "./npm-package.ts";
import { repositoryRoot } from "./processes.ts";
import { runProgram } from "./programs.ts";
import { readManifest } from "./workspace/packages.ts";

const clientDirectory = join(repositoryRoot, "packages", "client");
const ENTRIES = ["index", "failover", "node", "procedures"].map((name) =>
  join(clientDirectory, "src", `${name}.ts`),
);
const TSC = join(import.meta.dirname, "node_modules", "typescript", "bin", "tsc");

/** Writes the SDK's package into an empty directory: compiled files, their types, and zod, which both refer to. */
export async function buildSdkPackage(directory: string): Promise<void> {
  const { metafile } = await build({
    absWorkingDir: repositoryRoot,
    entryPoints: ENTRIES,
    outdir: join(directory, "dist"),
    bundle: true,
    // So that all entry points share one error class.
    splitting: true,
    format: "esm",
    platform: "neutral",
    target: "es2023",
    external: ["zod", "node:*"],
    metafile: true,
    logLevel: "warning",
  });
  await writeTypes(join(directory, "dist", "types"));
  const zod = realpathSync(join(clientDirectory, "node_modules", "zod"));
  cpSync(zod, join(directory, "node_modules", "zod"), {
    recursive: true,
    filter: (path) => path !== join(zod, "src"),
  });
  writeNpmManifest(directory, Object.keys(metafile.inputs), {
    name: "@pi-controller/client",
    description: "A typed client for the API of a Pi-Controller mesh",
    exports: sdkExports("."),
    dependencies: { zod: readManifest(join(clientDirectory, "package.json")).dependencies["zod"] },
    bundleDependencies: ["zod"],
  });
}

/** The `exports` of a package.json. @param directory of the built package, relative to that file */
export function sdkExports(directory: string): Record<string, { types: string; default: string }> {
  const filesOf = (entry: string) => ({
    types: `${directory}/dist/types/packages/client/${entry}.d.ts`,
    default: `${directory}/dist/${entry}.js`,
  });
  return {
    ".": filesOf("index"),
    "./failover": filesOf("failover"),
    "./node": filesOf("node"),
    "./procedures": filesOf("procedures"),
  };
}

/** Compiles only the files that the SDK imports. `tsc -b` would compile every feature, which is too much for a Pi. */
async function writeTypes(directory: string): Promise<void> {
  const emitted = mkdtempSync(join(tmpdir(), "pi-controller-types-"));
  const tsc = async (files: readonly string[], ...flags: readonly string[]): Promise<string> => {
    const config = {
      extends: join(repositoryRoot, "tsconfig.base.json"),
      // Type checking is the job of `npm run check`.
      compilerOptions: {
        noCheck: true,
        composite: false,
        incremental: false,
        tsBuildInfoFile: null,
        rootDir: repositoryRoot,
        outDir: emitted,
        types: [],
        lib: ["ES2024", "ESNext.Disposable", "DOM"],
      },
      files,
    };
    writeFileSync(join(emitted, "tsconfig.json"), JSON.stringify(config));
    const command = [process.execPath, TSC, "--project", emitted, "--singleThreaded", ...flags];
    const { code, stderr, stdout } = await runProgram(command, {
      directory: repositoryRoot,
      debianPackage: "nodejs",
    });
    if (code !== 0) throw new Error(`The SDK's types failed to build:\n${stdout.toString()}${stderr}`);
    return stdout.toString();
  };
  try {
    // tsc writes nothing for the files of other packages, unless they are listed.
    const imported = (await tsc(ENTRIES, "--listFilesOnly")).trim().split("\n");
    await tsc(imported.filter((file) => !relative(repositoryRoot, file).includes("node_modules")));
    copyTypes(emitted, directory);
  } finally {
    rmSync(emitted, { recursive: true, force: true });
  }
}

/** Copies the declarations that the entry points refer to, and replaces the names of our packages in them with paths. */
function copyTypes(emitted: string, directory: string): void {
  const placeOf = (source: string) =>
    join(directory, relative(repositoryRoot, source).replace("/src/", "/").replace(/\.ts$/, ".d.ts"));
  const sources = new Set(ENTRIES);
  for (const source of sources) {
    const declaration = join(emitted, relative(repositoryRoot, source).replace(/\.ts$/, ".d.ts"));
    const text = readFileSync(declaration, "utf8").replaceAll(
      /(\bfrom |\bimport\()"([^"]+)"/g,
      (whole, before: string, specifier: string) => {
        const target = sourceOf(specifier, source);
        if (target === undefined) return whole;
        sources.add(target);
        const path = relative(dirname(placeOf(source)), placeOf(target)).replace(/\.d\.ts$/, ".js");
        return `${before}"${path.startsWith(".") ? path : `./${path}`}"`;
      },
    );
    mkdirSync(dirname(placeOf(source)), { recursive: true });
    writeFileSync(placeOf(source), text);
  }
}

/** @returns undefined for a third-party package */
function sourceOf(specifier: string, from: string): string | undefined {
  if (specifier.startsWith(".")) return join(dirname(from), specifier);
  const [, name, path = ""] = /^@pi-controller\/([^/]+)(\/.+)?$/.exec(specifier) ?? [];
  if (name === undefined) return undefined;
  const folders = ["packages", "packages/core", "packages/features"].map((each) =>
    join(repositoryRoot, each, name),
  );
  const folder = folders.find((each) => existsSync(join(each, "package.json")));
  if (folder === undefined) throw new Error(`There is no package ${specifier}`);
  const source = readManifest(join(folder, "package.json")).exports[`.${path}`];
  if (source === undefined) throw new Error(`${specifier} is not exported`);
  return join(folder, source);
}
