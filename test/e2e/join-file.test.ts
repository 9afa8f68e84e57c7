// Features: provisioning, nodes
// Flash, copy one file, plug in: machines with nothing but Debian's cloud-init join with the file from "Add node".
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import type { NodePage } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { becomesMember, claimMesh, createJoinToken, type MeshAccess } from "../../scripts/mesh-setup.ts";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { makePackages } from "../../scripts/package.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectFits, launchBrowser, logInOn, openAddNode, openPage } from "../support/browser.ts";
import { fakeTimeLibrary } from "../support/fake-time.ts";
import { CLOUD_INIT_SETTINGS, cloudInitFiles, PI_LOGIN } from "../support/imager.ts";
import { askOver, commandOver, PORT, shownCode } from "../support/machines/installed-peer.ts";
import { installedSystem } from "../support/machines/installed-system.ts";
import type { Machine } from "../support/machines/machine.ts";
import { MachineLan } from "../support/machines/machine-lan.ts";
import { debianSystem } from "../support/machines/system.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const FILE = "/boot/firmware/vendor-data";
const ERRORS = "/boot/firmware/pi-controller-errors.txt";
/** The serving node packs its package, and the new ones unpack it side by side. */
const JOINS_WITHIN_MS = 480_000;
/** What Imager adds when it has a host name and enables SSH. Without the internet, the package cannot be installed. */
const MORE_USER_DATA = "packages:\n- avahi-daemon\nruncmd:\n  - [ touch, /root/imager-ran ]\n";
/** A TLS server at a node's address, with a certificate for that address from nobody. */
const STRANGER = `
systemctl stop pi-controller
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=stranger -addext "subjectAltName=IP:$1" \
  -keyout /root/stranger.pem -out /root/stranger.pem
systemd-run openssl s_server -www -accept ${PORT} -cert /root/stranger.pem
`;

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const needs = [capabilities.machines, capabilities.browser, capabilities.fakeTime];

