// Follows the imports of the demo and the builds. Mistakes in them show only in a fresh clone, or after a particular edit.
import { globSync, readFileSync } from "node:fs";
import { findPackageJSON, isBuiltin } from "node:module";
import { build, type Metafile, type Plugin } from "esbuild";
import { beforeAll, expect, it } from "vitest";
import { MANUAL_SOURCES, UI_SOURCES } from "./build-ui.ts";
import { DEMO_SOURCES } from "./demo/build.ts";
import { repositoryRoot } from "./processes.ts";

const UI = [
  "ui/vite.config.ts",
  "ui/src/main.ts",
  "ui/src/start/inline.ts",
  "ui/src/offline/worker/worker.ts",
];
const MANUAL = ["manual/src/build.ts"];
const DEMO_PEER = ["peer-entry", "peer-program", "preparation"].map((name) => `scripts/demo/${name}.ts`);
const PROGRAMS = [
  "scripts/start.ts",
  "scripts/build-clients.ts",
  "scripts/demo/main.ts",
  "scripts/install/build.ts",
  "scripts/install/upgrade.ts",
  "scripts/openapi/write.ts",
  "test/k3s/main.ts",
];

const onlyOwnCode: Plugin = {
  name: "only-own-code",
  setup(bundler) {
    bundler.onResolve({ filter: /^[^.]/ }, ({ path }) =>
      path.startsWith("@pi-controller/") ? undefined : { external: true },
    );
  },
};

/** The repository's files that the entry points reach, with their imports. */
let inputs: Metafile["inputs"];

beforeAll(async () => {
  const entryPoints = [...PROGRAMS, ...DEMO_PEER, ...MANUAL, ...UI];
  const { metafile } = await build({
    absWorkingDir: repositoryRoot,
    stdin: {
      contents: entryPoints.map((file) => `import("./${file}");`).join(""),
      resolveDir: repositoryRoot,
    },
    bundle: true,
    format: "esm",
    loader: { ".css": "empty" },
    plugins: [onlyOwnCode],
    metafile: true,
    write: false,
  });
  inputs = metafile.inputs;
});

function reachedFrom(entryPoints: readonly string[]): string[] {
  const files = new Set(entryPoints);
  for (const file of files) {
    for (const { external, path } of inputs[file]?.imports ?? []) if (!external) files.add(path);
  }
  return [...files];
}

/** Whether `file` can import `specifier` after `pnpm install --prod`. */
function isInstalled(specifier: string, file: string): boolean {
  if (specifier.startsWith(".") || specifier === "<runtime>" || isBuiltin(specifier)) return true;
  const { dependencies, name, optionalDependencies } = JSON.parse(
    readFileSync(findPackageJSON(`../${file}`, import.meta.url) ?? "", "utf8"),
  ) as { name: string; dependencies?: object; optionalDependencies?: object };
  const installed = [name, ...Object.keys({ ...dependencies, ...optionalDependencies })];
  return installed.some((each) => `${specifier}/`.startsWith(`${each}/`));
}

it("the demo and ./install import no development dependency", () => {
  const missing = Object.entries(inputs).flatMap(([file, { imports }]) =>
    imports
      .map(({ original, path }) => original ?? path)
      .filter((specifier) => !isInstalled(specifier, file))
      .map((specifier) => `${file} imports ${specifier}`),
  );
  expect(missing).toEqual([]);
});

it.each([
  ["the web UI", UI, UI_SOURCES],
  ["the manual", MANUAL, MANUAL_SOURCES],
  ["the demo's peer", DEMO_PEER, DEMO_SOURCES],
])("the fingerprint of %s covers every file that it imports", (_what, entryPoints, patterns) => {
  const covered = new Set(globSync(patterns, { cwd: repositoryRoot }));
  expect(reachedFrom(entryPoints).filter((file) => !covered.has(file))).toEqual([]);
});
