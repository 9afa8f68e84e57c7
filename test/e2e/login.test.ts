import type { NewTerminalLogin } from "@pi-controller/schema";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectFits, launchBrowser, logInOn, openPage } from "../support/browser.ts";
import { enrolMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";

describe.skipIf(skipWithout(capabilities.browser))("the login page", () => {
  const cleanup = new Cleanup();
  let browser: Browser;
  let peer: PeerProcess;

  beforeAll(async () => {
    browser = await launchBrowser(cleanup);
    const [only] = await enrolMesh(cleanup, 1, { meshName: "home" });
    if (only === undefined) throw new Error("One peer was started");
    peer = only;
  });
  afterAll(() => cleanup.run());

  it("leads to the terminal that somebody wants to log in, and lets them", async () => {
    const ask = (request: object) => peer.send("POST", "/api/v1/terminal-logins", request);
    const { body } = await ask({ name: "pictl on laptop", publicKey: "A".repeat(43), expiresInDays: 30 });
    const { code, id } = body as NewTerminalLogin;
    const { page, complaints } = await openPage(cleanup, browser, `${peer.url}/security/api-tokens?terminal`);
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

  it("says why a login at a provider led nowhere, and takes the code out of the address", async () => {
    const { page, complaints } = await openPage(cleanup, browser, `${peer.url}/#oidc-error=UNIMPLEMENTED`);
    await page.getByRole("alert").getByText("This node no longer has a login provider").waitFor();
    expect(page.url()).toBe(`${peer.url}/`);
    expect(complaints).toEqual([]);
  });
});
