import { afterEach, describe, expect, it } from "vitest";
import { expectFits, onPhone, openAsAdmin, stopButton } from "../../support/browser.ts";
import { Cleanup } from "../../support/peer-process.ts";
import type { OneNodeUi } from "./shared.ts";

export function describePhoneLayout(ui: () => OneNodeUi): void {
  describe("on a phone", () => {
    const cleanup = new Cleanup();
    afterEach(() => cleanup.run());

    it("the smallest screen has room for the node's name", async () => {
      const { browser, peer } = ui();
      const { page } = await openAsAdmin(cleanup, browser, peer, { viewport: { width: 320, height: 568 } });
      await stopButton(page).waitFor();
      const hiddenPx = await page
        .locator(".peer-name")
        .evaluate((name) => name.scrollWidth - name.clientWidth);
      expect(hiddenPx).toBe(0);
    });

    it("the main pages fit the screen, in light and dark", async () => {
      const { browser, peer } = ui();
      const { page, complaints } = await openAsAdmin(cleanup, browser, peer, { viewport: onPhone });
      const { node } = await peer.mesh();
      for (const colorScheme of ["light", "dark"] as const) {
        await page.emulateMedia({ colorScheme });
        for (const path of [
          "",
          "nodes",
          `nodes/${node}`,
          "events",
          "logs",
          "mesh",
          "security",
          "security/audit",
        ]) {
          await page.goto(`${peer.url}/${path}`);
          await page.getByRole("heading", { level: 1 }).waitFor();
          await expectFits(page, `${colorScheme}-${path.replace(`/${node}`, "").replace("/", "-") || "all"}`);
        }
      }
      expect(complaints).toEqual([]);
    });
  });
}