describe.skipIf(needs.some(skipWithout))("a join file", { timeout: 2 * JOINS_WITHIN_MS }, () => {
  let lan: MachineLan;
  /** Makes the file, and is gone by the time that it is used. */
  let maker: Machine;
  let other: Machine;
  let access: MeshAccess;
  let file: string;
  let early: Machine;
  let joined: readonly Machine[];

  beforeAll(async () => {
    const [packageFile = ""] = await makePackages([ownArchitecture()]);
    const installed = await installedSystem(cleanup, packageFile);
    lan = await MachineLan.start(cleanup, { system: await debianSystem(["cloud-init"]) });
    maker = await lan.boot("pi-a", {}, installed);
    const ask = askOver(maker, maker);
    access = await claimMesh(ask, { code: await shownCode(maker), meshName: "rack" });
    other = await lan.boot(
      "pi-b",
      { "boot/firmware/join-token": await createJoinToken(ask, access) },
      installed,
    );
    await becomesMember(askOver(other, other));
    await waitFor("pi-b has announced its API", async () => {
      const { items } = await commandOver(ask, access)<NodePage>("GET", "nodes?name=pi-b");
      return items[0]?.apiUrls.length === 1;
    });
  }, JOINS_WITHIN_MS);

  /** Boots a card that Imager has written, and to which the file was copied. */
  function bootCard(hostName: string): Promise<Machine> {
    const settings = cloudInitFiles(hostName);
    return lan.boot(`card-${hostName}`, {
      // Imager's `ds=nocloud;i=ID` on the kernel's command line also makes later boots use the cache.
      "etc/cloud/cloud.cfg.d/99_boot-partition.cfg": `${CLOUD_INIT_SETTINGS}manual_cache_clean: true\n`,
      "boot/firmware/meta-data": settings["meta-data"] ?? "",
      "boot/firmware/user-data": `${settings["user-data"]}${MORE_USER_DATA}`,
      [FILE]: file,
    });
  }

  const errorsOn = (pi: Machine) =>
    existsSync(pi.path(ERRORS)) ? readFileSync(pi.path(ERRORS), "utf8") : "";
  const hasJoined = (pi: Machine) =>
    expect
      .poll(() => existsSync(pi.path(FILE)) && `Waiting. ${errorsOn(pi)}`, { timeout: JOINS_WITHIN_MS })
      .toBe(false);
  const askOther = <Answer>(path: string) => commandOver(askOver(other, other), access)<Answer>("GET", path);

  it("is downloaded from Add node", async () => {
    const browser = await launchBrowser(cleanup, lan.addHost("laptop"));
    const { page } = await openPage(cleanup, browser, `https://${maker.host.address}:${PORT}/nodes`);
    await logInOn(page, access);
    const dialog = await openAddNode(page, "SD card");
    await dialog.getByLabel("Number of Pis").fill("3");
    await dialog.getByRole("button", { name: "Add a label" }).click();
    await dialog.getByLabel("Key of new label").fill("rack");
    await dialog.getByLabel("Value of rack").fill("a");
    await dialog.getByLabel("Your password", { exact: true }).fill(access.password);
    await expectFits(page, "join-file");
    const downloading = page.waitForEvent("download");
    await dialog.getByRole("button", { name: "Download file" }).click();
    const download = await downloading;
    expect(download.suggestedFilename()).toBe("vendor-data");
    file = readFileSync(await download.path(), "utf8");
    await expectFits(page, "join-file-steps");
    await page.close();
  });

  it("lets a Pi finish booting with Imager's settings while no node is reachable", async () => {
    await maker.run(["sh", "-ec", STRANGER, "sh", maker.host.address]);
    other.host.cut();
    early = await bootCard("pi-c");
    expect(await early.run(["hostname"])).toBe("pi-c");
    expect(await early.run(["id", "--name", "--user", PI_LOGIN.piUser])).toBe(PI_LOGIN.piUser);
    expect(existsSync(early.path("/root/imager-ran"))).toBe(true);
  });

  it("refuses a stranger at a node's address, and says on the card why each node failed", async () => {
    const errors = await waitFor("the card has the reasons", () => errorsOn(early) || undefined);
    expect(errors).toContain(`${maker.host.address}:${PORT}: Its certificate is not from this file's mesh`);
    expect(errors).toContain(`${other.host.address}:${PORT}: It does not answer`);
  });

  it("joins three Pis through another node, one after a power cut and with a clock that is years behind", async () => {
    await early.copy(fakeTimeLibrary ?? "", "/usr/lib/libfaketime.so.1");
    const dropIns = early.path("/etc/systemd/system/pi-controller-join.service.d");
    mkdirSync(dropIns);
    writeFileSync(
      `${dropIns}/clock.conf`,
      "[Service]\nEnvironment=LD_PRELOAD=/usr/lib/libfaketime.so.1 FAKETIME=-3y DONT_FAKE_MONOTONIC=1\n",
    );
    await early.pullPlug();
    await early.powerOn();
    other.host.plug();
    joined = [early, await bootCard("pi-d"), await bootCard("pi-e")];
    for (const pi of joined) await hasJoined(pi);
    const labelled = async () =>
      (await askOther<NodePage>("nodes")).items
        .filter(({ labels, membership }) => labels["rack"] === "a" && membership.state === "alive")
        .map(({ name }) => name);
    await expect.poll(labelled).toEqual(["pi-c", "pi-d", "pi-e"]);
  });

  it("leaves nothing that needs a password", async () => {
    expect(JSON.stringify(await askOther("problems"))).not.toMatch(/need your password|new certificate/);
  });

  it("leaves neither the token nor an error behind", async () => {
    const token = /^token='(picjoin_.+)'$/m.exec(file)?.[1] ?? "";
    const places = [
      "/boot",
      "/etc",
      "/run",
      "/var/lib/cloud",
      "/var/lib/pi-controller",
      "/var/log",
      "/var/tmp",
    ];
    for (const pi of joined) {
      const found = await pi.attempt(["grep", "-rlsF", "--devices=skip", "--file=-", ...places], token);
      expect([found.stdout, errorsOn(pi)]).toEqual(["", ""]);
    }
  });

  it("leaves cloud-init working at the next boot, and no service running", async () => {
    await early.reboot();
    const log = await early.run(["grep", "restored from", "/var/log/cloud-init.log"]);
    expect(log.split("\n").at(-1)).toContain("DataSourceNoCloud");
    expect(await early.run(["cat", "/var/log/cloud-init.log"])).not.toContain("Failed loading pickled");
    const state = async () => (await early.attempt(["systemctl", "is-active", "pi-controller-join"])).stdout;
    await expect.poll(state).toBe("inactive\n");
  });

  it("says on the card when it is used up, and can be replaced with one from pictl", async () => {
    await Promise.all(joined.map((pi) => pi.pullPlug()));
    const late = await bootCard("pi-f");
    await waitFor("the card has the reason", () => errorsOn(late).includes("used up"));
    const variables = [`PICTL_URL=http://127.0.0.1:${PORT}`, `PICTL_TOKEN=${access.apiToken}`];
    const pictl = ["env", ...variables, `PICTL_PASSWORD=${access.password}`, "pictl"];
    writeFileSync(late.path(FILE), await other.run([...pictl, "nodes", "create-join-file", "1h", "1"]));
    await late.reboot();
    await hasJoined(late);
    expect((await askOther<NodePage>("nodes?name=pi-f")).items).toHaveLength(1);
  });
});
