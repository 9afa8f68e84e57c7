import type { Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { nodeOf } from "../../support/acts.ts";
import { expectFits, openAsAdmin } from "../../support/browser.ts";
import { Cleanup, type PeerProcess } from "../../support/peer-process.ts";
import type { OneNodeUi } from "./shared.ts";

export function describeLocksAndTerminal(ui: () => OneNodeUi): void {
  describe("locks and the terminal", () => {
    const cleanup = new Cleanup();
    afterAll(() => cleanup.run());

    let peer: PeerProcess;
    let page: Page;
    let complaints: string[];
    beforeAll(async () => {
      ({ peer } = ui());
      ({ complaints, page } = await openAsAdmin(cleanup, ui().browser, peer));
    });
    afterEach(() => expect(complaints).toEqual([]));

    const button = (name: string) => page.getByRole("button", { name, exact: true });
    const field = (label: string) => page.getByLabel(label, { exact: true });
    const region = (name: string) => page.getByRole("region", { name, exact: true });

    it("revokes a lock", async () => {
      // The first request in a mesh may be refused while the voters are chosen.
      const acquire = () =>
        peer.send("POST", "/api/v2/locks/pump/acquire", { ttlMs: 300_000, waitMs: 2_000 });
      await expect.poll(acquire).toMatchObject({ status: 200 });
      await page.goto(`${peer.url}/locks`);
      await button("Revoke… pump").click();
      await page.getByRole("dialog").getByRole("button", { name: "Revoke" }).click();
      await region("Held locks").getByText("(revoked)").waitFor();
      await expectFits(page, "locks");
    });

    it("takes and releases a lock", async () => {
      await page.goto(`${peer.url}/locks`);
      await button("Take a lock…").click();
      await field("Name").fill("deploy");
      await expectFits(page, "locks-take");
      await button("Take").click();
      await button("Release deploy").click();
      await expect.poll(() => peer.request("/api/v2/locks/deploy")).toMatchObject({ status: 404 });
    });

    it("opens a terminal on a node's page, with colours", async () => {
      await page.goto(`${peer.url}/nodes/${await nodeOf(peer)}`);
      await button("Open terminal").click();
      await field("Your password").fill(peer.access.password);
      // Panels that load late can push the terminal out of view in the same way.
      await page.evaluate("window.scrollTo(0, 0)");
      await button("Open").click();
      const terminal = region("Terminal");
      await terminal.locator(".xterm-rows", { hasText: /[$#]/ }).waitFor();
      await page.keyboard.type(String.raw`printf '\e[31m%s\n\e[38;2;1;200;3m%s\e[0m\n' red true-colour`);
      await page.keyboard.press("Enter");

      // One comes from a style sheet and one from a style attribute, and the content security policy must block neither.
      const colourOf = (text: string) => () =>
        terminal
          .getByText(text, { exact: true })
          .evaluate((span) => span.ownerDocument.defaultView.getComputedStyle(span).color);
      await expect.poll(colourOf("red")).toBe("rgb(204, 0, 0)");
      await expect.poll(colourOf("true-colour")).toBe("rgb(1, 200, 3)");
      await expectFits(page, "terminal");
      await terminal.locator("textarea").focus();
      await page.keyboard.type("exit\n");
      await terminal.getByText("The terminal ended because the shell exited.").waitFor();
    });
  });
}
