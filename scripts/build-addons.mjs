// Compiles the I2C and SPI addons for the Node that runs the peer, unless that is done already. A checkout can do without
// them. `build-addons.mjs FOLDER ARCHITECTURE` builds them for a package, which cannot, and cross-compiles if necessary.
// With a third argument, the folder of pigpio's C library, it builds pigpio.node there instead, which includes that library.
//
// It calls the compiler itself: node-gyp builds for the system's Node, and Debian's links to that Node's library.
// Plain JavaScript without dependencies, since npm may run it on the user's Node.
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, realpathSync, renameSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";

const include = (...names) => names.map((name) => `#include "src/${name}.cc"\n`).join("");

/** Each `source` joins the files of the package's binding.gyp, because parsing V8's headers for each takes most of the time. */
const ADDONS = [
  { name: "i2c-bus", target: "i2c", source: include("i2c") },
  {
    name: "spi-device",
    target: "spi",
    source: [
      include("spi", "spidevice", "open", "close", "transfer", "setoptions"),
      // The last file has a private class with the name of a shared one.
      "#define SpiOptions CurrentSpiOptions\n",
      include("getoptions"),
    ].join(""),
  },
];
/** The options of Node's common.gypi that affect these addons. */
const FLAGS = [
  ...["-shared", "-fPIC", "-pthread", "-std=gnu++20", "-O3"],
  ...["-fno-rtti", "-fno-exceptions", "-fno-strict-aliasing"],
  ...["-DBUILDING_NODE_EXTENSION", "-DUSING_UV_SHARED=1", "-DUSING_V8_SHARED=1"],
];
const CROSS_COMPILERS = {
  arm64: { program: "aarch64-linux-gnu-g++", debianPackage: "g++-aarch64-linux-gnu" },
  x64: { program: "x86_64-linux-gnu-g++", debianPackage: "g++-x86-64-linux-gnu" },
};

const [folder, architecture = process.arch, pigpioLibrary] = process.argv.slice(2);
const root = resolve(folder ?? fileURLToPath(new URL("..", import.meta.url)));
const runtime = join(root, "node_modules", `node-linux-${architecture}`);
const packages = join(root, "packages", "core", "hardware", "node_modules");
const isNative = architecture === process.arch;
const compiler = isNative ? { program: "g++", debianPackage: "g++" } : CROSS_COMPILERS[architecture];

/** False for an addon that was built for another version of Node. A cross-compiled addon cannot be tried here. */
function isUsable(file) {
  if (!existsSync(file)) return false;
  const load = ["-e", "require(process.argv[1])", file];
  return !isNative || spawnSync(join(runtime, "bin", "node"), load).status === 0;
}

/** @throws Error with the compiler's output */
function compile(directory, source, file, moreArgs = []) {
  const nan = dirname(createRequire(join(directory, "package.json")).resolve("nan/package.json"));
  const includes = ["-I", join(runtime, "include", "node"), "-I", nan];
  const unfinished = `${file}.${process.pid}`;
  mkdirSync(dirname(file), { recursive: true });
  const args = [...FLAGS, ...includes, "-w", "-o", unfinished, "-x", "c++", "-", ...moreArgs];
  const { error, signal, status, stderr } = spawnSync(compiler.program, args, {
    cwd: directory,
    encoding: "utf8",
    input: source,
  });
  if (error?.code === "ENOENT") {
    throw new Error(`There is no compiler. Install it: sudo apt install ${compiler.debianPackage}`);
  }
  if (status !== 0)
    throw new Error(`${compiler.program} ended with ${status ?? signal}:\n${stderr ?? error}`);
  renameSync(unfinished, file);
}

function build({ name, target, source }) {
  const link = join(packages, name);
  // npm runs this script too, and does not install the workspace's dependencies.
  if (!existsSync(link)) return;
  const file = join(link, "build", "Release", `${target}.node`);
  if (isUsable(file)) return;
  compile(realpathSync(link), source, file);
  if (!isUsable(file)) throw new Error(`Node cannot load ${file}.`);
}

function buildPigpio(library) {
  compile(realpathSync(join(packages, "pigpio")), include("pigpio"), join(library, "pigpio.node"), [
    // DMA does the work, so quick compiling matters more. In C23, pigpio's callbacks would take no arguments.
    ...["-O1", "-std=gnu17", "-I", library, "-Wl,-Bsymbolic"],
    // Ahead of pigpio's _GNU_SOURCE, with which Debian 13 would link functions that Debian 12 lacks. It needs one constant.
    ...["-include", "features.h", "-DF_SETPIPE_SZ=1031"],
    ...["pigpio.c", "command.c"].flatMap((file) => ["-x", "c", join(library, file)]),
  ]);
}

try {
  if (pigpioLibrary === undefined) for (const addon of ADDONS) build(addon);
  else buildPigpio(pigpioLibrary);
} catch (error) {
  console.error(
    `${pigpioLibrary === undefined ? "The I2C and SPI addons were" : "The addon pigpio was"} not built. ${error.message}`,
  );
  if (folder !== undefined) process.exitCode = 1;
  else console.error("Only real buses need them. To try again: node scripts/build-addons.mjs");
}
