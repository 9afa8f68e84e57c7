// Features: ui, upgrades
import { writePeerPackage } from "@pi-controller/hosts/testing";
import type { RecoveryCodes, SecondFactorSetup } from "@pi-controller/schema";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { expectFits, launchBrowser, openPage } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { appCode } from "../support/second-factor.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const lacksTools = skipWithout(capabilities.browser) || skipWithout(capabilities.oathtool);

describe.skipIf(lacksTools)("a page whose last code is not recent", () => {
  let peer: PeerProcess;
  let page: Page;
  let codes: string[];

  const press = (name: string) => page.getByRole("button", { name, exact: true }).last().click();
  const type = (name: string, text = "") =>
    page.getByRole("textbox", { name, exact: true }).last().fill(text);
  const prompt = () => page.getByRole("dialog", { name: "Confirm with a code" });

  async function enterCode(code: string | undefined): Promise<void> {
    await type("Code", code);
    await press("Confirm");
  }

  async function createToken(password: string): Promise<void> {
    await page.goto(`${peer.url}/security/api-tokens`);
    await press("New API token");
    await type("Name", "backup");
    await type("Your password", password);
    await press("Create token");
    await prompt().waitFor();
  }

  beforeAll(async () => {
    [peer] = await startMesh(cleanup, 1);
    const { password, userName } = peer.access;
    const factor = "/api/v2/session/second-factor";
    const { secret } = (await peer.send("POST", `${factor}/begin`, {})).body as SecondFactorSetup;
    const confirmed = await peer.send("POST", `${factor}/confirm`, {
      secret,
      password,
      code: appCode(secret),
    });
    codes = (confirmed.body as RecoveryCodes).recoveryCodes;
    await peer.send("PUT", "/api/v2/second-factor-policy", { requiredOf: "admins", password });
    ({ page } = await openPage(cleanup, await launchBrowser(cleanup), peer.url));
    await type("User name", userName);
    await type("Password", password);
    await press("Log in");
    await type("Code", appCode(secret, 1));
    await press("Log in");
    await page.getByRole("navigation", { name: "Pages" }).waitFor();
  });

  // A restart forgets recent codes, as ten minutes would.
  beforeEach(async () => {
    const { port } = new URL(peer.url);
    await peer.kill("SIGTERM");
    peer = cleanup.peer(await peer.again(["--port", port]));
  });

  it("finishes the form that waits, once it gets a right code", async () => {
    await createToken(peer.access.password);
    await enterCode("nonsense");
    await prompt().getByText("Enter the 6 digits").waitFor();
    await expectFits(page, "recent-code");
    await expectAccessible(page, "the prompt for a code");
    await enterCode(codes.pop());
    await page.getByRole("dialog", { name: "API token backup" }).waitFor();
  });

  it("returns to the form in which a wrong password was typed", async () => {
    await createToken("not the password");
    await enterCode(codes.pop());
    await prompt().waitFor({ state: "detached" });
    expect(await page.getByLabel("Your password", { exact: true }).getAttribute("aria-invalid")).toBe("true");
  });

  it("keeps the form when the prompt is cancelled", async () => {
    await createToken(peer.access.password);
    await page.keyboard.press("Escape");
    await page.getByText("This change needs a code").waitFor();
    expect(await page.getByRole("textbox", { name: "Name", exact: true }).inputValue()).toBe("backup");
  });

  it("uploads a file after asking for the password and a code", async () => {
    const { path } = writePeerPackage(cleanup.temporaryDirectory(), {
      version: "9.0.0",
      processor: process.arch,
    });
    await page.goto(`${peer.url}/updates`);
    await press("Upload a package");
    await page.getByRole("dialog").getByLabel("Files").setInputFiles(path);
    await press("Upload");
    await type("Your password", peer.access.password);
    await enterCode(codes.pop());
    await page.getByRole("button", { name: "Upgrade…" }).waitFor();
  });
});
