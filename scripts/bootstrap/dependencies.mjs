import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { supervise } from "./supervise.mjs";

/** Records the scope of the last complete installation, and what it was made from. */
const STAMP = "node_modules/.cache/pi-controller-installed";
/** The pinned Node, which is one of the dependencies. */
export const RUNTIME = "node_modules/.bin/node";

/**
 * Installs the lock file's dependencies, unless they are there.
 *
 * @param {string} root the checkout
 * @param {"demo" | "all"} needed `demo` leaves out the tools for tests and checks, and compiles nothing
 * @param {{ updatesLockFile?: boolean }} options whether an outdated lock file is updated, instead of refused
 * @returns {Promise<number>} an exit code
 */
export async function installDependencies(root, needed, { updatesLockFile = false } = {}) {
  const stamp = join(root, STAMP);
  const recorded = existsSync(stamp) ? readFileSync(stamp, "utf8") : "";
  // The demo must not uninstall a contributor's tools.
  const scope = existsSync(join(root, "node_modules", "vitest")) ? "all" : needed;
  const wanted = `${scope} ${fingerprint(root)}`;
  if (recorded === wanted && existsSync(join(root, RUNTIME))) return 0;

  console.error("Installing dependencies ...");
  const startedMs = performance.now();
  rmSync(stamp, { force: true });
  const env = withoutSigningKey(process.env);
  for (const command of commands(scope, updatesLockFile)) {
    const code = await supervise(command, { cwd: root, env, stdio: ["ignore", "ignore", 2] }, "group");
    if (code === 0) continue;
    console.error("The dependencies were not installed. Run the command again to resume.");
    return code;
  }
  // Otherwise the first Vitest to see a new lock file empties this cache, while others are reading it.
  rmSync(join(root, "node_modules", ".vitest-cache"), { recursive: true, force: true });
  mkdirSync(dirname(stamp), { recursive: true });
  writeFileSync(stamp, wanted);
  console.error(`Dependencies are ready after ${((performance.now() - startedMs) / 1000).toFixed(1)} s.`);
  return 0;
}

function commands(scope, updatesLockFile) {
  const install = ["bash", "scripts/install-dependencies"];
  if (updatesLockFile) install.push("--no-frozen-lockfile");
  // Checking the lock file against pnpm's supply-chain policies takes 140 MB of metadata, so CI does it for everybody.
  // The packages' checksums are always verified.
  if (scope === "demo" || !process.env.CI) install.push("--trust-lockfile");
  if (scope === "demo") return [[...install, "--prod"]];
  if (process.env.pnpm_config_ignore_scripts === "true") return [install];
  return [install, [RUNTIME, "scripts/build-addons.mjs"]];
}

function fingerprint(root) {
  const hash = createHash("sha256").update(process.arch);
  const patches = existsSync(join(root, "patches")) ? readdirSync(join(root, "patches")).sort() : [];
  const manifests = ["pnpm-lock.yaml", "pnpm-workspace.yaml", "package.json"];
  for (const file of [...manifests, ...patches.map((name) => join("patches", name))]) {
    hash.update(readFileSync(join(root, file)));
  }
  return hash.digest("hex");
}

/** pnpm and the addons must not see the key that signs releases. */
function withoutSigningKey(env) {
  return Object.fromEntries(
    Object.entries(env).filter(([name]) => !name.startsWith("PI_CONTROLLER_SIGNING_")),
  );
}
