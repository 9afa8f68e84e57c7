import { realpathSync } from "node:fs";
import { join, relative } from "node:path";
import { expect, it } from "vitest";
import { repositoryRoot } from "../processes.ts";
import { componentsIn } from "./components.ts";

it("recognizes the licence file of a package whose manifest names no licence", () => {
  const file = realpathSync(join(repositoryRoot, "packages/core/runtime/node_modules/suncalc/index.js"));
  expect(componentsIn([relative(repositoryRoot, file)])).toMatchObject([{ licence: "BSD-2-Clause" }]);
});
