import { runInNewContext } from "node:vm";
import { build, type Plugin } from "esbuild";
import { expect, it } from "vitest";
import { builtinsAsConstants } from "./builtins.ts";
import { deferConstants } from "./defer-constants.ts";
import { asAscii } from "./rewrites.ts";

/** Bundles and runs these modules, starting with `main`. @returns what they passed to `log`, and the built-in modules that they loaded */
async function logOf(modules: Readonly<Record<string, string>>, rewrite = deferConstants): Promise<unknown> {
  const inMemory: Plugin = {
    name: "in-memory",
    setup(bundler) {
      bundler.onResolve({ filter: /.*/ }, ({ path }) => ({ path, namespace: "memory" }));
      bundler.onLoad({ filter: /.*/ }, ({ path }) => ({ contents: modules[path] ?? "" }));
    },
  };
  const { outputFiles } = await build({
    stdin: { contents: 'await import("main")' },
    bundle: true,
    format: "esm",
    minifySyntax: true,
    minifyWhitespace: true,
    plugins: [builtinsAsConstants, inMemory],
    write: false,
  });
  const logged: unknown[] = [];
  const log = <T>(value: T): T => {
    logged.push(value);
    return value;
  };
  const globals = {
    log,
    process: { getBuiltinModule: (name: string) => process.getBuiltinModule(log(name)) },
  };
  await runInNewContext(`(async () => { "use strict"; ${rewrite(outputFiles[0]?.text ?? "")} })()`, globals);
  return JSON.parse(JSON.stringify(logged));
}

it.each([
  ['import { used } from "lib"', "used"],
  ['const lib = await import("lib")', "lib.used"],
])("evaluates a constant only at its first use, after %s", async (statement, used) => {
  const lib = 'export const used = log("used"), unused = log("unused")';
  const main = `${statement}; log("start"); log(${used} + ${used})`;
  expect(await logOf({ lib, main })).toEqual(["start", "used", "usedused"]);
});

it("loads only those of Node's modules that are used", async () => {
  const main = 'import { sep } from "node:path"; import os from "os"; log(sep || os.EOL)';
  expect(await logOf({ main })).toEqual(["node:path", "/"]);
});

it.each([
  ["a shorthand property", "export const x = [1]", "log({ x })"],
  ["a default value", "export const x = [1]", "const { y = x } = {}; log([y, ((z = x) => z)()])"],
  ["destructuring", "export const { x, y: [z] } = log({ x: 1, y: [2] })", "log(x)"],
  [
    "a class",
    "export class x {}",
    "log([new (class extends x {})() instanceof x, new x().constructor.name])",
  ],
  [
    "a recursive function",
    "export function x(n) { return n && n + x(n - 1) }",
    "log([x(3), x.name, x === x])",
  ],
  ["a variable that is reset", "export let x = [1]; (() => { x = undefined })()", "log(x)"],
  ["a counter", "export let x = log(1); x++", "log(x)"],
  ["a shadowed name", "export const x = [1]", "log([x, [null].map((x) => x)])"],
  ["a compiled enum", "export var x = ((e) => ((e.a = 1), e))(x || {})", "log(x)"],
  ["a table that a statement fills", "export const x = []; for (const n of [1, 2]) x.push(n)", "log(x)"],
  ["a top-level await", "export const x = await log(1)", "log(x)"],
  ["an effect behind a module without any", 'import "effect"; export const x = [1]', "log(x)"],
])("keeps the meaning of %s", async (_what, lib, use) => {
  const modules = { effect: 'log("effect")', lib, main: `import { x } from "lib"; ${use}` };
  expect(await logOf(modules)).toEqual(await logOf(modules, (code) => code));
});

it("escapes patterns and raw strings without changing their meaning", () => {
  const code = asAscii('[/^[°º]$/.test("\\xb0"), String.raw`\\d°`].join()');
  expect(code).toMatch(/^[ -~]+$/);
  expect(runInNewContext(code)).toBe("true,\\d°");
});
