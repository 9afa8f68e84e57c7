import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { keptKey, type SigningKey } from "../../../scripts/package/signing-key.ts";
import { AptRoot } from "../apt-root.ts";
import type { Cleanup } from "../peer-process.ts";
import type { Machine } from "./machine.ts";

const SUITES = ["stable", "stable-security"] as const;
type Suite = (typeof SUITES)[number];
type PackageOptions = Parameters<AptRoot["build"]>[2];

/** Two apt repositories, each signed with its own key, that replace the package sources of test machines. */
export class UpdateSources {
  readonly #cleanup: Cleanup;
  readonly #machines: readonly Machine[];
  readonly #keys: Readonly<Record<Suite, SigningKey>>;
  /** The packages that the current test has offered or installed. */
  readonly #names = new Set<string>();
  #repositories: Readonly<Record<Suite, AptRoot>>;

  private constructor(
    cleanup: Cleanup,
    machines: readonly Machine[],
    keys: Readonly<Record<Suite, SigningKey>>,
  ) {
    this.#cleanup = cleanup;
    this.#machines = machines;
    this.#keys = keys;
    this.#repositories = this.#emptyRepositories();
  }

  static async start(cleanup: Cleanup, machines: readonly Machine[]): Promise<UpdateSources> {
    const newKey = () => keptKey(join(cleanup.temporaryDirectory(), "key"));
    const keys = { stable: await newKey(), "stable-security": await newKey() };
    const lines = SUITES.map(
      (suite) => `deb [signed-by=/etc/apt/keyrings/${suite}.asc] copy:/srv/${suite} ./\n`,
    );
    for (const machine of machines) {
      writeFileSync(machine.path("/etc/apt/sources.list"), lines.join(""));
      for (const suite of SUITES)
        writeFileSync(machine.path(`/etc/apt/keyrings/${suite}.asc`), keys[suite].publicKey);
    }
    return new UpdateSources(cleanup, machines, keys);
  }

  /** Installs version 1 of a package on all machines. */
  async install(name: string, options?: PackageOptions): Promise<void> {
    const file = this.offer(name, "1", options);
    await Promise.all(
      this.#machines.map(async (machine) => {
        await machine.copy(file, "/root/first.deb");
        await machine.run(["dpkg", "--install", "/root/first.deb"]);
      }),
    );
  }

  /** Adds a package to a repository, from the next `publish` on. @returns its path */
  offer(name: string, version: string, options?: PackageOptions, suite: Suite = "stable"): string {
    this.#names.add(name);
    return this.#repositories[suite].build(name, version, options);
  }

  /** @param signers the suites whose keys sign each suite, if not its own */
  async publish(signers: Partial<Record<Suite, Suite>> = {}): Promise<void> {
    for (const suite of SUITES) {
      const repository = this.#repositories[suite];
      repository.publish(`Label: Example\nSuite: ${suite}\nDate: ${new Date().toUTCString()}`);
      const release = readFileSync(repository.path("repository/Release"), "utf8");
      repository.write("repository/InRelease", await this.#keys[signers[suite] ?? suite].sign(release));
      for (const machine of this.#machines) {
        rmSync(machine.path(`/srv/${suite}`), { recursive: true, force: true });
        await machine.copy(repository.path("repository"), `/srv/${suite}`);
      }
    }
  }

  /** Empties the repositories, and removes their packages from the machines, except for the product itself. */
  async reset(): Promise<void> {
    const names = [...this.#names].filter((name) => name !== "pi-controller");
    const script =
      'rm -f /var/lib/apt/lists/*_* /var/cache/apt/archives/*.deb; [ $# = 0 ] || dpkg --purge --force-all "$@"';
    await Promise.all(this.#machines.map((machine) => machine.run(["sh", "-ec", script, "sh", ...names])));
    this.#names.clear();
    this.#repositories = this.#emptyRepositories();
  }

  #emptyRepositories(): Readonly<Record<Suite, AptRoot>> {
    const create = () => new AptRoot(this.#cleanup.temporaryDirectory("pi-controller-sources-"));
    return { stable: create(), "stable-security": create() };
  }
}

/** A package with one maintainer script, such as `postinst`. */
export function withScript(name: string, commands: string): PackageOptions {
  return { files: { [`DEBIAN/${name}`]: `#!/bin/sh\nset -e\n${commands}\n` } };
}

/** Creates /root/installing and then hangs, but only the first time, so that a test can cut the power there. */
export const HANGS_ONCE = "[ -e /root/installing ] || { touch /root/installing; sleep infinity; }";

/** A package's state and version, such as `installed 2`. */
export function stateOf(machine: Machine, name: string): Promise<string> {
  return machine.run(["dpkg-query", "--show", "--showformat=${db:Status-Status} ${Version}", name]);
}
