import { execFile } from "node:child_process";
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { build } from "esbuild";
import { beforeAll, expect, it, onTestFinished } from "vitest";

const NOBODY = 65_534;
/** Its function `more` is large, and only compiled if the script gets an argument. */
const scriptOf = (version: string): string =>
  `function more() { ${"Math.abs(1);".repeat(1_000)} } if (process.argv[3]) more(); process.stdout.write("${version}");`;

/** Bundled, because stripping its types at each start would take most of the tests' time. */
let loader: string;

beforeAll(async () => {
  const contents =
    'import { runRootScript } from "./root-loader.ts"; runRootScript(process.argv[1], process.argv[2]);';
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: import.meta.dirname },
    bundle: true,
    platform: "node",
    write: false,
  });
  loader = outputFiles[0]?.text ?? "";
});

function setUp() {
  const directory = mkdtempSync(join(tmpdir(), "root-loader-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const [script, cache] = [join(directory, "helper.js"), join(directory, "cache")];
  writeFileSync(script, scriptOf("old"));
  mkdirSync(cache, { mode: 0o700 });
  const run = async (...args: string[]): Promise<string> =>
    (await promisify(execFile)(process.execPath, ["-e", loader, script, cache, ...args])).stdout;
  return { cache, cacheFile: join(cache, "helper"), run, script };
}

it("replaces the cache only after a start that has compiled more code", async () => {
  const { cacheFile, run } = setUp();
  await run();
  const first = statSync(cacheFile);
  await run("more");
  const second = statSync(cacheFile);
  await run();
  expect(second.size).toBeGreaterThan(first.size);
  expect(statSync(cacheFile).ino).toBe(second.ino);
});

it("runs an upgraded script, even if it is as long as the cached one", async () => {
  const { run, script } = setUp();
  await run();
  writeFileSync(script, scriptOf("new"));
  expect(await run()).toBe("new");
});

it("replaces a damaged cache", async () => {
  const { cacheFile, run } = setUp();
  await run();
  truncateSync(cacheFile, 100);
  expect(await run()).toBe("old");
  expect(statSync(cacheFile).size).toBeGreaterThan(100);
});

it.each<[string, (cache: string) => void]>([
  ["is missing", (cache) => rmSync(cache, { recursive: true })],
  ["can be written by its group", (cache) => chmodSync(cache, 0o770)],
  [
    "is a link",
    (cache) => {
      renameSync(cache, `${cache}.real`);
      symlinkSync(`${cache}.real`, cache);
    },
  ],
])("runs without a cache if the directory %s", async (_what, change) => {
  const { cache, cacheFile, run } = setUp();
  change(cache);
  expect([await run(), existsSync(cacheFile)]).toEqual(["old", false]);
});

it.runIf(process.geteuid?.() === 0)("runs without a cache if the directory is another user's", async () => {
  const { cache, cacheFile, run } = setUp();
  chownSync(cache, NOBODY, NOBODY);
  expect([await run(), existsSync(cacheFile)]).toEqual(["old", false]);
});
