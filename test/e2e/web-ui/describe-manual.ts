import { afterEach, describe, expect, it } from "vitest";
import { expectAccessible } from "../../support/accessibility.ts";
import { onPhone, openAsAdmin, openPage } from "../../support/browser.ts";
import { Cleanup } from "../../support/peer-process.ts";
import type { OneNodeUi } from "./shared.ts";

/** Between them, these have every element that the manual uses. */
const PAGES = [
  "",
  "recipes/relay.html",
  "guides/rules.html",
  "troubleshooting.html",
  "reference/events.html",
];

export function describeManual(ui: () => OneNodeUi): void {
  describe("the manual", () => {
    const cleanup = new Cleanup();
    afterEach(() => cleanup.run());

    it("can be searched offline, without a login", async () => {
      const { browser, peer } = ui();
      const { page, complaints } = await openPage(cleanup, browser, "about:blank");
      const origins = new Set<string>();
      page.on("request", (request) => origins.add(new URL(request.url()).origin));
      await page.goto(`${peer.url}/manual`);
      const box = page.getByRole("searchbox", { name: "Search the manual" });
      await box.fill("add a relay");
      await page.getByRole("search").getByRole("link").first().waitFor();
      await expectAccessible(page, "the search results");
      await box.press("Enter");
      await page.waitForURL("**/manual/recipes/relay.html*");
      expect([...origins]).toEqual([peer.url]);
      expect(complaints).toEqual([]);
    });

    it("opens in a new tab from the Help link of a nested page", async () => {
      const { browser, peer } = ui();
      const { page } = await openAsAdmin(cleanup, browser, peer, { path: "/security/audit" });
      const [tab] = await Promise.all([
        page.context().waitForEvent("page"),
        page.getByRole("link", { name: "Help", exact: true }).first().click(),
      ]);
      await tab.getByRole("navigation", { name: "Contents" }).waitFor();
      expect(tab.url()).toContain(`${peer.url}/manual/`);
    });

    it.each([
      { name: "a desktop, light", viewport: undefined, colorScheme: "light" },
      { name: "a phone, dark", viewport: onPhone, colorScheme: "dark" },
    ] as const)("is accessible on $name", async ({ colorScheme, viewport }) => {
      const { browser, peer } = ui();
      const { page, complaints } = await openPage(cleanup, browser, "about:blank", viewport);
      await page.emulateMedia({ colorScheme });
      for (const path of PAGES) {
        await page.goto(`${peer.url}/manual/${path}`);
        await expectAccessible(page, `manual/${path}`);
        const overflow = "document.documentElement.scrollWidth - document.documentElement.clientWidth";
        expect(await page.evaluate(overflow), `the width of manual/${path}`).toBe(0);
      }
      expect(complaints).toEqual([]);
    });
  });
}
