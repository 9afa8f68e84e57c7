// Features: upgrades, provisioning
// `./install` in a clone, on a machine with the build tools of Raspberry Pi OS Lite, and without Node.
import { execFile } from "node:child_process";
import { appendFileSync, existsSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { type InstallationPage, installCommand } from "@pi-controller/provisioning/contract";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { claimMesh, createJoinToken } from "../../scripts/mesh-setup.ts";
import { repositoryRoot } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { askOver, commandOver, shownCode, statusOf } from "../support/machines/installed-peer.ts";
import type { CommandResult, Machine } from "../support/machines/machine.ts";
import { MachineLan } from "../support/machines/machine-lan.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const CLONE = "/home/pi/my clone";
const WORK = "/var/cache/pi-controller-build";
const BUILT_WITHIN_MS = 900_000;
/** Copies the sources to `$1/clone`, and their downloads to `$1/home`, since test machines reach no registry. */
const PREPARE = `
mkdir "$1/clone" "$1/home"
git ls-files -z --cached --others --exclude-standard | tar -c --null -T - --ignore-failed-read | tar -x -C "$1/clone"
cp -a "$1/clone" "$1/scratch"
cd "$1/scratch"
XDG_CACHE_HOME=$1/home/.cache XDG_DATA_HOME=$1/home/.local/share scripts/install-dependencies --prod --trust-lockfile
`;

describe.skipIf(skipWithout(capabilities.machines))("./install", { timeout: BUILT_WITHIN_MS }, () => {
  const cleanup = new Cleanup();
  let lan: MachineLan;
  let pi: Machine;
  let prepared: string;

  const asUser = ["runuser", "--user", "pi", "--", "sh", "-c", 'umask 077 && exec "$@"', "sh"];
  const install = (...args: string[]) => pi.attempt([...asUser, `${CLONE}/install`, ...args]);
  const versionOn = (machine: Machine) => machine.run(["dpkg-query", "--show", "pi-controller"]);
  const peerPid = () => pi.run(["systemctl", "show", "--property=MainPID", "--value", "pi-controller"]);
  const provideDownloads = () => pi.copy(join(prepared, "home"), `${WORK}/home`);
  /** Changes the package, without the wait for a new bundle. */
  const changeReadme = (text: string) =>
    appendFileSync(pi.path(`${CLONE}/packaging/files/usr/share/doc/pi-controller/README`), text);
  const installedReadme = () => readFileSync(pi.path("/usr/share/doc/pi-controller/README"), "utf8");

  function editDuringTest(file: string, from: string, to: string) {
    const text = readFileSync(pi.path(join(CLONE, file)), "utf8");
    expect(text).toContain(from);
    writeFileSync(pi.path(join(CLONE, file)), text.replace(from, to));
    onTestFinished(() => writeFileSync(pi.path(join(CLONE, file)), text));
  }

  async function mountDuringTest(options: string[], target: string) {
    await pi.run(["mount", ...options, target]);
    onTestFinished(async () => {
      await pi.run(["umount", target]);
    });
  }

  async function cutPowerWhen(what: string, condition: () => boolean) {
    let earlyEnd: CommandResult | undefined;
    const running = install().then((result) => (earlyEnd = result));
    await waitFor(what, () => earlyEnd ?? condition(), { withinMs: BUILT_WITHIN_MS, everyMs: 25 });
    expect(earlyEnd).toBeUndefined();
    await pi.pullPlug();
    await running;
    await pi.powerOn();
  }

  const isUnpacking = () => globSync(pi.path("/usr/lib/pi-controller/*.dpkg-new")).length > 0;

  beforeAll(async () => {
    prepared = cleanup.temporaryDirectory();
    await promisify(execFile)("sh", ["-ec", PREPARE, "sh", prepared], { cwd: repositoryRoot });
    lan = await MachineLan.start(cleanup, { packages: ["build-essential", "git", "python3", "rsync"] });
    pi = await lan.boot("pi-a", { "etc/sudoers.d/pi": "pi ALL=(ALL) NOPASSWD: ALL\n" });
    await pi.run(["useradd", "--create-home", "pi"]);
    await promisify(execFile)("cp", ["-a", join(prepared, "clone"), pi.path(CLONE)]);
    await pi.run(["chown", "--recursive", "pi:pi", CLONE]);
  });
  afterAll(() => cleanup.run());

  it("refuses a wrong option before it changes anything", async () => {
    expect((await install("--web-ui-port", "high")).stderr).toContain("--web-ui-port: expected a number");
    expect(existsSync(pi.path(WORK))).toBe(false);
  });

  it("refuses a machine with too little memory", async () => {
    writeFileSync(pi.path("/run/meminfo"), "MemAvailable: 204800 kB\nSwapFree: 204800 kB\n");
    await mountDuringTest(["--bind", "/run/meminfo"], "/proc/meminfo");
    expect(await install()).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("this machine has 300 MB"),
    });
  });

  it("refuses a disk with too little space", async () => {
    await mountDuringTest(["-t", "tmpfs", "-o", "size=100M", "small"], "/var/cache");
    expect(await install()).toMatchObject({ code: 1, stderr: expect.stringContaining("which has 100 MB") });
  });

  it("shows the compiler's error", async () => {
    await provideDownloads();
    editDuringTest("scripts/build-addons.mjs", 'include("i2c")', 'include("absent")');
    const { code, stderr } = await install();
    expect(stderr).toContain("fatal error: src/absent.cc: No such file");
    expect(code).toBe(1);
  });

  it("resumes a first installation after a power cut while dpkg unpacks", async () => {
    await cutPowerWhen("dpkg unpacks", isUnpacking);
    const { code, stdout, stderr } = await install();
    expect(code, stderr).toBe(0);
    expect(stdout).toContain(`https://${pi.host.address}:8080`);
    expect(stdout).toContain(await shownCode(pi));
  });

  it("leaves the peer running when nothing has changed", async () => {
    const before = await peerPid();
    expect(await install()).toMatchObject({ code: 0 });
    expect(await peerPid()).toBe(before);
  });

  it("upgrades a peer that has no mesh yet", async () => {
    changeReadme("first change\n");
    expect(await install()).toMatchObject({ code: 0 });
    expect(installedReadme()).toContain("first change");
  });

  it("lets a second machine join with the first one's package", async () => {
    const second = await lan.boot("pi-b");
    const ask = askOver(second, pi);
    const access = await claimMesh(ask, { code: await shownCode(pi), meshName: "garden" });
    const page = await commandOver(ask, access)<InstallationPage>("GET", "installation");
    const output = await second.run(["sh", "-c", installCommand(page, await createJoinToken(ask, access))]);
    expect(output).toContain("pi-b is a node of the mesh garden");
    expect(await versionOn(second)).toBe(await versionOn(pi));
  });

  it("rolls back a version that does not start", async () => {
    const before = await versionOn(pi);
    const unit = "packaging/files/usr/lib/systemd/system/pi-controller.service";
    editDuringTest(unit, "ExecStart=/usr/bin/pi-controller", "ExecStart=/usr/bin/false");
    expect(await install()).toMatchObject({ code: 1, stderr: expect.stringContaining("It does not start") });
    expect(await versionOn(pi)).toBe(before);
    expect(await statusOf(pi)).toContain("is a node of the mesh garden");
  });

  it("finishes an upgrade by itself after a power cut while dpkg unpacks", async () => {
    changeReadme("second change\n");
    await cutPowerWhen("dpkg unpacks", isUnpacking);
    await expect
      .poll(() => readFileSync(pi.path("/var/lib/pi-controller-upgrade/state"), "utf8"))
      .toBe("kept\n");
    expect(installedReadme()).toContain("second change");
    expect(await statusOf(pi)).toContain("is a node of the mesh garden");
  });

  it("keeps the installed peer through a power cut during the build and a retry without a network", async () => {
    changeReadme("third change\n");
    await cutPowerWhen("the build has begun", () => existsSync(pi.path(`${WORK}/unsynced`)));
    const { code, stdout, stderr } = await install();
    expect(stdout).toContain("its files may be damaged");
    expect(stderr).toContain("check this machine's network");
    expect(code).toBe(1);
    expect(await statusOf(pi)).toContain("is a node of the mesh garden");
  });
});
