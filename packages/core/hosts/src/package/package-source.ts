import {
  chmod,
  copyFile,
  cp,
  lstat,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rm,
  writeFile,
} from "node:fs/promises";
import { join } from "node:path";
import type { Service } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { hashed } from "../local/local-access.ts";
import { runProgram } from "../local/run-program.ts";
import type { SourceFile } from "../root-access.ts";
import { comparePackageVersions } from "./compare-versions.ts";
import type { PackageArchitecture } from "./package-types.ts";
import { type PackageFacts, readPackage } from "./read-package.ts";

export interface PackageSourceOptions {
  /** Where users put packages by hand. */
  readonly importDirectory: string;
  /** A private folder for the package that is rebuilt from the installed files. */
  readonly directory: string;
}

const OWN: PackageArchitecture = process.arch === "arm64" ? "arm64" : "amd64";

/** Provides our Debian package for other machines: an imported one, or the one that this node was installed from. */
export class PackageSource implements Service {
  readonly name = "packages of the peer";
  readonly #options: PackageSourceOptions;
  #packed: Promise<SourceFile> | undefined;

  constructor(options: PackageSourceOptions) {
    this.#options = options;
  }

  /** Deletes the large file that a killed process may have left. */
  async start(): Promise<void> {
    await rm(this.#options.directory, { recursive: true, force: true });
  }

  /** Deletes the package, which is quick to rebuild. */
  async stop(): Promise<void> {
    await this.#packed?.catch(() => undefined);
    this.#packed = undefined;
    await rm(this.#options.directory, { recursive: true, force: true });
  }

  /** @throws MeshError FAILED_PRECONDITION when there is none */
  async find(architecture: PackageArchitecture): Promise<SourceFile> {
    const { importDirectory } = this.#options;
    const names = await readdir(importDirectory).catch((): string[] => []);
    const suffix = `_${architecture}.deb`;
    const newest = names
      .filter((name) => name.startsWith("pi-controller_") && name.endsWith(suffix))
      .toSorted((a, b) => comparePackageVersions(versionIn(a), versionIn(b)))
      .at(-1);
    // A package that was left there before an upgrade would bring the old version.
    const isSuperseded = newest !== undefined && architecture === OWN && (await isInstalledNewerThan(newest));
    if (newest !== undefined && !isSuperseded) return hashed(join(importDirectory, newest));
    try {
      if (architecture === OWN) return await this.installed();
    } catch (error) {
      if (!(error instanceof MeshError) || error.code !== "FAILED_PRECONDITION") throw error;
    }
    throw new MeshError(
      "FAILED_PRECONDITION",
      `This node has no package for ${architecture}: put pi-controller_VERSION${suffix} into ${importDirectory}`,
    );
  }

  /** See `readPackage`. */
  read(path: string): Promise<PackageFacts> {
    return readPackage(path);
  }

  /** The package that this node was installed from. @throws MeshError FAILED_PRECONDITION if there was none */
  installed(): Promise<SourceFile> {
    if (this.#packed === undefined) {
      const packed = packInstalled(this.#options.directory);
      this.#packed = packed;
      packed.catch(() => {
        if (this.#packed === packed) this.#packed = undefined;
      });
    }
    return this.#packed;
  }
}

function versionIn(fileName: string): string {
  return fileName.split("_")[1] ?? "";
}

async function isInstalledNewerThan(fileName: string): Promise<boolean> {
  const installed = await query(["--show", "--showformat=${Version}", PACKAGE]).catch(() => "");
  return installed !== "" && comparePackageVersions(installed, versionIn(fileName)) > 0;
}

const PACKAGE = "pi-controller";
/** The control files that dpkg keeps for an installed package. */
const DPKG_FOLDER = "/var/lib/dpkg/info";
const CONTROL_FILES = ["conffiles", "preinst", "postinst", "prerm", "postrm"];
/** Fields that dpkg adds to the record of an installed package. */
const STATUS_FIELDS = /^(Status|Conffiles):.*(\n .*)*\n/gm;
/** Replaces the settings that were made for this node. */
const UNTOUCHED_SETTINGS = "# Settings of this node's peer; `pi-controller --help` lists them all.\n";
const PACK_WITHIN_MS = 600_000;

/**
 * Rebuilds the Debian package that this peer was installed from, so that other machines of its architecture need no
 * internet.
 *
 * @param folder recreated for the package; the caller removes it
 * @throws MeshError FAILED_PRECONDITION if this peer was not installed from a package
 */
async function packInstalled(folder: string): Promise<SourceFile> {
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const status = await query(["--status", PACKAGE]);
  const files = (await query(["--listfiles", PACKAGE]))
    .split("\n")
    .filter((path) => path !== "" && path !== "/.");
  const root = await mkdtemp(join(folder, "package-"));
  try {
    const control = join(root, "DEBIAN");
    // This process' umask may be stricter than the package needs.
    await chmod(root, 0o755);
    await mkdir(control);
    await chmod(control, 0o755);
    await writeFile(join(control, "control"), status.replaceAll(STATUS_FIELDS, ""));
    for (const name of CONTROL_FILES) {
      // Not every package has all of them.
      await copyFile(join(DPKG_FOLDER, `${PACKAGE}.${name}`), join(control, name)).catch(() => undefined);
    }
    const settings = new Set(
      (await readFile(join(control, "conffiles"), "utf8").catch(() => "")).split("\n"),
    );
    for (const path of files) {
      const target = join(root, path);
      if ((await lstat(path)).isDirectory()) {
        await mkdir(target, { recursive: true });
        await chmod(target, 0o755);
      } else if (settings.has(path)) {
        await writeFile(target, UNTOUCHED_SETTINGS);
        await chmod(target, 0o644);
      } else {
        await cp(path, target, { verbatimSymlinks: true, preserveTimestamps: true });
      }
    }
    const file = join(folder, `${PACKAGE}.deb`);
    await run("dpkg-deb", ["--root-owner-group", "-Zzstd", "-z1", "--build", root, file]);
    return await hashed(file);
  } finally {
    await rm(root, { recursive: true, force: true });
  }
}

async function query(args: readonly string[]): Promise<string> {
  try {
    return await run("dpkg-query", args);
  } catch (error) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      "Pi-Controller on this node was not installed from its Debian package: provide a package file",
      { cause: error },
    );
  }
}

async function run(program: string, args: readonly string[]): Promise<string> {
  const env = { PATH: "/usr/sbin:/usr/bin:/sbin:/bin", LC_ALL: "C" };
  const { exitCode, stdout, stderr } = await runProgram(program, args, { timeoutMs: PACK_WITHIN_MS }, env);
  if (exitCode === 0) return stdout;
  throw new MeshError("INTERNAL", `${program} failed on this node: ${stderr.trim().split("\n").at(-1)}`);
}
