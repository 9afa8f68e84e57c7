import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import {
  expectFits,
  goToPage,
  launchBrowser,
  logInOn,
  nodeRow,
  openAsAdmin,
  openLoggedIn,
  openPage,
  type TestPage,
} from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const ofAll = new Cleanup();
const cleanup = new Cleanup();
afterEach(() => cleanup.run());
afterAll(() => ofAll.run());

/** The browser logs every refused request. These tests check how the page handles them. */
const REFUSED = /status of (401|403|429)/;

describe.skipIf(skipWithout(capabilities.browser))("trust in the web UI", () => {
  let browser: Browser;
  let first: PeerProcess;
  let second: PeerProcess;
  let third: PeerProcess;
  const opened: TestPage[] = [];
  beforeAll(async () => {
    browser = await launchBrowser(ofAll);
    [first, second, third] = await startMesh(ofAll, 3);
  });
  afterEach(() => {
    const complaints = opened.splice(0).flatMap((page) => page.complaints);
    expect(complaints.filter((text) => !REFUSED.test(text))).toEqual([]);
  });

  const visit = async (peer: PeerProcess, path = ""): Promise<Page> => {
    const visited = await openPage(cleanup, browser, `${peer.url}${path}`);
    opened.push(visited);
    return visited.page;
  };
  const visitAs = async (
    person: { readonly userName: string; readonly password: string },
    peer: PeerProcess,
    path = "",
  ): Promise<Page> => {
    const visited = await openLoggedIn(cleanup, browser, `${peer.url}${path}`, person);
    opened.push(visited);
    return visited.page;
  };
  const visitAsAdmin = async (peer: PeerProcess, path = ""): Promise<Page> => {
    const visited = await openAsAdmin(cleanup, browser, peer, { path });
    opened.push(visited);
    return visited.page;
  };

  /** Fills in the acting admin's own password and sends the form of a dialog. */
  const confirm = async (dialog: Locator, action: string) => {
    await dialog.getByLabel("Your password", { exact: true }).fill(first.access.password);
    await dialog.getByRole("button", { name: action, exact: true }).click();
  };
  const rowWith = (page: Page, text: string) => page.getByRole("row").filter({ hasText: text });

  /** Makes a user through the UI. */
  const makeUser = async (admin: Page, userName: string, role: string) => {
    const password = `${userName} waters seven violet ferns`;
    await admin.goto(`${first.url}/security/users`);
    await admin.getByRole("button", { name: "New user" }).click();
    const dialog = admin.getByRole("dialog");
    await dialog.getByLabel("User name", { exact: true }).fill(userName);
    const chosen = dialog.getByRole("group", { name: "Roles" });
    // Its accessible name continues with the role's description.
    const boxOf = (name: string) => chosen.getByRole("checkbox", { name: new RegExp(`^${name}\\b`) });
    await boxOf("monitor").uncheck();
    await boxOf(role).check();
    await dialog.getByLabel("Initial password", { exact: true }).fill(password);
    await dialog.getByLabel("Repeat initial password", { exact: true }).fill(password);
    await expectFits(admin, `user-new-${userName}`);
    await confirm(dialog, "Create user");
    await dialog.waitFor({ state: "detached" });
    await rowWith(admin, userName).getByText("active").waitFor();
    return { userName, password };
  };

  it("accepts only the correct password, and locks out repeated guesses", async () => {
    const page = await visit(first, "/events");
    const guess = async (password: string) => {
      await page.getByLabel("User name", { exact: true }).fill("mallory");
      await page.getByLabel("Password", { exact: true }).fill(password);
      await Promise.all([
        page.waitForResponse((response) => response.request().method() === "POST"),
        page.getByRole("button", { name: "Log in", exact: true }).click(),
      ]);
    };
    await guess("not the password");
    await page.getByText("Wrong user name or password").first().waitFor();
    await expectFits(page, "login-wrong");
    // The first lockout lasts a second, so one read has to check all of it. If that comes too late, the next one is longer.
    const logIn = { name: "Log in", exact: true };
    const locked = page
      .locator("form", { hasText: "Try again in" })
      .getByRole("button", { ...logIn, disabled: true });
    for (let tries = 0; !(await locked.isVisible()); tries++) {
      expect(tries, "guesses without a lockout").toBeLessThan(10);
      await guess(`guess number ${tries}`);
      await locked.or(page.getByRole("button", { ...logIn, disabled: false })).waitFor();
    }
    await expectFits(page, "login-locked");
    await page.getByText("Try again in").waitFor({ state: "detached" });

    await logInOn(page, first.access);
    // The page that was originally requested opens.
    await page.getByRole("heading", { level: 1, name: "Events" }).waitFor();
    await page.getByRole("button", { name: "admin" }).click();
    await expectFits(page, "user-menu");
    await page.getByRole("button", { name: "Log out" }).click();
    await page.getByText("You are logged out.").waitFor();
    await page.reload();
    await page.getByRole("button", { name: "Log in", exact: true }).waitFor();
  });

  it("lists sessions, and ends one in another browser", async () => {
    const here = await visitAsAdmin(first, "/security/sessions");
    const there = await visitAs(first.access, first, "/nodes");
    await nodeRow(there, "pi-b").getByText("alive").waitFor();
    await here.reload();
    const others = here.getByRole("button", { name: /^End the session of admin/ }).filter({ hasText: "End" });
    await others.first().waitFor();
    await expectFits(here, "sessions");
    await others.first().click();
    await others.first().waitFor({ state: "detached" });
    await there.getByText("Your session has ended.").waitFor();
    await expectFits(there, "session-ended");
    expect(await here.getByText("current").isVisible()).toBe(true);
  });

  it("creates a monitor user, who is read-only and is logged out as soon as they are disabled", async () => {
    const admin = await visitAsAdmin(first);
    const ann = await makeUser(admin, "ann", "monitor");
    await expectFits(admin, "users");
    // On a different node from the one where she was created.
    await expect
      .poll(async () => JSON.stringify((await second.request("/api/v2/users")).body))
      .toContain('"ann"');
    const page = await visitAs(ann, second, "/nodes");
    await nodeRow(page, "pi-a").getByText("alive").waitFor();
    expect(await page.getByRole("button", { name: "Add node" }).count()).toBe(0);
    await page.getByRole("link", { name: "pi-a", exact: true }).click();
    await page.getByRole("heading", { level: 1, name: "pi-a" }).waitFor();
    await page.getByRole("region", { name: "Metrics" }).waitFor();
    for (const name of ["Edit", "Revoke", "Remove"]) {
      expect(await page.getByRole("button", { name }).count(), name).toBe(0);
    }
    await page.goto(`${second.url}/security`);
    const tabs = page.getByRole("navigation", { name: "Security" });
    await tabs.waitFor();
    expect(await tabs.innerText()).not.toMatch(/Join tokens|Users|Roles|Audit/);
    await expectFits(page, "monitor-security");
    await page.goto(`${second.url}/security/users`);
    await page.getByText("You don’t have access to this page").waitFor();
    // Hidden actions are also refused by the API.
    const refused = await page.evaluate(
      `fetch("/api/v2/nodes", { method: "POST",
         headers: { "x-page-key": localStorage["page-key"], "content-type": "application/json" },
         body: JSON.stringify({ address: "10.1.2.3" }) }).then((answer) => answer.status)`,
    );
    expect(refused).toBe(403);

    await rowWith(admin, "ann").getByRole("button", { name: "Change ann" }).click();
    const dialog = admin.getByRole("dialog");
    await dialog.getByLabel("Login", { exact: true }).selectOption("disabled");
    await expectFits(admin, "user-change");
    await confirm(dialog, "Save");
    await rowWith(admin, "ann").getByText("disabled").waitFor();
    await page.getByText("Your account has been disabled.").waitFor();
    await page.getByLabel("User name", { exact: true }).fill(ann.userName);
    await page.getByLabel("Password", { exact: true }).fill(ann.password);
    await page.getByRole("button", { name: "Log in", exact: true }).click();
    await page.getByText(/wrong/i).first().waitFor();
  });

  it("creates a role with one right, and shows its user nothing else", async () => {
    const admin = await visitAsAdmin(first, "/security/roles");
    await admin.getByRole("button", { name: "New role" }).click();
    const dialog = admin.getByRole("dialog");
    await dialog.getByLabel("Name", { exact: true }).fill("gardener");
    const rule = dialog.getByRole("group", { name: "Rule 1" });
    for (const verb of ["get", "list", "update"]) {
      await rule.getByRole("group", { name: "Actions" }).getByLabel(verb, { exact: true }).check();
    }
    await rule.getByRole("group", { name: "Resources" }).getByLabel("nodes", { exact: true }).check();
    await expectFits(admin, "role-new");
    await confirm(dialog, "Save");
    await rowWith(admin, "gardener").waitFor();
    await expectFits(admin, "roles");

    const bob = await makeUser(admin, "bob", "gardener");
    const page = await visitAs(bob, first, "/nodes");
    await nodeRow(page, "pi-b").waitFor();
    expect(await page.getByRole("button", { name: "Add node" }).count()).toBe(0);
    expect(await page.locator("nav a:is([href=events], [href=mesh])").count()).toBe(0);
    await page.getByRole("link", { name: "pi-b", exact: true }).click();
    await page.getByRole("button", { name: "Edit" }).waitFor();
    expect(await page.getByRole("button", { name: "Revoke" }).count()).toBe(0);
    await expectFits(page, "gardener-node");
  });

  it("shows a join token only once", async () => {
    const page = await visitAsAdmin(first, "/security/join-tokens");
    // These nodes are reachable only from their own machine, so they offer no install command for another one.
    const installation = {
      url: "https://192.168.1.20:8080",
      publicKey: `sha256//${"A".repeat(43)}=`,
      upgradeToken: "unused",
    };
    await page.route("**/api/v2/installation", (route) => route.fulfill({ json: installation }));
    await page.getByRole("button", { name: "New join token" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Label (optional)").fill("greenhouse");
    await dialog.getByLabel("Number of nodes that can join").fill("2");
    await confirm(dialog, "Create token");
    const token = await dialog.getByLabel("Join token", { exact: true }).inputValue();
    expect(token).toMatch(/^picjoin_/);
    expect(await dialog.getByLabel("Command").inputValue()).toContain(`{"token":"${token}"}`);
    await expectFits(page, "join-token");
    // Escape would lose it for good.
    await page.keyboard.press("Escape");
    expect(await dialog.isVisible()).toBe(true);
    await dialog.getByRole("button", { name: "I have saved it" }).click();
    await rowWith(page, "greenhouse").getByText("0 of 2").waitFor();
    await page.reload();
    await rowWith(page, "greenhouse").waitFor();
    // The secret itself may contain "_".
    const secret = token.split("_").slice(3).join("_");
    expect(secret.length).toBeGreaterThan(20);
    expect(await page.content()).not.toContain(secret);
    await expectFits(page, "join-tokens");
  });

  it("shows an API token only once, and accepts it on every node until it is revoked", async () => {
    const page = await visitAsAdmin(first, "/security/api-tokens");
    await page.getByRole("button", { name: "New API token" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Name", { exact: true }).fill("backup");
    await confirm(dialog, "Create token");
    const token = await dialog.getByLabel("API token", { exact: true }).inputValue();
    await expectFits(page, "api-token");
    await dialog.getByRole("button", { name: "I have saved it" }).click();
    await page.reload();
    await rowWith(page, "backup").waitFor();
    expect(await page.content()).not.toContain(token.split("_").slice(2).join("_") || token);
    await expectFits(page, "api-tokens");

    const headers = { authorization: `Bearer ${token}` };
    const statusAt = async (peer: PeerProcess) =>
      (await fetch(`${peer.url}/api/v2/nodes`, { headers })).status;
    for (const peer of [first, second]) {
      await waitFor(`${peer.name} knows the token`, async () => (await statusAt(peer)) === 200);
    }
    await rowWith(page, "backup").getByRole("button", { name: "Revoke backup" }).click();
    await confirm(dialog, "Revoke token");
    for (const peer of [first, second]) {
      await waitFor(`${peer.name} refuses it`, async () => (await statusAt(peer)) === 401);
    }
  });

  it("lists the certificates, renews one, and downloads the root certificate", async () => {
    const page = await visitAsAdmin(first, "/security/certificates");
    const leaf = rowWith(page, "Server certificate of pi-a");
    const before = await leaf.innerText();
    await page.getByRole("button", { name: "Renew certificate of pi-a" }).click();
    await waitFor("another certificate is shown", async () => (await leaf.innerText()) !== before);
    const downloading = page.waitForEvent("download");
    await page.getByRole("link", { name: "root.pem" }).click();
    const download = await downloading;
    const root = new X509Certificate(readFileSync(await download.path()));
    expect(root.ca).toBe(true);
    expect(await page.innerText("main")).toContain(root.fingerprint256);
    await expectFits(page, "certificates");
  });

  it("shows the audit log of this node and of another one", async () => {
    const page = await visitAsAdmin(first, "/security/audit");
    const records = page.getByRole("table", { name: "Audit records, newest first" });
    await records.getByText("gardener").first().waitFor();
    expect(await records.innerText()).not.toContain(first.access.password);
    await page.getByText("chain intact").waitFor();
    await expectFits(page, "audit");
    await page.getByLabel("Outcome").selectOption("denied");
    await records.getByText("RESOURCE_EXHAUSTED").first().waitFor();
    // An unknown user name may be a password typed in the wrong field.
    expect(await records.innerText()).not.toContain("mallory");

    await page.getByLabel("Outcome").selectOption("");
    await page.getByRole("combobox", { name: /^Node/ }).selectOption({ label: "pi-b" });
    await page.getByText("Log of pi-b").waitFor();
    await records.getByText("ann").first().waitFor();
    await expectFits(page, "audit-of-another");
  });

  it("revokes another node, and then the node that serves the page", async () => {
    const page = await visitAsAdmin(second, "/nodes");
    await page.getByRole("link", { name: "pi-c", exact: true }).click();
    await page.getByRole("button", { name: "Revoke" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Yes, or somebody else").check();
    await dialog.getByLabel("Your password", { exact: true }).fill(first.access.password);
    const send = dialog.getByRole("button", { name: "Revoke node" });
    expect(await send.isDisabled()).toBe(true);
    await dialog.getByLabel("Type pi-c to confirm").fill("pi-c");
    await expectFits(page, "revoke");
    await send.click();
    await page.getByRole("table", { name: "Nodes" }).waitFor();
    await nodeRow(page, "pi-c").waitFor({ state: "detached" });
    // It has been notified, has wiped its data, and is unclaimed.
    await waitFor("pi-c waits to be set up", async () => (await third.session()).state === "unclaimed");

    await page.getByRole("link", { name: "pi-b", exact: true }).click();
    await page.getByRole("button", { name: "Revoke" }).click();
    await dialog.getByText("This page is served by pi-b.").waitFor();
    await dialog.getByLabel("Type pi-b to confirm").fill("pi-b");
    await dialog.getByLabel("Yes, or somebody else").check();
    await expectFits(page, "revoke-oneself");
    await confirm(dialog, "Revoke node");
    await page.getByRole("heading", { name: "pi-b was revoked" }).waitFor();
    await expectFits(page, "revoked-oneself");
    await page.getByRole("link", { name: "pi-a" }).click();
    await logInOn(page, first.access);
    await goToPage(page, "Nodes");
    await nodeRow(page, "pi-a").getByText("alive").waitFor();
    await page.getByRole("link", { name: "pi-b", exact: true }).waitFor({ state: "detached" });
  });

  it("lets the last node leave after a warning, and returns it to the setup page", async () => {
    const page = await visitAsAdmin(first, "/mesh");
    await page.getByRole("button", { name: "Leave mesh" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByText("This is the only node.").waitFor();
    await dialog.getByLabel("Type pi-a to confirm").fill("pi-a");
    await expectFits(page, "leave");
    await confirm(dialog, "Leave mesh");
    await page.getByRole("heading", { name: "pi-a has left the mesh" }).waitFor();
    await expectFits(page, "left");
    await waitFor("pi-a waits to be set up", async () => (await first.session()).state === "unclaimed");
    await page.getByRole("button", { name: "Open this node’s setup page" }).click();
    await page.getByRole("heading", { name: "Set up pi-a" }).waitFor();
    // The old mesh's credentials do not work here.
    const headers = { authorization: `Bearer ${first.access.apiToken}` };
    expect((await fetch(`${first.url}/api/v2/nodes`, { headers })).status).not.toBe(200);
  });
});
