import { isBuiltin } from "node:module";
import type { Plugin } from "esbuild";

/** Turns each export of Node's own modules into a constant. With `deferConstants`, a module is then loaded at its first use. */
export const builtinsAsConstants: Plugin = {
  name: "builtins-as-constants",
  setup(build) {
    build.onResolve({ filter: /^(node:)?[a-z0-9_/]+$/ }, ({ kind, path }) => {
      if (!isBuiltin(path)) return undefined;
      const namespace = kind === "require-call" ? "required-builtin" : "builtin";
      return { path: path.replace(/^(node:)?/, "node:"), namespace };
    });
    build.onLoad({ filter: /.*/, namespace: "required-builtin" }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule("${path}");`,
    }));
    build.onLoad({ filter: /.*/, namespace: "builtin" }, ({ path }) => {
      const loaded = `/* @__PURE__ */ process.getBuiltinModule("${path}")`;
      const lines = Object.keys(process.getBuiltinModule(path) ?? {}).map(
        (name) => `export const ${name} = /* @__PURE__ */ Reflect.get(${loaded}, "${name}");`,
      );
      return { contents: [...lines, `export default ${loaded};`].join("\n") };
    });
  },
};
