import { execFile } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { listSignatures } from "@pi-controller/signatures/contract";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { bundleDirectory } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { addUser, bearerOf, json, logIn, makeApiToken, statusWith } from "../support/acts.ts";
import {
  expectFits,
  launchBrowser,
  logInOn,
  openAsAdmin,
  openLoggedIn,
  pageKeyOf,
} from "../support/browser.ts";
import { logInWithCertificate } from "../support/logins.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { sendWith } from "../support/signed-kinds.ts";
import { waitFor } from "../support/wait.ts";

const ofAll = new Cleanup();
const cleanup = new Cleanup();
let browser: Browser;
let first: PeerProcess;
let second: PeerProcess;

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).last();
const openSessions = (person: Parameters<typeof logIn>[1]) =>
  openLoggedIn(cleanup, browser, `${first.url}/security/sessions`, person);

/** Visits an app on another port of the nodes' host. @returns the cookies that it has received */
async function visitApp(page: Page, planted: readonly string[] = []): Promise<string> {
  const app = createServer((request, response) =>
    response.setHeader("set-cookie", planted).end(request.headers.cookie),
  );
  await once(app.listen(0, "127.0.0.1"), "listening");
  cleanup.add(() => app.close().closeAllConnections());
  await page.goto(`http://127.0.0.1:${(app.address() as AddressInfo).port}`);
  return page.locator("body").innerText();
}

async function newUser(name: string, role = "monitor") {
  const person = await addUser(second, name, [role]);
  await waitFor(
    "the user on both nodes",
    async () => (await first.request(`/api/v2/users/${person.id}`)).status === 200,
  );
  return person;
}

/** The users who have signed the valid records whose descriptions contain this name. */
async function signersOf(name: string): Promise<(string | null)[]> {
  const { items } = await clientOf(first).call(listSignatures, {});
  const valid = items.filter(({ description, problem }) => description.includes(name) && problem === null);
  return valid.map(({ signedBy }) => signedBy);
}

/** Saves a job and a view of this name through a node. */
async function setUp(
  peer: PeerProcess,
  login: Readonly<Record<string, string>>,
  name: string,
): Promise<void> {
  const send = sendWith(peer, login);
  await send("POST", "jobs", {
    name,
    command: ["true"],
    schedule: { cron: "@yearly" },
    placement: { kind: "all" },
  });
  await send("PUT", `views/${name}`, { items: [{ heading: "Hall" }] });
  await waitFor("the records to arrive", async () => (await signersOf(name)).length === 2);
}

async function enterPassword(page: Page, name: string): Promise<void> {
  await page.locator("[type=password]").fill(first.access.password);
  await expectFits(page, `removal-${name}`);
}

