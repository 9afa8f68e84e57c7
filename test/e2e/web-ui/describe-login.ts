import type { NewTerminalLogin } from "@pi-controller/schema";
import type { Page } from "playwright-core";
import { afterEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../../capabilities.ts";
import { addUser, type Person } from "../../support/acts.ts";
import { expectFits, logInOn, onPhone, openLoggedIn, openPage } from "../../support/browser.ts";
import { Cleanup } from "../../support/peer-process.ts";
import { appCode } from "../../support/second-factor.ts";
import type { OneNodeUi } from "./shared.ts";

export function describeLoginPage(ui: () => OneNodeUi): void {
  describe("the login page", () => {
    const cleanup = new Cleanup();
    afterEach(() => cleanup.run());

    it("leads to the approval of a terminal's login", async () => {
      const { browser, peer } = ui();
      const ask = (request: object) => peer.send("POST", "/api/v2/terminal-logins", request);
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
      const { body: state } = await peer.request(`/api/v2/terminal-logins/${id}`);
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
  describeSecondFactor(ui);
}

const press = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).last().click();
const type = (page: Page, name: string, text: string) =>
  page.getByRole("textbox", { name, exact: true }).fill(text);

async function enterPassword(page: Page, { password, userName }: Person): Promise<void> {
  await type(page, "User name", userName);
  await type(page, "Password", password);
  await press(page, "Log in");
}

async function expectDialogFitsPhone(page: Page): Promise<void> {
  const before = page.viewportSize() ?? onPhone;
  await page.setViewportSize(onPhone);
  const overflows =
    "[...document.querySelectorAll('dialog')].some((each) => each.scrollHeight > each.clientHeight)";
  expect(await page.evaluate(overflows), "the dialog scrolls").toBe(false);
  await page.setViewportSize(before);
}

/** Fills in the set-up form that is shown. @returns the key */
async function setUpSecondFactor(page: Page, { password }: Person, step: string): Promise<string> {
  const secret = (await page.locator(".totp-key code").innerText()).replaceAll(" ", "");
  await expectFits(page, `${step}-key`);
  await expectDialogFitsPhone(page);
  await type(page, "Your password", password);
  await type(page, "Code from the app", appCode(secret));
  await press(page, "Turn on");
  await page.getByRole("list", { name: "Recovery codes" }).waitFor();
  await expectFits(page, `${step}-codes`);
  // They are shown only once, and browsers treat a second Escape differently.
  for (const _ of [1, 2]) await page.keyboard.press("Escape");
  await press(page, "I have saved them");
  return secret;
}

async function requireOf(page: Page, { password }: Person, who: string): Promise<void> {
  await press(page, "Set requirement");
  await page.getByRole("combobox", { name: "Required of" }).selectOption(who);
  await type(page, "Your password", password);
  await press(page, "Save");
  await page.getByRole("dialog").waitFor({ state: "detached" });
}

function describeSecondFactor(ui: () => OneNodeUi): void {
  describe.skipIf(skipWithout(capabilities.oathtool))("a second factor", () => {
    const cleanup = new Cleanup();
    afterEach(() => cleanup.run());

    it("is set up, required of others, and asked for at the next login", async () => {
      const { browser, peer } = ui();
      const [ines, otto] = [
        await addUser(peer, "ines", ["admin"]),
        await addUser(peer, "otto", ["operator"]),
      ];
      const admin = await openLoggedIn(cleanup, browser, `${peer.url}/security`, ines);
      await press(admin.page, "Set up");
      await admin.page.locator(".totp-key").waitFor();
      await press(admin.page, "Cancel");
      await press(admin.page, "Set up");
      await setUpSecondFactor(admin.page, ines, "second-factor");
      await admin.page.getByText("Recovery codes left: 10").waitFor();
      await expectFits(admin.page, "second-factor-account");
      await admin.page.goto(`${peer.url}/security/users`);
      await requireOf(admin.page, ines, "everybody");
      // Only an admin with a second factor can undo it.
      cleanup.add(() => requireOf(admin.page, ines, "nobody"));
      await admin.page.getByText("Everybody must have a second factor").waitFor();
      await expectFits(admin.page, "second-factor-users");

      const { page, complaints } = await openPage(cleanup, browser, peer.url);
      await enterPassword(page, otto);
      await page.getByRole("button", { name: "Stop outputs" }).waitFor();
      const secret = await setUpSecondFactor(page, otto, "second-factor-required");
      await press(page, "otto");
      await press(page, "Log out");
      await enterPassword(page, otto);
      await page.locator("input[autocomplete=one-time-code]").fill(appCode(secret, -10));
      await press(page, "Log in");
      await page.getByText("Wrong code").waitFor();
      await expectFits(page, "second-factor-login");
      await type(page, "Code", appCode(secret, 1));
      await press(page, "Log in");
      await page.getByRole("navigation", { name: "Pages" }).waitFor();
      expect([...admin.complaints, ...complaints].filter((text) => !text.includes("401"))).toEqual([]);
    });
  });
}
