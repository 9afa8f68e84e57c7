import type { Page } from "playwright-core";
import { afterEach, describe, expect, it } from "vitest";
import { expectAccessible } from "../../support/accessibility.ts";
import { nodeOf } from "../../support/acts.ts";
import {
  expectFits,
  goToPage,
  onPhone,
  openAddNode,
  openAsAdmin,
  stopButton,
} from "../../support/browser.ts";
import { expectInstallable } from "../../support/installable.ts";
import { Cleanup } from "../../support/peer-process.ts";
import type { TwoNodeUi } from "./shared.ts";

const attention = (page: Page) => page.getByRole("region", { name: "Needs attention" });

export function describeOverview(ui: () => TwoNodeUi): void {
  describeNavigation(ui);
  describe("the overview", () => {
    const cleanup = new Cleanup();
    afterEach(() => cleanup.run());

    it("pictures each node with its gauges, and the link between them", async () => {
      const { browser, first } = ui();
      const { page, complaints } = await openAsAdmin(cleanup, browser, first);
      const picture = page.getByRole("region", { name: "Nodes" });
      await expect
        .poll(() => picture.getByRole("listitem").filter({ hasText: "pi-b" }).innerText())
        .toMatch(/CPU\s+\d+\s%\s+Memory\s+\d+\s%\s+Temp\.\s+\d+ °C/);
      await picture.getByText(/^[\d.]+\sms$/).waitFor();
      expect(complaints).toEqual([]);
    });

    it("offers the one-line install, and validates a name as it is typed", async () => {
      const { browser, first } = ui();
      const { page, complaints } = await openAsAdmin(cleanup, browser, first);
      // These nodes listen on loopback only, so they have no address to offer to another machine.
      const installation = {
        url: "https://192.168.1.20:8080",
        publicKey: `sha256//${"A".repeat(43)}=`,
        upgradeToken: "unused",
      };
      await page.route("**/api/v2/installation", (route) => route.fulfill({ json: installation }));
      const dialog = await openAddNode(page, "One-line install");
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
      const { browser, first, second, restart } = ui();
      const { page, complaints } = await openAsAdmin(cleanup, browser, first);
      await attention(page).getByText("No emergency kit").waitFor();
      await second.kill("SIGKILL");
      await attention(page).getByRole("link", { name: "pi-b is down", exact: true }).waitFor();
      const picture = page.getByRole("region", { name: "Nodes" });
      await picture.getByRole("listitem").filter({ hasText: "pi-b" }).getByText("down").waitFor();
      await picture.getByText("1 of 2 up").waitFor();
      await expectFits(page, "overview");
      await expectAccessible(page, "the overview");
      await goToPage(page, "Security");
      await page.getByRole("heading", { level: 1, name: "Security" }).waitFor();
      const outage = page.getByRole("status", { name: "Outage" });
      await outage.getByText("pi-b is down").waitFor();
      await expectAccessible(page, "a node that is down");
      await restart(second);
      await outage.waitFor({ state: "detached" });
      expect(complaints).toEqual([]);
    });

    it("loads again what was unavailable, once a node is back", async () => {
      const { browser, first, second, restart } = ui();
      const { page } = await openAsAdmin(cleanup, browser, first);
      await second.kill("SIGKILL");
      await attention(page).getByRole("link", { name: "pi-b is down", exact: true }).waitFor();
      // This panel is loaded only once.
      const json = {
        type: "about:blank",
        title: "",
        status: 503,
        code: "UNAVAILABLE",
        detail: "No answer from pi-b",
        correlationId: "test",
      };
      await page.route("**/session/second-factor", (route) =>
        route.fulfill({ status: 503, contentType: "application/problem+json", json }),
      );
      await goToPage(page, "Security");
      await page.getByRole("region", { name: "Second factor" }).getByRole("alert").waitFor();
      await page.unrouteAll();
      await restart(second);
      await page.getByText("Your second factor is off.").waitFor();
    });
  });
}

async function entriesInSight(page: Page): Promise<string> {
  const entries = page.getByRole("navigation", { name: "Pages" }).locator(":is(a, summary):visible");
  return (await entries.allTextContents()).filter(Boolean).join(", ");
}

function describeNavigation(ui: () => TwoNodeUi): void {
  describe("the navigation", () => {
    const cleanup = new Cleanup();
    afterEach(() => cleanup.run());

    it("fits the menu and the emergency stop on a phone's screen, and can be installed there", async () => {
      const { browser, first } = ui();
      const { page, complaints } = await openAsAdmin(cleanup, browser, first, { viewport: onPhone });
      await expectInstallable(page, `${first.url}/`);
      const pages = page.getByRole("navigation", { name: "Pages" });
      await pages.getByRole("button", { name: "Menu" }).click();
      await pages.getByRole("link", { name: "Clusters" }).waitFor();
      for (const control of [...(await pages.locator(":is(a, summary):visible").all()), stopButton(page)]) {
        const { x = -1, y = -1, width = 0, height = 0 } = (await control.boundingBox()) ?? {};
        const margins = [x, y, onPhone.width - x - width, onPhone.height - y - height];
        expect(Math.min(...margins), await control.innerText()).toBeGreaterThanOrEqual(0);
      }
      await expectAccessible(page, "the menu");
      await page.keyboard.press("Escape");
      await pages.getByRole("link", { name: "Clusters" }).waitFor({ state: "hidden" });
      await goToPage(page, "Updates");
      await page.getByRole("heading", { level: 1, name: "Updates" }).waitFor();
      expect(complaints).toEqual([]);
    });

    it("shows an area that is not in use as one entry, which says what it is for", async () => {
      const { browser, first } = ui();
      const { page } = await openAsAdmin(cleanup, browser, first);
      await page.getByText("2 of 2 up").waitFor();
      expect(await entriesInSight(page)).toBe(
        "Overview, Nodes, Operations, Administration, Pins, Clusters, Programs, Home, Manual",
      );
      await page.getByText("Jobs, apps, flags and locks").waitFor();
      await page.getByLabel("More in Programs").click();
      expect(await entriesInSight(page)).toContain("Programs, Jobs, Apps, Flags, Locks, API, Home");
    });

    it("keeps a page in sight while another node uses its feature", async () => {
      const { browser, first, second } = ui();
      const { page } = await openAsAdmin(cleanup, browser, first);
      const lamp = { node: await nodeOf(second), name: "menu-lamp", kind: "switch", virtual: true };
      expect(await second.send("POST", "/api/v2/devices", lamp)).toMatchObject({ status: 201 });
      await expect.poll(() => entriesInSight(page)).toContain("Programs, Home, Devices, Manual");
      await second.send("DELETE", "/api/v2/devices/menu-lamp", undefined);
      await expect.poll(() => entriesInSight(page)).toContain("Programs, Home, Manual");
    });

    it("starts at Home once the user has chosen that, and still reaches the overview", async () => {
      const { browser, first } = ui();
      const { page } = await openAsAdmin(cleanup, browser, first);
      const title = (name: string) => page.getByRole("heading", { level: 1, name }).waitFor();
      await goToPage(page, "Home");
      await page.getByRole("button", { name: "Start here" }).click();
      await page.goto(first.url);
      await title("Home");
      await goToPage(page, "Overview");
      await page.reload();
      await title("Overview");
    });
  });
}