describe.skipIf(skipWithout(capabilities.browser))("logins", () => {
  beforeAll(async () => {
    browser = await launchBrowser(ofAll);
    [first, second] = await startMesh(ofAll, 2);
  });
  afterEach(() => cleanup.run());
  afterAll(() => ofAll.run());

  it("give an app on the same host nothing for their cookie", async () => {
    const { page } = await openSessions(first.access);
    const key = await pageKeyOf(page);
    const cookie = await visitApp(page);
    expect(await statusWith(first, { cookie })).toBe(401);
    expect(await statusWith(first, { cookie, "x-page-key": "0".repeat(64) })).toBe(401);
    expect(await statusWith(first, { cookie, "x-page-key": key })).toBe(200);
  });

  it("go on in a new tab, with its stream, after links to the API", async () => {
    const { page } = await openSessions(first.access);
    for (const path of ["session", "nodes"]) await page.goto(`${first.url}/api/v2/${path}`);
    const tab = await page.context().newPage();
    const message = tab.waitForEvent("websocket").then((socket) => socket.waitForEvent("framereceived"));
    await tab.goto(first.url);
    expect(String((await message).payload)).not.toContain("UNAUTHENTICATED");
  });

  it("are not taken from a cookie that an app has planted", async () => {
    const { page } = await openSessions(first.access);
    await visitApp(page, [(await logIn(first, first.access)).cookie]);
    await page.goto(first.url);
    await button(page, "Log in").waitFor();
  });

  it("are replaced by the next one after the storage was cleared", async () => {
    const person = await newUser("cleo");
    const { page } = await openSessions(person);
    await page.goto(`${first.url}/api/v2/session`);
    await page.evaluate("localStorage.clear()");
    await page.goto(`${first.url}/security/sessions`);
    await logInOn(page, person);
    await page.getByText("current").waitFor();
    expect(await page.getByRole("button", { name: /^End the session/ }).count()).toBe(0);
  });

  it("end in an open page of another node", async () => {
    const person = await newUser("lena");
    const { page: phone } = await openLoggedIn(cleanup, browser, second.url, person);
    const { page } = await openSessions(person);
    await page.getByRole("row", { name: /pi-b/ }).getByRole("button").click();
    await phone.getByText("Your session has ended.").waitFor();
  });

  it("of programs can end with a change of password", async () => {
    const person = await newUser("paul");
    const token = await makeApiToken(first, person, await logIn(first, person));
    const { page } = await openSessions(person);
    await button(page, "paul").click();
    await button(page, "Change password").click();
    await page.getByLabel("revoke my tokens").check();
    const passwords = [person.password, "seven violet ferns need water", "seven violet ferns need water"];
    for (const [index, text] of passwords.entries())
      await page.locator("[type=password]").nth(index).fill(text);
    await page.getByText("This revokes test.").waitFor();
    await expectFits(page, "logins-password");
    await button(page, "Change password").click();
    await page.getByText("Revoked: test.").waitFor();
    expect(await statusWith(second, bearerOf(token))).toBe(401);
  });

  it("are listed and ended by pictl", async () => {
    const person = await newUser("tina");
    const login = await logIn(second, person);
    const env = {
      ...process.env,
      PICTL_CONFIG: join(cleanup.temporaryDirectory(), "config.json"),
      PICTL_PASSWORD: first.access.password,
    };
    const pictl = async (line: string) =>
      (await promisify(execFile)(join(bundleDirectory, "pictl"), line.split(" "), { env })).stdout;
    await pictl(`login ${first.url} --user ${first.access.userName}`);
    expect(await pictl("account logins list --all")).toMatch(/session +tina +\w+ +pi-b/);
    expect(await pictl("users log-out tina --revoke-tokens --yes")).toContain("ended on all nodes.");
    expect(await statusWith(second, login)).toBe(401);
  });

  it("end on a node that was off, alone or all of a user's", async () => {
    const [mona, otto] = [await newUser("mona"), await newUser("otto")];
    const [monas, ottos] = [await logIn(second, mona), await logIn(second, otto)];
    const point = generateKeyPairSync("ec", { namedCurve: "P-256" }).publicKey.export({
      type: "spki",
      format: "der",
    });
    const request = json("POST", { publicKey: point.subarray(-65).toString("base64url") });
    await second.request("/api/v2/session/failover-pass", {
      ...request,
      headers: { ...request.headers, ...monas },
    });
    const kept = await logIn(second, mona);
    await logInWithCertificate(first, otto.id);
    const { page } = await openAsAdmin(cleanup, browser, first, { path: "/security/users" });
    await second.kill("SIGKILL");

    await button(page, "Log out otto everywhere").click();
    await page.getByLabel("Also revoke tokens").check();
    await page.locator("[type=password]").fill(first.access.password);
    await page.getByText("This revokes robot.").waitFor();
    await expectFits(page, "logins-everywhere");
    await button(page, "Log out everywhere").click();
    await page.getByText(/pi-b has not confirmed.*Revoked: robot/).waitFor();

    const { page: own } = await openSessions(mona);
    await own.getByText("pi-b did not answer").waitFor();
    await expectFits(own, "logins-list");
    await expectAccessible(own, "the list of logins");
    const lost = own.getByRole("row", { name: /pi-b/ });
    await lost.getByRole("button").click();
    await lost.waitFor({ state: "detached" });

    second = ofAll.peer(await second.again());
    for (const login of [monas, ottos])
      await waitFor("the session to end", async () => (await statusWith(second, login)) === 401);
    expect(await statusWith(second, kept)).toBe(200);
  });

  describe("that have made a job and a view", () => {
    it("leave them in force when an admin removes their user", async () => {
      await setUp(first, await logIn(first, await newUser("bruno", "admin")), "greenhouse");
      const { page } = await openAsAdmin(cleanup, browser, first, { path: "/security/users" });
      await button(page, "Remove bruno").click();
      await enterPassword(page, "greenhouse");
      await expectAccessible(page, "the removal of a user");
      await button(page, "Remove user").click();
      await button(page, "Remove bruno").waitFor({ state: "detached" });
      expect(await signersOf("greenhouse")).toEqual(["bruno", "bruno"]);
    });

    it("put them up for review when an admin revokes their token as stolen", async () => {
      const request = { name: "deploy", expiresInDays: 1, password: first.access.password };
      const { token } = (await first.send("POST", "/api/v2/api-tokens", request)).body as { token: string };
      await setUp(first, bearerOf(token), "cellar");
      const { page } = await openAsAdmin(cleanup, browser, first, { path: "/security/api-tokens" });
      await button(page, "Revoke deploy").click();
      await page.getByLabel("This access was stolen").check();
      await enterPassword(page, "cellar");
      await button(page, "Revoke token").click();
      await waitFor("the token to end", async () => (await statusWith(first, bearerOf(token))) === 401);
      expect(await signersOf("cellar")).toEqual([]);
    });

    it("leave them in force when an admin retires their node", async () => {
      const login = await logIn(second, await newUser("nora", "admin"));
      await setUp(second, login, "shed");
      const { page } = await openAsAdmin(cleanup, browser, first, { path: "/nodes" });
      await page.getByRole("link", { name: "pi-b", exact: true }).click();
      await page.getByRole("button", { name: "Revoke" }).click();
      await page.getByLabel("Type pi-b to confirm").fill("pi-b");
      await page.getByLabel("No, its card is dead").check();
      await enterPassword(page, "shed");
      await second.kill("SIGKILL");
      await button(page, "Revoke node").click();
      await page.getByRole("table", { name: "Nodes" }).waitFor();
      expect(await signersOf("shed")).toEqual(["nora", "nora"]);
    });
  });
});
