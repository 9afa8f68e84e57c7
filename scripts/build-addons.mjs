// Builds the I2C and SPI addons for the Node that runs the peer, unless they are built for it already. pnpm would build
// them for the system's Node, and the peer could not load those. Runs after each install. A machine without a compiler goes
// without them, and the peer reports that when one is needed. `build-addons.mjs FOLDER ARCHITECTURE` cross-compiles them in
// another installation, for a package. Plain JavaScript without dependencies, since it runs before any are installed.
import { spawnSync } from "node:child_process";
import { existsSync, realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const [, , root = fileURLToPath(new URL("..", import.meta.url)), architecture = process.arch] = process.argv;
const isForeign = architecture !== process.arch;
const runtimePackage = join(root, "node_modules", `node-linux-${architecture}`);
const runtime = join(runtimePackage, "bin", "node");
/** Debian's names for the cross compilers. */
const targets = { arm64: "aarch64-linux-gnu", x64: "x86_64-linux-gnu" };
const compilers = isForeign
  ? Object.fromEntries(
      Object.entries({ CC: "gcc", CXX: "g++", AR: "ar" }).map(([variable, program]) => [
        variable,
        `${targets[architecture]}-${program}`,
      ]),
    )
  : {};
const addons = [
  { name: "i2c-bus", purpose: "I2C" },
  { name: "spi-device", purpose: "SPI" },
];

function directoryOf(name) {
  try {
    return dirname(
      createRequire(join(root, "packages", "core", "hardware", "package.json")).resolve(
        `${name}/package.json`,
      ),
    );
  } catch {
    // It is an optional dependency, so it may be missing.
    return undefined;
  }
}

function loads(directory) {
  // A cross-compiled addon cannot be loaded here, so only check that it exists.
  if (isForeign) return existsSync(join(directory, "build", "Release"));
  return spawnSync(runtime, ["-e", "require(process.argv[1])", directory]).status === 0;
}

/** The node-gyp of the npm or npx that runs us, or else that of the npm next to the system's Node. */
function nodeGyp() {
  const named = process.env.npm_config_node_gyp;
  if (named !== undefined && existsSync(named)) return named;
  const prefix = join(dirname(realpathSync(process.execPath)), "..");
  const folders = ["lib/node_modules/npm/node_modules", "share/nodejs"];
  return folders.map((folder) => join(prefix, folder, "node-gyp/bin/node-gyp.js")).find(existsSync);
}

if (process.platform === "linux" && existsSync(runtime)) {
  for (const { name, purpose } of addons) {
    const directory = directoryOf(name);
    if (directory === undefined || loads(directory)) continue;
    const gyp = nodeGyp();
    const built =
      gyp === undefined
        ? undefined
        : spawnSync(process.execPath, [gyp, "rebuild", `--arch=${architecture}`], {
            cwd: directory,
            encoding: "utf8",
            // Passed as a variable, since npm's own variables would override an argument.
            env: { ...process.env, ...compilers, npm_config_nodedir: runtimePackage },
          });
    if (built?.status === 0 && loads(directory)) {
      console.log(`Built ${name} for the peer's Node version.`);
    } else {
      const reason =
        built === undefined
          ? "node-gyp was not found"
          : (built.stderr.match(/^gyp ERR! stack (.*)$/m)?.[1] ?? "see node-gyp");
      // An installation can do without the addons; a package cannot.
      if (process.argv.length > 2) process.exitCode = 1;
      console.log(
        `Skipped ${name} (${reason}): the peer runs, but cannot use ${purpose}. To build it: sudo apt install build-essential python3, then node scripts/build-addons.mjs`,
      );
    }
  }
}
