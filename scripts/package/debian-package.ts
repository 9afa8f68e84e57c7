// One Debian package: its files put together, and packed by dpkg-deb.
import {
  copyFileSync,
  cpSync,
  globSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { missingPackages } from "../../test/support/find-program.ts";
import { programParts } from "../build.ts";
import { buildClients, clientsDirectory } from "../build-clients.ts";
import { bundle } from "../bundle.ts";
import { copyAddons } from "../bundle-addons.ts";
import { setPublicModes } from "../files.ts";
import { LEVEL_ADDONS } from "../peer-bundle.ts";
import { bundleDirectory, repositoryManifest, repositoryRoot, run } from "../processes.ts";
import { runProgram } from "../programs.ts";
import { type Architecture, architectures, elfMachines } from "./architecture.ts";
import { bundledComponents, licenceText } from "./components.ts";

export const packagesDirectory = join(bundleDirectory, "packages");
const packaging = join(repositoryRoot, "packaging");
/** The limit stated in the README and docs. */
const MOST_BYTES = 80_000_000;
/** That of Debian 12: the oldest release that the package is for. */
const GLIBC = "2.36";
/** The native files that a peer requires. */
const nativeParts = [
  `${LEVEL_ADDONS}/*/*.node`,
  "node_modules/i2c-bus/build/Release/i2c.node",
  "node_modules/spi-device/build/Release/spi.node",
  "node_modules/@koromix/koffi-linux-*/linux_*/koffi.node",
];

/** Where the package of this version for an architecture is, once it was made. */
export function packageFile(architecture: Architecture): string {
  return join(packagesDirectory, packageName(repositoryManifest().version, architecture));
}

/** Debian's customary file name. */
export function packageName(version: string, architecture: Architecture): string {
  return `pi-controller_${version}_${architecture}.deb`;
}

/**
 * Packs the bundle in dist/ for an architecture.
 *
 * @param dependencies as `installFor` gives them
 * @returns path of the package
 * @throws Error when a native part is missing, or for another processor, or when the package is too large
 */
export async function packFor(
  architecture: Architecture,
  dependencies: string,
  { file, version }: { readonly file: string; readonly version: string } = {
    file: packageFile(architecture),
    version: repositoryManifest().version,
  },
): Promise<string> {
  const root = mkdtempSync(join(tmpdir(), "pi-controller-package-"));
  try {
    cpSync(join(packaging, "files"), root, { recursive: true });
    const program = join(root, "usr/lib/pi-controller");
    copyProgram(program, architecture, dependencies);
    await buildClients();
    cpSync(clientsDirectory, join(program, "clients"), { recursive: true });
    rmSync(join(program, "clients", ".sources"), { force: true });
    await bundle({
      entryPoints: ["scripts/install/upgrade.ts"],
      outfile: join(program, "upgrade.mjs"),
    });
    await stripNode(join(program, "node"), architecture);
    checkNativeParts(program, architecture);
    mkdirSync(join(root, "usr/bin"), { recursive: true });
    for (const name of ["pi-controller", "pictl"]) {
      symlinkSync(`../lib/pi-controller/${name}`, join(root, "usr/bin", name));
    }
    copyUdevRules(root);
    writeDocuments(join(root, "usr/share/doc/pi-controller"), dependencies, architecture);
    writeControl(root, architecture, version);

    mkdirSync(packagesDirectory, { recursive: true });
    await packDirectory(root, file);
    return file;
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}

/** Packs a directory with a `DEBIAN` folder. @throws Error when the package is too large */
export async function packDirectory(root: string, file: string): Promise<void> {
  setPublicModes(root);
  // Tests that run side by side may each build the package, and one must never copy what another has half written.
  const partial = `${file}.${process.pid}.partial`;
  const command = ["dpkg-deb", "--root-owner-group", "-Zzstd", "-z6", "--build", root, partial];
  const { code, stderr } = await runProgram(command, { directory: root, debianPackage: "dpkg" });
  if (code !== 0) throw new Error(`dpkg-deb cannot build ${file}: ${stderr.trim()}`);
  renameSync(partial, file);
  const { size } = statSync(file);
  if (size > MOST_BYTES) throw new Error(`${file} is ${size} bytes, over the limit of ${MOST_BYTES}`);
}

function copyProgram(program: string, architecture: Architecture, dependencies: string): void {
  const processor = architectures[architecture];
  // The addons in node_modules are for the machine that built them; the package gets its own.
  for (const part of programParts().filter((name) => name !== "node_modules")) {
    cpSync(join(bundleDirectory, part), join(program, part), { recursive: true, verbatimSymlinks: true });
  }
  rmSync(join(program, "ui", ".sources"), { force: true });
  const exclude = [`${LEVEL_ADDONS}/linux-${processor}`];
  for (const folder of globSync(`${LEVEL_ADDONS}/*`, { cwd: program, exclude }))
    rmSync(join(program, folder), { recursive: true });
  copyAddons(program, dependencies);
  copyFileSync(
    join(dependencies, "node_modules", `node-linux-${processor}`, "bin", "node"),
    join(program, "node"),
  );
  // Debian only has glibc.
  for (const folder of globSync("node_modules/@koromix/*/musl_*", { cwd: program })) {
    rmSync(join(program, folder), { recursive: true });
  }
}

/** Debug symbols are a sixth of Node's size, which a Pi would have to unpack onto its card. */
async function stripNode(path: string, architecture: Architecture): Promise<void> {
  const target = architecture === "arm64" ? "aarch64-linux-gnu" : "x86_64-linux-gnu";
  const program = `${target}-strip`;
  const missing = missingPackages({ [program]: `binutils-${target.replace("_", "-")}` });
  if (missing.length > 0) {
    throw new Error(`A package for ${architecture} needs these Debian packages: ${missing.join(" ")}`);
  }
  const code = await run([program, path]);
  if (code !== 0) throw new Error(`${program} exited with code ${code}`);
}

function checkNativeParts(program: string, architecture: Architecture): void {
  for (const pattern of [...nativeParts, "node"]) {
    const [file] = globSync(pattern, { cwd: program });
    if (file === undefined) throw new Error(`The package for ${architecture} lacks ${pattern}`);
    const content = readFileSync(join(program, file));
    if (content.readUInt16LE(18) !== elfMachines[architecture]) {
      throw new Error(`${file} was not built for ${architecture}`);
    }
    for (const [, minor] of content.toString("latin1").matchAll(/\bGLIBC_2\.(\d+)\b/g)) {
      if (Number(minor) > Number(GLIBC.split(".")[1])) {
        throw new Error(
          `${file} needs glibc 2.${minor}, but Debian 12 has ${GLIBC}: build the package on Debian 12`,
        );
      }
    }
  }
}

function copyUdevRules(root: string): void {
  const directory = join(root, "usr/lib/udev/rules.d");
  mkdirSync(directory, { recursive: true });
  const rules = "60-pi-controller-pins.rules";
  copyFileSync(join(repositoryRoot, "firmware-notes", rules), join(directory, rules));
}

function writeDocuments(directory: string, dependencies: string, architecture: Architecture): void {
  mkdirSync(directory, { recursive: true });
  // The container image has this file too, but not Debian's folder of common licences.
  const introduction = [
    "Pi-Controller is under the Apache License 2.0, which follows. After it come the licences of Node.js and the libraries that it includes.",
    "Our changes to some of them are in the folder `patches` of its sources.",
    "",
    readFileSync(join(repositoryRoot, "LICENSE"), "utf8"),
  ].join("\n");
  writeFileSync(
    join(directory, "copyright"),
    licenceText(introduction, bundledComponents(architecture, dependencies)),
  );
}

function writeControl(root: string, architecture: Architecture, version: string): void {
  const directory = join(root, "DEBIAN");
  cpSync(join(packaging, "maintainer"), directory, { recursive: true });
  const kilobytes = globSync("**/*", { cwd: root })
    .map((file) => lstatSync(join(root, file)).size)
    .reduce((sum, size) => sum + Math.ceil(size / 1024), 0);
  const control = {
    Package: "pi-controller",
    Version: version,
    Architecture: architecture,
    Maintainer: "Pi-Controller <pi-controller@localhost>",
    "Installed-Size": kilobytes,
    // nftables has the priority "important", so Raspberry Pi OS comes with it, and a Pi needs no internet to join.
    Depends: `init-system-helpers, libatomic1, libc6 (>= ${GLIBC}), libgcc-s1, libstdc++6 (>= 12), nftables, passwd, systemd (>= 252)`,
    Suggests: "avahi-daemon, catatonit, crun, pigpiod, podman, tpm2-tools",
    Section: "net",
    Priority: "optional",
    Description:
      "Run Raspberry Pis together: a mesh of identical peers, with no master\n" +
      " Peers find each other on the local network, watch each other, and share pins,\n" +
      " buses and settings. Each one serves an API and a web page for all of them.",
  };
  const lines = Object.entries(control).map(([field, value]) => `${field}: ${value}\n`);
  writeFileSync(join(directory, "control"), lines.join(""));
  writeFileSync(join(directory, "conffiles"), "/etc/pi-controller/config.yaml\n");
}
