import { familyRules } from "@pi-controller/devices/contract";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { addUser } from "../support/acts.ts";
import {
  expectFits,
  goToPage,
  launchBrowser,
  logInOn,
  nodeRow,
  onPhone,
  openAddNode,
  openLoggedIn,
  openPage,
  stopButton,
} from "../support/browser.ts";
import { expectInstallable } from "../support/installable.ts";
import { enrolMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";

const DAY_SECONDS = 86_400;

describe.skipIf(skipWithout(capabilities.browser))("the overview and the navigation", () => {
  const ofAll = new Cleanup();
  const cleanup = new Cleanup();
  let browser: Browser;
  let first: PeerProcess;
  let second: PeerProcess;

  beforeAll(async () => {
    browser = await launchBrowser(ofAll);
    [first, second] = (await enrolMesh(ofAll, 2, { meshName: "overview" })) as [PeerProcess, PeerProcess];
  });
  afterEach(() => cleanup.run());
  afterAll(() => ofAll.run());

  const attention = (page: Page) => page.getByRole("region", { name: "Needs attention" });

  it("fits all pages and the emergency stop on a phone's screen, and can be installed there", async () => {
    const { page, complaints } = await openLoggedIn(cleanup, browser, first.url, first.access, onPhone);
    await expectInstallable(page, `${first.url}/`);
    const pages = page.getByRole("navigation", { name: "Pages" });
    await pages.getByRole("button", { name: "Menu" }).click();
    await pages.getByRole("link", { name: "Upgrades" }).waitFor();
    for (const control of [...(await pages.getByRole("link").all()), stopButton(page)]) {
      const { x = -1, y = -1, width = 0, height = 0 } = (await control.boundingBox()) ?? {};
      const margins = [x, y, onPhone.width - x - width, onPhone.height - y - height];
      expect(Math.min(...margins), await control.innerText()).toBeGreaterThanOrEqual(0);
    }
    await expectAccessible(page, "the menu");
    await page.keyboard.press("Escape");
    await pages.getByRole("link", { name: "Upgrades" }).waitFor({ state: "hidden" });
    await goToPage(page, "Upgrades");
    await page.getByRole("heading", { level: 1, name: "Upgrades" }).waitFor();
    expect(complaints).toEqual([]);
  });

  it("opens an old bookmark of the filtered node list", async () => {
    const { page } = await openLoggedIn(cleanup, browser, `${first.url}/?q=pi-b`, first.access);
    await nodeRow(page, "pi-b").waitFor();
    expect(await nodeRow(page, "pi-a").count()).toBe(0);
    expect(page.url()).toBe(`${first.url}/nodes?q=pi-b`);
  });

  it("leads with the one-line install, and checks a name while it is typed", async () => {
    const { page, complaints } = await openLoggedIn(cleanup, browser, first.url, first.access);
    // These nodes listen on loopback only, so they have no address to offer to another machine.
    const installation = { url: "https://192.168.1.20:8080", publicKey: `sha256//${"A".repeat(43)}=` };
    await page.route("**/api/v1/installation", (route) => route.fulfill({ json: installation }));
    await page.getByRole("button", { name: "Add node" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Your password", { exact: true }).fill(first.access.password);
    await dialog.getByRole("button", { name: "Create command" }).click();
    expect(await dialog.getByLabel("Command").inputValue()).toMatch(/^curl .*"picjoin_.* \| sudo sh$/);
    await expectFits(page, "one-line-install");
    await expectAccessible(page, "the one-line install");
    await dialog.getByRole("button", { name: "Done" }).click();

    await openAddNode(page, "By address");
    const name = dialog.getByRole("textbox", { name: "Name (optional)" });
    await name.fill("Garden Pi");
    await dialog.getByText("Try garden-pi.").waitFor();
    await expectAccessible(page, "a name that is not valid");
    await name.fill("garden-pi");
    await dialog.getByText("Try garden-pi.").waitFor({ state: "detached" });
    expect(complaints).toEqual([]);
  });

  it("shows a node that is down on the overview and on other pages, until it is back", async () => {
    const { page, complaints } = await openLoggedIn(cleanup, browser, first.url, first.access);
    await attention(page).getByText("No backups").waitFor();
    await second.kill("SIGKILL");
    await attention(page).getByText("pi-b is down").waitFor();
    await expectFits(page, "overview");
    await expectAccessible(page, "the overview");
    await goToPage(page, "Security");
    await page.getByRole("heading", { level: 1, name: "Security" }).waitFor();
    const outage = page.getByRole("status", { name: "Outage" });
    await outage.getByText("pi-b is down").waitFor();
    await expectAccessible(page, "a node that is down");
    second = ofAll.peer(await second.again());
    await outage.waitFor({ state: "detached" });
    expect(complaints).toEqual([]);
  });

  it("shows a user who may only operate a device just that device, which one tap switches", async () => {
    const { node } = await second.mesh();
    for (const [name, gpio] of Object.entries({ pump: 17, heater: 27 })) {
      const device = { name, node, kind: "switch", gpio };
      expect(await first.send("POST", "/api/v1/devices", device)).toMatchObject({ status: 201 });
    }
    const role = { rules: familyRules(["pump"]), password: first.access.password };
    expect(await first.send("PUT", "/api/v1/roles/family", role)).toMatchObject({ status: 200 });
    const ann = await addUser(first, "ann", ["family"]);
    const { page, complaints } = await openLoggedIn(cleanup, browser, first.url, ann, onPhone);
    await page.getByRole("switch", { name: "pump", checked: false }).click();
    await page.getByRole("switch", { name: "pump", checked: true }).waitFor();
    expect(await page.getByRole("switch").count()).toBe(1);
    expect(await page.getByRole("heading", { level: 2 }).allInnerTexts()).toEqual(["Devices"]);
    await expectFits(page, "overview-family");
    await expectAccessible(page, "the overview of a family member");
    // The browser would have reported every request that the peer refused.
    expect(complaints).toEqual([]);
  });

  it("keeps a user logged in for 30 days, across restarts of the browser and the peer", async () => {
    const { page } = await openPage(cleanup, browser, first.url);
    await page.getByLabel("Keep me logged in for 30 days").check();
    await logInOn(page, first.access);
    // A browser that closes drops the cookies that have no expiry.
    const kept = (await page.context().cookies()).filter(({ expires }) => expires > 0);
    expect(kept.map(({ expires }) => Math.round((expires - Date.now() / 1_000) / DAY_SECONDS))).toEqual([30]);
    await page.close();
    await first.kill("SIGKILL");
    first = ofAll.peer(await first.again());

    const { page: later } = await openPage(cleanup, browser, "about:blank");
    await later.context().addCookies(kept);
    await later.goto(`${first.url}/security/sessions`);
    await later
      .getByRole("row")
      .filter({ hasText: "current" })
      .getByRole("button", { name: "Log out" })
      .click();
    await later.getByText("You are logged out.").waitFor();
    const cookie = kept.map(({ name, value }) => `${name}=${value}`).join("; ");
    expect(await first.request("/api/v1/nodes", { headers: { cookie } })).toMatchObject({ status: 401 });
  });
});
