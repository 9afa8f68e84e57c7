// Features: upgrades
// The maintainers' commands as the manual gives them, and the real apt as a user of their releases.
import { execFileSync, type SpawnSyncReturns, spawnSync } from "node:child_process";
import {
  appendFileSync,
  chmodSync,
  cpSync,
  mkdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { writePeerPackage } from "@pi-controller/hosts/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { buildRootProgram } from "../../scripts/build-helper.ts";
import { repositoryRoot } from "../../scripts/processes.ts";
import { type KeyChoice, openBuildKeys } from "../../scripts/release/build-keys.ts";
import { writeChecksums } from "../../scripts/release/checksums.ts";
import { listForRelease, readKeyFile } from "../../scripts/release/key-file.ts";
import { readPreviousRelease } from "../../scripts/release/previous-release.ts";
import { KEY_VARIABLE } from "../../scripts/release/release-key.ts";
import { writeRelease } from "../../scripts/release/write-release.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Cleanup } from "../support/peer-process.ts";
import { type GpgHome, gpgHome } from "../support/publisher.ts";
import { type ReleaseServer, releaseServer } from "../support/release-folder.ts";

const SOURCES = [
  ".ci",
  "package.json",
  "scripts",
  "packages/features/upgrades/src",
  "test/support/descendants.ts",
];
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.repositories))("releases with changing keys", () => {
  /** Has no node_modules. */
  let checkout: string;
  let home: GpgHome;
  let server: ReleaseServer;
  let bundle: string;
  const folders = { first: "", second: "", third: "" };

  function run(
    [program = "", ...args]: readonly string[],
    more: NodeJS.ProcessEnv = {},
  ): SpawnSyncReturns<string> {
    const env = {
      PATH: `${dirname(process.execPath)}:${process.env.PATH}`,
      GNUPGHOME: home.directory,
      ...more,
    };
    return spawnSync(program, args, { cwd: checkout, env, encoding: "utf8" });
  }
  const succeed = ({ status, stderr }: SpawnSyncReturns<string>) => expect(status, stderr).toBe(0);
  const signKeys = (...args: readonly string[]) => run(["node", "scripts/release-keys.ts", "sign", ...args]);
  const sign = (folder: string, env?: NodeJS.ProcessEnv) =>
    run(["node", "scripts/sign-release.ts", folder], env);
  const secret = (...names: readonly string[]) => ({
    [KEY_VARIABLE]: home.gpg("--armor", "--export-secret-keys", ...names),
  });
  const chain = () => readKeyFile(join(checkout, "release-keys.json"));
  const buildKeys = (choice: Partial<KeyChoice>, defaultFile = "release-keys.json") =>
    openBuildKeys(
      { env: {}, directory: join(cleanup.temporaryDirectory(), "key"), ...choice },
      join(checkout, defaultFile),
    );

  function copyOf(folder: string): string {
    const copy = cleanup.temporaryDirectory();
    cpSync(folder, copy, { recursive: true });
    return copy;
  }

  /** Builds a release, and signs it as the workflow does. */
  async function release(version: string, key: string): Promise<string> {
    const work = cleanup.temporaryDirectory();
    const packageFiles = [writePeerPackage(work, { version, processor: process.arch }).path];
    await writeRelease(join(work, "built"), { address: server.address, chain: await chain(), packageFiles });
    execFileSync("tar", ["--create", "--file=artifact.tar", "--directory=built", "."], { cwd: work });
    succeed(run([".ci/release", "sign", join(work, "artifact.tar")], secret(key)));
    return copyOf(join(checkout, "release"));
  }

  beforeAll(async () => {
    [checkout, bundle] = [cleanup.temporaryDirectory(), cleanup.temporaryDirectory()];
    for (const path of SOURCES) cpSync(join(repositoryRoot, path), join(checkout, path), { recursive: true });
    await buildRootProgram("apt-keys", bundle);
    server = await releaseServer(cleanup);
    home = gpgHome(cleanup, ["root 1", "root 2", "release 1", "release 2", "release 3", "own"]);
    succeed(signKeys("--root", "root 1", "--release-key", "release 1"));
    folders.first = await release("1.0.0", "release 1");
    succeed(signKeys("--release-key", "release 2"));
    folders.second = await release("2.0.0", "release 2");
    succeed(signKeys("--root", "root 2", "--release-key", "release 3"));
    folders.third = await release("3.0.0", "release 3");
  }, 120_000);

  describe("apt", () => {
    /** A root for apt with the first release's source. */
    function machine({ source = folders.first } = {}) {
      const root = cleanup.temporaryDirectory();
      const [apt, program] = [join(root, "etc/apt"), copyOf(bundle)];
      for (const folder of ["etc/apt/apt.conf.d", "var/cache/apt"])
        mkdirSync(join(root, folder), { recursive: true });
      symlinkSync(process.execPath, join(program, "node"));
      const hook = readFileSync(
        join(repositoryRoot, "packaging/files/usr/lib/pi-controller/apt.conf"),
        "utf8",
      )
        .replace(" || true", " --apt-directory /etc/apt || true")
        .replaceAll("/etc/apt", apt)
        .replaceAll("/usr/lib/pi-controller", program);
      const env = { APT_CONFIG: join(root, "apt.conf") };
      writeFileSync(
        env.APT_CONFIG,
        `Dir "${root}"; APT::Sandbox::User "root"; Acquire::http::Proxy "DIRECT";\n${hook}`,
      );
      /** As the first install script does, with the package of any release. */
      const install = (folder = folders.first) => {
        cpSync(join(source, "pi-controller.sources"), join(apt, "sources.list.d/pi-controller.sources"));
        execFileSync("sh", ["-c", 'dpkg-deb --extract "$0"/*.deb "$1"', folder, root]);
        cpSync(join(root, "usr/lib/pi-controller"), program, { recursive: true });
        succeed(run(["node", join(program, "apt-keys.mjs"), "--offline", "--apt-directory", apt]));
      };
      /** @returns the version that apt offers from the folder, or its error */
      const update = (folder: string): string => {
        // Otherwise the files' dates, and not the keys, would decide what apt reads.
        for (const path of [server.directory, join(root, "var/lib/apt")])
          rmSync(path, { recursive: true, force: true });
        mkdirSync(join(root, "var/lib/apt/lists"), { recursive: true });
        cpSync(folder, server.directory, { recursive: true });
        const { status, stderr } = run(["apt-get", "update", "--error-on=any"], env);
        return status === 0 ? run(["apt-cache", "madison", "pi-controller"], env).stdout : stderr;
      };
      install();
      return { apt, install, program, update };
    }

    it("follows a new release key, and then a new root, each in one update", () => {
      const { update } = machine();
      expect(update(folders.second)).toContain("2.0.0 |");
      expect(update(folders.third)).toContain("3.0.0 |");
    });

    it("refuses a replaced key, even after the old package and source are installed again", () => {
      const { install, update } = machine();
      expect(update(folders.third)).toContain("3.0.0 |");
      install();
      expect(update(folders.first)).toContain("is not signed");
    });

    it("refuses a key that only the installed package knows to be replaced", () => {
      const { install, update } = machine();
      install(folders.second);
      expect(update(folders.first)).toContain("is not signed");
    });

    it("keeps its key if the server has no key lists", () => {
      const folder = copyOf(folders.first);
      rmSync(join(folder, "keys.json"));
      expect(machine().update(folder)).toContain("1.0.0 |");
    });

    it("still updates if the hook's program is damaged", () => {
      const { program, update } = machine();
      writeFileSync(join(program, "apt-keys.mjs"), "{");
      expect(update(folders.first)).toContain("1.0.0 |");
    });

    it("still works if a user has a second copy of the source", () => {
      const { apt, update } = machine();
      for (const name of ["pi-controller.sources", "copy.sources"])
        cpSync(join(folders.first, "pi-controller.sources"), join(apt, "sources.list.d", name));
      expect(update(folders.first)).toContain("1.0.0 |");
    });

    it("keeps the key in the source if only root can read the keyrings", () => {
      const { apt, update } = machine();
      const source = join(apt, "sources.list.d/pi-controller.sources");
      cpSync(join(folders.first, "pi-controller.sources"), source);
      chmodSync(join(apt, "keyrings"), 0o700);
      update(folders.first);
      expect(readFileSync(source, "utf8")).toContain("BEGIN PGP");
    });

    it("accepts a series of releases that the build has signed without a root", async () => {
      const keys = await buildKeys({ env: secret("own") });
      const source = join(cleanup.temporaryDirectory(), "site");
      for (const version of ["1.0.0", "2.0.0"]) {
        const { path } = writePeerPackage(cleanup.temporaryDirectory(), { version, processor: process.arch });
        const previous = await readPreviousRelease(source, { ...keys, version });
        await writeRelease(source, { ...keys, address: server.address, packageFiles: [path], previous });
      }
      expect(machine({ source }).update(source)).toMatch(/2\.0\.0 \|.*1\.0\.0 \|/s);
    });
  });

  describe("release-keys.ts", () => {
    it.each([
      ["a replaced key", ["--release-key", "release 1"], "has been used before"],
      ["an ambiguous name", ["--root", "root"], "Several gpg keys match"],
      [
        "one key for both roles",
        ["--keys=new.json", "--root=root 1", "--release-key=root 1"],
        "another key than the root",
      ],
      ["a first list without a root", ["--keys=new.json"], "--root is required"],
      ["ten years of validity", ["--days=3650"], "--days: expected"],
      ["a file with other contents", ["--keys=package.json"], "is damaged"],
    ])("refuses %s", (_, args, message) => {
      expect(signKeys(...args).stderr).toContain(message);
    });

    it.each([
      ["expires", "ed25519", "sign", "2y"],
      ["is not Ed25519", "nistp256", "sign", "never"],
      ["only certifies", "ed25519", "cert", "never"],
    ])("refuses a key that %s", (name, ...kind) => {
      home.gpg("--quick-generate-key", name, ...kind);
      expect(signKeys("--release-key", name).stderr).toContain(
        "expected a primary Ed25519 key that signs and never expires",
      );
    });
  });

  describe("sign-release.ts", () => {
    it("refuses to sign with only a replaced key", () => {
      expect(sign(folders.third, secret("release 1")).stderr).toContain("Cannot open the secret key");
    });

    it("refuses a secret that includes the root", () => {
      expect(sign(folders.third, secret("release 3", "root 2")).stderr).toContain("contains the root key");
    });

    it("refuses a release with other key lists than the checkout's", () => {
      expect(sign(folders.second).stderr).toContain("other key lists");
    });

    it("refuses a release that has changed since its build", () => {
      const folder = copyOf(folders.third);
      appendFileSync(join(folder, "install.sh"), "\n");
      expect(sign(folder).stderr).toContain("has changed since");
    });

    it("refuses a release with a link", () => {
      const folder = copyOf(folders.third);
      symlinkSync("install.sh", join(folder, "link"));
      expect(sign(folder).stderr).toContain("not a regular file");
    });

    it("signs no key list in place of a description", async () => {
      const folder = copyOf(folders.third);
      writeFileSync(
        join(folder, "update.json"),
        JSON.stringify({ description: (await chain())[0]?.signed.list }),
      );
      await writeChecksums(folder);
      expect(sign(folder).stderr).toContain("does not describe a release");
    });
  });

  describe("a build that signs", () => {
    it("takes a key from the user's keyring without any key lists", async () => {
      vi.stubEnv("GNUPGHOME", home.directory);
      onTestFinished(() => void vi.unstubAllEnvs());
      expect((await buildKeys({ keyName: "own" }, "missing.json")).signer).toBeDefined();
    });

    it("uses the key lists that name its key", async () => {
      expect((await buildKeys({ env: secret("release 3") })).chain).toHaveLength(3);
    });

    it("hides the key from the programs that it starts", async () => {
      const env = secret("own");
      await buildKeys({ env });
      expect(env).toEqual({});
    });

    it("refuses a replaced key", async () => {
      await expect(buildKeys({ env: secret("release 1") })).rejects.toThrow("Cannot open the secret key");
    });
  });

  describe("the next build", () => {
    it("keeps no package that only a replaced key has signed", async () => {
      const previous = await readPreviousRelease(folders.second, { chain: await chain(), version: "4.0.0" });
      expect(previous?.checksums.size).toBe(0);
    });

    it("refuses key lists that lack a published one", async () => {
      const folder = copyOf(folders.third);
      succeed(signKeys("--keys", join(folder, "keys.json")));
      await expect(readPreviousRelease(folder, { chain: await chain(), version: "4.0.0" })).rejects.toThrow(
        "lacks a list",
      );
    });

    it("refuses a release key that is about to expire", async () => {
      const expiring = (await chain()).map((list) => ({ ...list, expiresAtMs: Date.now() + 3_600_000 }));
      expect(() => listForRelease(expiring)).toThrow("Replace or renew it");
    });
  });
});
