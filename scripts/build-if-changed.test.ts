import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it, onTestFinished, vi } from "vitest";
import { buildIfChanged, builtFrom } from "./build-if-changed.ts";
import { fingerprintOf } from "./fingerprint.ts";

/** A project whose build copies its only source file. */
function createProject() {
  const root = mkdtempSync(join(tmpdir(), "pi-controller-build-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, "src/deep"), { recursive: true });
  const [source, directory] = [join(root, "src/deep/main.ts"), join(root, "dist")];
  const edit = (text: string): void => writeFileSync(source, text);
  edit("first");
  const build = vi.fn(async (): Promise<void> => {
    await nextTurn();
    writeFileSync(join(directory, "main.js"), readFileSync(source));
  });
  const sources = (): string => fingerprintOf(["src/**/*"], root);
  const run = (): Promise<void> =>
    buildIfChanged({ what: "the example", directory, keep: ["kept"], sources, build });
  return {
    build,
    directory,
    edit,
    run,
    result: (): string => readFileSync(join(directory, "main.js"), "utf8"),
  };
}

it("builds again after a source file has changed", async () => {
  const { edit, result, run } = createProject();
  await run();
  edit("second");
  await run();
  expect(result()).toBe("second");
});

it("builds once for two callers that arrive together", async () => {
  const { build, run } = createProject();
  await Promise.all([run(), run()]);
  expect(build).toHaveBeenCalledOnce();
});

it("does not take an interrupted build for a finished one", async () => {
  const { build, directory, edit, run } = createProject();
  await run();
  edit("second");
  build.mockRejectedValueOnce(new Error("interrupted"));
  await expect(run()).rejects.toThrow("interrupted");
  expect(builtFrom(directory)).toBeUndefined();
});

it("does not reuse a build during which a source file changed", async () => {
  const { build, directory, edit, run } = createProject();
  build.mockImplementationOnce(async () => edit("second"));
  await run();
  expect(builtFrom(directory)).toBeUndefined();
});

it("removes old results, except those of another build", async () => {
  const { directory, run } = createProject();
  for (const name of ["old", "kept"]) mkdirSync(join(directory, name), { recursive: true });
  await run();
  expect(readdirSync(directory).sort()).toEqual([".sources", "kept", "main.js"]);
});
