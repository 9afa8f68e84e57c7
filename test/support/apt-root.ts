import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type RootAccess, runProgram } from "@pi-controller/hosts";

const DIRECTORIES = [
  ...["etc/apt/apt.conf.d", "etc/apt/preferences.d", "etc/apt/sources.list.d", "etc/apt/trusted.gpg.d"],
  ...["var/cache/apt/archives/partial", "var/lib/apt/lists/partial", "var/lib/dpkg/updates", "var/log/apt"],
];

interface PackageOptions {
  /** Further lines of the control file. */
  readonly fields?: string;
  /** Contents by path. Files in DEBIAN are maintainer scripts. */
  readonly files?: Readonly<Record<string, string>>;
}

/** An empty system in a directory, for the real apt and dpkg, with a repository of its own. */
export class AptRoot {
  readonly directory: string;
  /** Points apt and dpkg at the directory, away from this machine's settings and packages. */
  readonly environment: Readonly<Record<string, string>>;
  readonly #stanzas: string[] = [];

  constructor(directory: string) {
    this.directory = directory;
    for (const path of DIRECTORIES) mkdirSync(this.path(path), { recursive: true });
    this.write("var/lib/dpkg/status", "");
    this.write(".dpkg.cfg", "log /dev/null\n");
    const settings = `Dir "${directory}"; Dir::State::status "${this.path("var/lib/dpkg/status")}";
      APT::Sandbox::User "root"; APT::Update::Error-Mode "any"; Acquire::Retries "0";\n`;
    this.environment = {
      PATH: "/usr/sbin:/usr/bin:/sbin:/bin",
      HOME: directory,
      LC_ALL: "C",
      APT_CONFIG: this.write("apt.conf", settings),
      DPKG_ROOT: directory,
      DPKG_ADMINDIR: this.path("var/lib/dpkg"),
      DPKG_FORCE: "downgrade,not-root,script-chrootless,unsafe-io",
    };
    this.useSource(`[trusted=yes] copy:${this.path("repository")}`);
  }

  /** Runs programs in a network namespace of their own, so that nothing leaves the machine. */
  readonly run: RootAccess["run"] = (program, args, options = {}) =>
    runProgram("unshare", ["--net", program, ...args], options, this.environment);

  path(relative: string): string {
    return join(this.directory, relative);
  }

  /** @returns the file's absolute path */
  write(relative: string, text: string, mode = 0o644): string {
    const path = this.path(relative);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text, { mode });
    return path;
  }

  /** @param source options and address, as in sources.list */
  useSource(source: string): void {
    this.write("etc/apt/sources.list", `deb ${source} ./\n`);
  }

  /** Builds a package in the repository; `publish` lists it. @returns its path */
  build(name: string, version: string, { fields = "", files = {} }: PackageOptions = {}): string {
    const source = `sources/${name}_${version}`;
    const architecture = process.arch === "arm64" ? "arm64" : "amd64";
    const control = `Package: ${name}\nVersion: ${version}\nArchitecture: ${architecture}\nMaintainer: Test <test@example.org>\nDescription: test\n${fields}`;
    this.write(`${source}/DEBIAN/control`, control);
    for (const [path, text] of Object.entries(files)) this.write(`${source}/${path}`, text, 0o755);
    const file = this.write(`repository/${name}_${version}.deb`, "");
    execFileSync("dpkg-deb", ["-Znone", "--root-owner-group", "--build", this.path(source), file], {
      stdio: "pipe",
    });
    const bytes = readFileSync(file);
    this.#stanzas.push(
      `${control}Filename: ./${name}_${version}.deb\nSize: ${bytes.length}\nSHA256: ${sha256(bytes)}\n`,
    );
    return file;
  }

  /** Writes the repository's lists. @param dates the Date and Valid-Until lines of its Release file */
  publish(dates = `Date: ${new Date().toUTCString()}`): void {
    const list = this.#stanzas.join("\n");
    this.write("repository/Packages", list);
    this.write("repository/Release", `${dates}\nSHA256:\n ${sha256(list)} ${list.length} Packages\n`);
  }
}

function sha256(content: string | Uint8Array): string {
  return createHash("sha256").update(content).digest("hex");
}
