import { spawnSync } from "node:child_process";
import { lstatSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { capabilities, skipWithout } from "../test/capabilities.ts";
import { checkoutFiles } from "./mutation/targets.ts";
import { repositoryRoot } from "./processes.ts";

/** The shebang decides if there is one, because ShellCheck refuses other shells. */
function isShellScript(path: string, text: string): boolean {
  return text.startsWith("#!") ? /^#!.*[/ ](a|ba|da|k)?sh(\s|$)/.test(text) : /\.(ba)?sh$/.test(path);
}

it.each([
  ["install", "#!/bin/sh -e\n", true],
  ["install", "#! /usr/bin/dash\n", true],
  ["install", "#!/usr/bin/env -S bash -e\n", true],
  ["library.sh", "greet() { :; }\n", true],
  ["complete.sh", "#!/usr/bin/env zsh\n", false],
  ["launch.mjs", "#!/usr/bin/env node\n// Like #!/bin/sh\n", false],
])("%s with the text %j is a shell script: %s", (path, text, expected) => {
  expect(isShellScript(path, text)).toBe(expected);
});

it.skipIf(skipWithout(capabilities.shellCheck))("every shell script passes ShellCheck", () => {
  const scripts = checkoutFiles()
    .filter((path) => lstatSync(join(repositoryRoot, path)).isFile())
    .filter((path) => isShellScript(path, readFileSync(join(repositoryRoot, path), "latin1")));
  expect(scripts).toContain(".ci/run");
  const { status, stdout, stderr } = spawnSync(
    "shellcheck",
    ["--external-sources", "--format=gcc", ...scripts],
    {
      cwd: repositoryRoot,
      encoding: "utf8",
    },
  );
  expect(status, stdout + stderr).toBe(0);
});
