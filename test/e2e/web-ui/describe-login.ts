import type { NewTerminalLogin } from "@pi-controller/schema";
import { afterEach, describe, expect, it } from "vitest";
import { expectFits, logInOn, openPage } from "../../support/browser.ts";
import { Cleanup } from "../../support/peer-process.ts";
import type { OneNodeUi } from "./shared.ts";

export function describeLoginPage(ui: () => OneNodeUi): void {
  describe("the login page", () => {
    const cleanup = new Cleanup();
    afterEach(() => cleanup.run());

    it("leads to the approval of a terminal's login", async () => {
      const { browser, peer } = ui();
      const ask = (request: object) => peer.send("POST", "/api/v1/terminal-logins", request);
      const { body } = await ask({ name: "pictl on laptop", publicKey: "A".repeat(43), expiresInDays: 30 });
      const { code, id } = body as NewTerminalLogin;
      const { page, complaints } = await openPage(
        cleanup,
        browser,
        `${peer.url}/security/api-tokens?terminal`,
      );
      await logInOn(page, peer.access);
      const dialog = page.getByRole("dialog");
      await dialog.getByRole("textbox", { name: "Code" }).fill(code.toLowerCase());
      await dialog.getByRole("button", { name: "Continue" }).click();
      await dialog.getByText("pictl on laptop").waitFor();
      await expectFits(page, "terminal-login");
      await dialog.getByRole("textbox", { name: "Your password" }).fill(peer.access.password);
      await dialog.getByRole("button", { name: "Log in", exact: true }).click();
      await dialog.getByText("You can return to the terminal").waitFor();
      const { body: state } = await peer.request(`/api/v1/terminal-logins/${id}`);
      expect(state).toMatchObject({ token: { userName: peer.access.userName } });
      expect(complaints).toEqual([]);
    });

    it("explains a failed OpenID login, and removes the error code from the URL", async () => {
      const { browser, peer } = ui();
      const { page, complaints } = await openPage(cleanup, browser, `${peer.url}/#oidc-error=UNIMPLEMENTED`);
      await page.getByRole("alert").getByText("This node no longer has a login provider").waitFor();
      expect(page.url()).toBe(`${peer.url}/`);
      expect(complaints).toEqual([]);
    });
  });
}
