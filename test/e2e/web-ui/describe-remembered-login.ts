import { afterEach, describe, expect, it } from "vitest";
import { logInOn, openPage, pageKeyOf, setPageKey } from "../../support/browser.ts";
import { Cleanup } from "../../support/peer-process.ts";
import type { TwoNodeUi } from "./shared.ts";

const DAY_SECONDS = 86_400;

export function describeRememberedLogin(ui: () => TwoNodeUi): void {
  describe("a remembered login", () => {
    const cleanup = new Cleanup();
    afterEach(() => cleanup.run());

    it("lasts for 30 days, across restarts of the browser and the peer", async () => {
      const { browser, first, restart } = ui();
      const { page } = await openPage(cleanup, browser, first.url);
      await page.getByLabel("Keep me logged in for 30 days").check();
      await logInOn(page, first.access);
      // A browser that closes drops the cookies that have no expiry.
      const kept = (await page.context().cookies()).filter(({ expires }) => expires > 0);
      expect(kept.map(({ expires }) => Math.round((expires - Date.now() / 1_000) / DAY_SECONDS))).toEqual([
        30,
      ]);
      const pageKey = await pageKeyOf(page);
      await page.close();
      await first.kill("SIGKILL");
      const restarted = await restart(first);

      const { page: later } = await openPage(cleanup, browser, "about:blank");
      await later.context().addCookies(kept);
      await setPageKey(later, restarted.url, pageKey);
      await later.goto(`${restarted.url}/security/sessions`);
      await later
        .getByRole("row")
        .filter({ hasText: "current" })
        .getByRole("button", { name: "Log out" })
        .click();
      await later.getByText("You are logged out.").waitFor();
      const cookie = kept.map(({ name, value }) => `${name}=${value}`).join("; ");
      expect(
        await restarted.request("/api/v2/nodes", { headers: { cookie, "x-page-key": pageKey } }),
      ).toMatchObject({
        status: 401,
      });
    });
  });
}
