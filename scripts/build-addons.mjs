// Builds the native parts of I2C and SPI for the Node that runs the peer, where they are not built for it yet. pnpm
// would build them for the Node that runs pnpm, the system's, which cannot be loaded later. Runs after each install;
// a machine without a compiler does without them: the peer says so when somebody wants to use one.
// `build-addons.mjs FOLDER ARCHITECTURE` builds those of another installation, for another processor: for a package.
// Plain JavaScript without dependencies, since it runs before anything is there.
import { spawnSync } from "node:child_process";
import { existsSync, realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const [, , root = fileURLToPath(new URL("..", import.meta.url)), architecture = process.arch] = process.argv;
const isForeign = architecture !== process.arch;
const runtimePackage = join(root, "node_modules", `node-linux-${architecture}`);
const runtime = join(runtimePackage, "bin", "node");
/** Debian's names of compilers for another processor. */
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
    // An optional dependency: not installed is one of the ways in which it can be.
    return undefined;
  }
}

function loads(directory) {
  // What is for another processor cannot be tried here: it counts as built when it was built.
  if (isForeign) return existsSync(join(directory, "build", "Release"));
  return spawnSync(runtime, ["-e", "require(process.argv[1])", directory]).status === 0;
}

/** That of the npm or npx that runs us, else that of the npm beside the system's Node. */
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
            // As a variable, since one of npm's own would be stronger than an argument.
            env: { ...process.env, ...compilers, npm_config_nodedir: runtimePackage },
          });
    if (built?.status === 0 && loads(directory)) {
      console.log(`Built ${name} for the peer's Node version.`);
    } else {
      const reason =
        built === undefined
          ? "node-gyp was not found"
          : (built.stderr.match(/^gyp ERR! stack (.*)$/m)?.[1] ?? "see node-gyp");
      // An installation goes on without; a package does not.
      if (process.argv.length > 2) process.exitCode = 1;
      console.log(
        `Skipped ${name} (${reason}): the peer runs, but cannot use ${purpose}. To build it: sudo apt install build-essential python3, then node scripts/build-addons.mjs`,
      );
    }
  }
}
