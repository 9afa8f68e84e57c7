// Features: all
import type { Browser, Locator, Page, Request } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { launchBrowser, openAsAdmin, openPage } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";

const PAGES = [
  "",
  "devices",
  "rules",
  "alerts",
  "home-assistant",
  "nodes",
  "updates",
  "events",
  "logs?search=Traceback&since=15m",
  "logs/forwarding",
  "mesh",
  "pins",
  "pins/reservations",
  "pins/limits",
  "clusters",
  "new-cluster",
  "apps",
  "new-app",
  "deployments",
  "packages",
  "images",
  "jobs",
  "new-job",
  "family",
  "locks",
  "operations",
  "home",
  "flags",
  "nowhere",
  "security",
  ...[
    "join-tokens",
    "users",
    "roles",
    "sessions",
    "api-tokens",
    "certificates",
    "client-certificates",
    "signatures",
    "audit",
  ].map((section) => `security/${section}`),
];

const DEVICES = [
  { name: "pump", displayName: "Pump", room: "Garden", kind: "switch", gpio: 17 },
  { name: "lamp", room: "Garden", kind: "dimmer", gpio: 18 },
  { name: "door", kind: "contact", gpio: 27 },
];

/** Runs in the page. A dialog opens in an effect after the next frame, and anything scheduled later runs after that. */
const EFFECTS_ARE_DONE = "new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))";

describe.skipIf(skipWithout(capabilities.browser))("accessibility", () => {
  const cleanup = new Cleanup();
  let browser: Browser;
  let peer: PeerProcess;

  beforeAll(async () => {
    browser = await launchBrowser(cleanup);
    [peer] = await startMesh(cleanup, 1);
  });
  afterAll(() => cleanup.run());

  it("has no axe violations on the login page", async () => {
    const { page } = await openPage(cleanup, browser, peer.url);
    await page.getByRole("button", { name: "Log in", exact: true }).waitFor();
    await expectAccessible(page, "login");
  });

  it("has no axe violations on any page or its dialogs", async () => {
    const { page } = await openAsAdmin(cleanup, browser, peer);
    const node = await page
      .getByRole("region", { name: "Nodes" })
      .getByRole("link", { name: "pi-a", exact: true })
      .getAttribute("href");
    const dialogs = new Set<string>();
    for (const path of [...PAGES, node ?? ""]) {
      for (const name of await checkPage(page, path)) dialogs.add(name);
    }
    expect(dialogs.size, [...dialogs].join(", ")).toBeGreaterThan(10);
  });

  it("has no axe violations on the device pages or their dialogs", async () => {
    const { node } = await peer.mesh();
    for (const device of DEVICES) {
      expect(await peer.send("POST", "/api/v2/devices", { ...device, node })).toMatchObject({ status: 201 });
    }
    const { page } = await openAsAdmin(cleanup, browser, peer);
    const dialogs: string[] = [];
    for (const path of ["home", "devices?view=list", "devices/pump"])
      dialogs.push(...(await checkPage(page, path, "Pump")));
    expect(dialogs.length, dialogs.join(", ")).toBeGreaterThan(2);
  });

  /**
   * Opens a page, and checks it and its dialogs.
   *
   * @param text shows that the page's data has arrived
   * @returns the titles of the dialogs
   */
  async function checkPage(page: Page, path: string, text?: string): Promise<string[]> {
    await page.goto(`${peer.url}/${path}`);
    await page.getByRole("navigation", { name: "Pages" }).waitFor();
    await page.getByRole("heading", { level: 1 }).waitFor();
    if (text !== undefined) await page.getByRole("main").getByText(text).first().waitFor();
    await untilLoaded(page);
    await expectAccessible(page, path);
    return openDialogs(page, path);
  }
});

/** Waits for the parts and dialogs whose code is loaded on first use. */
async function untilLoaded(page: Page): Promise<void> {
  await page.locator("[data-loading]").first().waitFor({ state: "detached" });
  await page.evaluate(EFFECTS_ARE_DONE);
}

/** Clicks a button and waits for the requests that it sends, because some dialogs open only once their data has arrived. */
async function press(page: Page, button: Locator): Promise<void> {
  const requests: Request[] = [];
  const onRequest = (request: Request) => void requests.push(request);
  page.on("request", onRequest);
  await button.click();
  await page.evaluate(EFFECTS_ARE_DONE);
  page.off("request", onRequest);
  for (const request of requests) {
    const response = await request.response();
    // A stream never finishes.
    if (response?.headers()["content-type"]?.startsWith("application/json")) await response.finished();
  }
}

/** Presses each button on a page once. @returns the titles of the dialogs that opened; all are closed again */
async function openDialogs(page: Page, path: string): Promise<string[]> {
  const titles: string[] = [];
  // Skips buttons that act immediately, and the header's, which are the same on all pages.
  const buttons = page.locator(
    "main button:visible:enabled:not([type=submit]):not(:text-is('Log out')):not(.problem-actions > button)",
  );
  for (let index = 0; index < (await buttons.count()); index++) {
    await press(page, buttons.nth(index));
    await untilLoaded(page);
    const dialog = page.getByRole("dialog");
    if ((await dialog.count()) === 0) continue;
    const title = (await dialog.getByRole("heading").first().textContent()) ?? "";
    await expectAccessible(page, `${path}: ${title}`);
    titles.push(title);
    await page.keyboard.press("Escape");
    await dialog.waitFor({ state: "detached" });
  }
  return titles;
}
