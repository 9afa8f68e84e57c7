// The `prepare` script of the root package. When npm installs this repository from a git address, it builds `pictl` and
// the SDK in npm's temporary clone. In a checkout it does nothing. Plain JavaScript, because it runs on the user's Node.
//
// package.json lists the peer's Node runtime under `bundleDependencies` for the same case: npm would otherwise install
// it into the user's project, where it would replace `node` in their scripts.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, realpathSync, rmSync, unlinkSync } from "node:fs";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";

const root = realpathSync(fileURLToPath(new URL("..", import.meta.url)));

/** npm runs `prepare` twice in its clone: after installing dependencies there, and before packing. This is the second run. */
function isAboutToBePacked() {
  const packed = process.env.npm_package_resolved ?? "";
  return basename(root).startsWith("git-clone") && existsSync(packed) && realpathSync(packed) === root;
}

/**
 * npm passes `--global` on to the `npm install` that it runs in the clone, which replaces the installation's folder with a
 * link to the clone. The package would be unpacked through that link, and deleted with the clone.
 */
function removeGlobalLink() {
  const { name } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  const target = join(process.env.npm_config_global_prefix ?? "", "lib", "node_modules", name);
  if (!existsSync(target) || realpathSync(target) !== root) return;
  unlinkSync(target);
  mkdirSync(target);
}

function build() {
  const { npm_config_global: global, npm_config_location: location, ...env } = process.env;
  // A global package cannot be imported, and the SDK's types take longest to build.
  const parts = global === "true" || location === "global" ? ["cli"] : ["cli", "client"];
  const removeDependencies = () => rmSync(join(root, "node_modules"), { recursive: true, force: true });
  // npm's layout is of no use to pnpm.
  removeDependencies();
  // This script may be running on the Node that was just removed.
  execFileSync(
    env.npm_node_execpath ?? "node",
    ["scripts/bootstrap.mjs", "scripts/build-git-package.ts", ...parts],
    {
      cwd: root,
      // Neither part needs the peer's native modules.
      env: { ...env, pnpm_config_ignore_scripts: "true" },
      stdio: "inherit",
    },
  );
  removeDependencies();
}

if (isAboutToBePacked()) {
  removeGlobalLink();
  build();
}
