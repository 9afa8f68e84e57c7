// Features: upgrades, devices, rules, history, mqtt, jobs, apps, clusters
// The tests build on each other. test/e2e/upgrade.test.ts has the upgrades that fail.
import { execFileSync } from "node:child_process";
import type { UpgradeList } from "@pi-controller/upgrades";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { makePackages } from "../../scripts/package.ts";
import { repositoryManifest, repositoryRoot } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { type Release, releases } from "../compatibility/releases.ts";
import { expectFits, goToPage, launchBrowser, openLoggedIn } from "../support/browser.ts";
import { PORT } from "../support/machines/installed-peer.ts";
import { releasePackage } from "../support/machines/release-package.ts";
import { Cleanup } from "../support/peer-process.ts";
import type { CertifiedKey } from "../support/publisher.ts";
import {
  buildReleaseFolder,
  type ReleaseServer,
  releaseKey,
  releaseServer,
} from "../support/release-folder.ts";
import { type Home, itStillWorks, type Snapshot, startHome, takeSnapshot } from "./home-in-use.ts";

const UPGRADED_WITHIN_MS = 540_000;
const { browser, history, kubernetesMachines, mosquitto, repositories } = capabilities;
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let home: Home;
let before: Snapshot;
let page: Page;
let site: ReleaseServer;
let key: CertifiedKey;
let oldVersion: string;
const newVersion = repositoryManifest().version;

/** The page offers to reload only when the peer's version changes, and the sources keep a release's version for a while. */
function lastReleaseOfOtherVersion(): Release {
  const release = releases.findLast(({ commit }) => {
    const manifest = execFileSync("git", ["show", `${commit}:package.json`], {
      cwd: repositoryRoot,
      encoding: "utf8",
    });
    return (JSON.parse(manifest) as { readonly version: string }).version !== newVersion;
  });
  if (release === undefined) throw new Error(`Every release has the version ${newVersion}`);
  return release;
}

async function publish(): Promise<void> {
  const [packageFile = ""] = await makePackages([ownArchitecture()]);
  [site, key] = await Promise.all([
    releaseServer(cleanup, home.lan.addHost("releases")),
    releaseKey(cleanup),
  ]);
  await buildReleaseFolder(site.directory, { address: site.address, key, packageFile });
}

async function versions(): Promise<Record<string, string | null>> {
  const { items } = await home.command<UpgradeList>("GET", "upgrades");
  return Object.fromEntries(
    items.filter(({ isAlive }) => isAlive).map(({ name, version }) => [name, version]),
  );
}

async function confirm(action: string): Promise<void> {
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Your password", { exact: true }).fill(home.access.password);
  await dialog.getByRole("button", { name: action, exact: true }).click();
  await dialog.waitFor({ state: "detached" });
}

/** @param step names the screenshots */
async function reloadAndSwitchPump(step: string): Promise<void> {
  await page.getByRole("status", { name: "Update" }).getByRole("button", { name: "Reload" }).click();
  await goToPage(page, "Devices");
  await page.getByRole("switch", { name: "pump", checked: false }).click();
  await page.getByRole("switch", { name: "lamp", checked: true }).waitFor();
  await expectFits(page, `${step}-devices`);
  await page.getByRole("switch", { name: "pump", checked: true }).click();
  await goToPage(page, "Overview");
  await page.getByRole("main").getByRole("link", { name: "notes" }).first().waitFor();
  await expectFits(page, `${step}-overview`);
}

/** @returns what apt printed */
async function goBack(name: string): Promise<string> {
  const script = "apt install --yes --allow-downgrades /root/old.deb 2>&1; apt-mark hold pi-controller";
  await home.machine(name).copy(home.packageFile, "/root/old.deb");
  return home.machine(name).run(["sh", "-ec", script]);
}

function describeUpgrade(): void {
  beforeAll(async () => {
    before = await takeSnapshot(home);
  });

  it("finds the new release", async () => {
    await page.getByRole("button", { name: "Turn on…" }).click();
    await page.getByLabel("Release address").fill(site.address);
    await page.getByLabel("Public key").fill(key.publicKey);
    await confirm("Turn on");
    await page.getByRole("button", { name: `Upgrade to ${newVersion}…` }).waitFor();
    await expectFits(page, "release-available");
  });

  it("installs the release on both nodes", async () => {
    await page.getByRole("button", { name: `Upgrade to ${newVersion}…` }).click();
    await page
      .getByRole("dialog")
      .getByText(/All \d+ steps/)
      .waitFor();
    await expectFits(page, "release-plan");
    await confirm("Upgrade");
    const upgrade = page.getByRole("region", { name: `Upgrade Pi-Controller to ${newVersion}` });
    await upgrade.getByRole("status").getByText("Done").waitFor({ timeout: UPGRADED_WITHIN_MS });
    await expectFits(page, "release-done");
    await expect.poll(versions).toEqual({ "pi-a": newVersion, "pi-b": newVersion });
  });

  it("switches a device in the new page, without another login", () =>
    reloadAndSwitchPump("release-upgraded"));

  it("checks for updates at the address and with the key of the installed release", async () => {
    // Without arguments, this drops the source that was entered in the page.
    await home.pictl("updates", "pi-controller", "enable");
    expect(await home.command("POST", "updates/check", {})).toMatchObject({
      address: site.address,
      keyFingerprint: key.fingerprint,
      release: { version: newVersion, outdatedNodes: [] },
      problem: null,
    });
  });

  itStillWorks(
    () => home,
    () => before,
  );
}

function describeGoingBack(): void {
  beforeAll(async () => {
    // The last release has to accept certificates that this one has issued.
    await home.pictl("apps", "certify", "notes");
    before = await takeSnapshot(home);
  });

  it("installs the last release with the manual's commands", async () => {
    expect(await goBack("pi-a")).not.toContain("Warning: Pi-Controller");
    await expect.poll(versions).toEqual({ "pi-a": oldVersion, "pi-b": newVersion });
  });

  it("switches a device in the old page, without another login", () => reloadAndSwitchPump("release-back"));

  itStillWorks(
    () => home,
    () => before,
  );
}

describe.skipIf([kubernetesMachines, browser, history, mosquitto, repositories].some(skipWithout))(
  "a home of the last release",
  () => {
    beforeAll(async () => {
      home = await startHome(cleanup, await releasePackage(lastReleaseOfOtherVersion()));
      oldVersion = await home.onFirst("dpkg-query --show pi-controller | cut -f 2");
      await publish();
      const chromium = await launchBrowser(cleanup, home.lan.addHost("desk"));
      const url = `https://${home.machine("pi-a").host.address}:${PORT}/upgrades`;
      ({ page } = await openLoggedIn(cleanup, chromium, url, home.access));
    });

    beforeEach(({ onTestFailed }) => {
      onTestFailed(async () => {
        for (const machine of home.machines)
          console.log(await machine.run(["journalctl", "--lines=25", "--unit=pi-controller*"]));
      });
    });

    describe("upgraded in the page", describeUpgrade);
    describe("after one node has gone back", describeGoingBack);

    it("warns of a setting that the last release refuses, when a node goes back", async () => {
      await home
        .machine("pi-b")
        .run(["tee", "--append", "/etc/pi-controller/config.yaml"], "newer-limit: 5\n");
      expect(await goBack("pi-b")).toMatch(/will not start.*\s+newer-limit /);
    });
  },
);
