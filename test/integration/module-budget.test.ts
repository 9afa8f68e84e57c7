// Every module that a member loads at its start costs time then, and memory for as long as it runs.
// Features: all
import { readFileSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import type { Metafile } from "esbuild";
import { afterEach, expect, it } from "vitest";
import { bundleDirectory, repositoryRoot } from "../../scripts/processes.ts";
import { nodeOf } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";

const RECORD = join(import.meta.dirname, "module-budget.json");
/** Modules allowed beyond the record, so that splitting a file needs no new one. A feature or a library has more. */
const ALLOWANCE = 15;

/** The number of modules, by package. */
type Counts = Readonly<Record<string, number>>;

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

/** Starts a member of the bundle. @returns the files that it has loaded once it serves, relative to the repository */
async function filesLoadedAtStart(setUp?: (peer: PeerProcess) => Promise<void>): Promise<string[]> {
  const [founder] = await startMesh(cleanup, 1);
  await setUp?.(founder);
  await founder.kill("SIGTERM");
  const list = join(cleanup.temporaryDirectory(), "loaded");
  const hook = join(repositoryRoot, "test/support/list-loaded-files.ts");
  cleanup.peer(
    await PeerProcess.start({
      name: founder.name,
      dataDirectory: founder.dataDirectory,
      flags: ["--no-mdns"],
      env: { NODE_OPTIONS: `--import ${JSON.stringify(hook)}`, LOADED_FILES: list },
    }),
  );
  return readFileSync(list, "utf8")
    .split("\n")
    .filter((path) => path !== "")
    .map((path) => relative(repositoryRoot, path));
}

/** The source modules that have code in these files of the bundle. */
function modulesIn(files: readonly string[]): string[] {
  const { outputs } = JSON.parse(readFileSync(join(bundleDirectory, "meta.json"), "utf8")) as Metafile;
  return files
    .flatMap((file) => Object.entries(outputs[file]?.inputs ?? {}))
    .filter(([, { bytesInOutput }]) => bytesInOutput > 0)
    .map(([source]) => source);
}

function countModules(files: readonly string[]): Counts {
  const packages = modulesIn(files).map(packageOf).sort();
  return Object.fromEntries(
    [...Map.groupBy(packages, (name) => name)].map(([name, all]) => [name, all.length]),
  );
}

function packageOf(source: string): string {
  if (source.startsWith("builtin")) return "node";
  const library = /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(source)?.[1];
  return library ?? source.replace(/\/src\/.*/, "");
}

function total(counts: Counts): number {
  return Object.values(counts).reduce((sum, count) => sum + count, 0);
}

function describeGrowth(recorded: Counts, loaded: Counts): string {
  return [
    `A member loads ${total(loaded)} modules at its start; ${total(recorded)} are recorded. These packages have grown:`,
    ...Object.entries(loaded)
      .filter(([name, count]) => count > (recorded[name] ?? 0))
      .map(([name, count]) => `  ${name}: ${recorded[name] ?? 0} -> ${count}`),
    "Load what an idle peer does not need with import(). If it needs all of it, update the record:",
    "  UPDATE_BUDGET=1 npm test -- integration module-budget",
  ].join("\n");
}

it("a member loads no more modules at startup than its budget allows", async () => {
  const loaded = countModules(await filesLoadedAtStart());
  expect(Object.keys(loaded)).toEqual(expect.arrayContaining(["libp2p", "packages/features/pins"]));
  if (process.env.UPDATE_BUDGET === "1") writeFileSync(RECORD, `${JSON.stringify(loaded, undefined, 2)}\n`);
  const recorded = JSON.parse(readFileSync(RECORD, "utf8")) as Counts;
  expect(total(loaded), describeGrowth(recorded, loaded)).toBeLessThanOrEqual(total(recorded) + ALLOWANCE);
});

it("a member with a plain switch and rule loads no formulas, sequences, PID control or presses", async () => {
  const files = await filesLoadedAtStart(async (peer) => {
    await peer.send("POST", "/api/v2/devices", {
      name: "lamp",
      node: await nodeOf(peer),
      kind: "switch",
      gpio: 17,
    });
    await peer.send("POST", "/api/v2/rules", {
      name: "tell",
      when: { type: "change", device: "lamp" },
      actions: [{ type: "alert", title: "Switched" }],
    });
  });
  const modules = modulesIn(files);
  const unused =
    /\/(formula\/|local\/mqtt\/|local\/script\/|sequence-rule|pid\.ts|proportional-law|press-detector)/;
  expect(modules.filter((path) => /local-(devices|rules)\.ts/.test(path))).toHaveLength(2);
  expect(modules.filter((path) => unused.test(path))).toEqual([]);
});
