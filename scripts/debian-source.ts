import { spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

// These functions need no root and leave apt's configuration unchanged: lists and files go in a separate directory.

/**
 * Downloads a package from this machine's Debian release, or from its backports if no configured source has it.
 *
 * @param directory an empty one for the package and for apt's lists
 * @returns path of the package
 * @throws Error with apt's message if no source has it
 */
export function downloadPackage(name: string, directory: string): string {
  try {
    apt(directory, ["download", name]);
  } catch {
    // The machine's lists may be empty, as in a container, or old.
    const releases = configuredReleases();
    const backports = releases.filter(isMain).map((it) => ({ ...it, release: `${it.release}-backports` }));
    const options = ownLists(directory, "deb", [...releases, ...backports]);
    apt(directory, [...options, "update"]);
    apt(directory, [...options, "download", name]);
  }
  return findFile(directory, /\.deb$/);
}

/**
 * Downloads packages from a Debian release that may differ from this machine's, for programs that run on it anyway.
 *
 * @param release such as `trixie`
 * @param directory an empty one for the packages and for apt's lists
 * @param architecture Debian's name for it; this machine's by default
 * @returns their paths
 * @throws Error with apt's message if a package does not exist
 */
export function downloadPackagesOf(
  release: string,
  names: readonly string[],
  directory: string,
  architecture?: string,
): string[] {
  const target = architecture === undefined ? [] : ["-o", `APT::Architecture=${architecture}`];
  const options = [...listsOf(release, directory), ...target];
  apt(directory, [...options, "update"]);
  // Name the release, since a different version may be installed here.
  apt(directory, [...options, "download", ...names.map((name) => `${name}/${release}`)]);
  return findPackages(directory, names);
}

/** As `downloadPackagesOf`, but with the release's security fixes, if this machine has a source for those. */
export function downloadPatchedPackagesOf(
  release: string,
  names: readonly string[],
  directory: string,
  architecture: string,
): string[] {
  const sources = configuredReleases().flatMap((source) => {
    if (isMain(source)) return [{ ...source, release }];
    return source.release.endsWith("-security") ? [{ ...source, release: `${release}-security` }] : [];
  });
  const options = [
    ...ownLists(directory, "deb", sources),
    // apt would prefer a newer version that is installed here.
    ...["-o", "Dir::State::Status=/dev/null", "-o", `APT::Architecture=${architecture}`],
  ];
  apt(directory, [...options, "update"]);
  apt(directory, [...options, "download", ...names]);
  return findPackages(directory, names);
}

function findPackages(directory: string, names: readonly string[]): string[] {
  return names.map((name) => findFile(directory, new RegExp(`^${name.replaceAll("+", "\\+")}_.*\\.deb$`)));
}

/**
 * Downloads packages from a Debian release with all their dependencies, as for an empty machine.
 *
 * @param directory an empty one for the packages and for apt's lists
 * @returns paths of all packages
 * @throws Error with apt's message if a package does not exist
 */
export function downloadWithDependencies(
  release: string,
  names: readonly string[],
  directory: string,
): string[] {
  const options = listsOf(release, directory);
  apt(directory, [...options, "update"]);
  const status = join(directory, "status");
  writeFileSync(status, "");
  const nothingInstalled = ["-o", `Dir::State::Status=${status}`, "-o", `Dir::Cache::Archives=${directory}`];
  mkdirSync(join(directory, "partial"), { recursive: true });
  const install = ["install", "--download-only", "--no-install-recommends", "--yes", ...names];
  apt(directory, [...options, ...nothingInstalled, ...install]);
  return readdirSync(directory)
    .filter((file) => file.endsWith(".deb"))
    .map((file) => join(directory, file));
}

/**
 * Downloads the source of a package in this machine's Debian release.
 *
 * @param directory an empty one for the source and for apt's lists
 * @returns path of the upstream archive, without Debian's patches
 * @throws Error with apt's message if there is none
 */
export function downloadSource(name: string, directory: string): string {
  const options = ownLists(directory, "deb-src", configuredReleases().filter(isMain));
  apt(directory, [...options, "update"]);
  apt(directory, [...options, "source", "--download-only", name]);
  return findFile(directory, /\.orig\.tar\.[a-z0-9]+$/);
}

interface Release {
  readonly uri: string;
  /** As `bookworm`, `bookworm-updates`. */
  readonly release: string;
  readonly component: string;
}

function configuredReleases(): Release[] {
  const format = "$(REPO_URI) $(RELEASE) $(COMPONENT)";
  // Without release information, it lists all configured sources, not only those with downloaded lists.
  return apt(".", ["indextargets", "--no-release-info", "--format", format, "Created-By: Packages"])
    .trim()
    .split("\n")
    .map((target) => target.split(" "))
    .map(([uri = "", release = "", component = ""]) => ({ uri, release, component }));
}

/** The release itself, and not its updates and security fixes, which have no backports and sources beside them. */
function isMain({ release, component }: Release): boolean {
  return /^[a-z]+$/.test(release) && component === "main";
}

/** @returns options that make apt use a release that this machine may not run */
function listsOf(release: string, directory: string): string[] {
  const releases = configuredReleases().filter(isMain);
  return ownLists(
    directory,
    "deb",
    releases.map((it) => ({ ...it, release })),
  );
}

/** @returns options that make apt use these releases, and lists of its own */
function ownLists(directory: string, type: "deb" | "deb-src", releases: readonly Release[]): string[] {
  const lists = join(directory, "lists");
  mkdirSync(join(lists, "partial"), { recursive: true });
  const lines = releases.map(({ uri, release, component }) => `${type} ${uri} ${release} ${component}\n`);
  const sources = join(directory, "sources.list");
  writeFileSync(sources, [...new Set(lines)].join(""));
  return [
    ...["-o", `Dir::Etc::SourceList=${sources}`, "-o", "Dir::Etc::SourceParts=/dev/null"],
    ...["-o", `Dir::State::Lists=${lists}`, "-o", "Acquire::Languages=none"],
  ];
}

/** @returns its output @throws Error with apt's message */
function apt(directory: string, args: readonly string[]): string {
  const options = ["APT::Sandbox::User=root", "Dir::Cache::pkgcache=", "Dir::Cache::srcpkgcache="];
  const command = ["-qq", ...options.flatMap((option) => ["-o", option]), ...args];
  const { error, status, stdout, stderr } = spawnSync("apt-get", command, {
    cwd: directory,
    encoding: "utf8",
  });
  if (error !== undefined) throw error;
  if (status !== 0) throw new Error(`apt-get ${args.join(" ")}: ${stderr}`);
  return stdout;
}

function findFile(directory: string, name: RegExp): string {
  const file = readdirSync(directory).find((entry) => name.test(entry));
  if (file === undefined)
    throw new Error(`apt-get reported that it downloaded ${String(name)}, but the file is missing`);
  return join(directory, file);
}
