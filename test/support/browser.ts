import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Browser, type BrowserContext, chromium, type Locator, type Page } from "playwright-core";
import { expect } from "vitest";
import { buildUi } from "../../scripts/build-ui.ts";
import type { MeshAccess } from "../../scripts/mesh-setup.ts";
import { chromiumPath } from "../capabilities.ts";
import { logIn } from "./acts.ts";
import type { Host } from "./namespaces.ts";
import type { Cleanup, PeerProcess } from "./peer-process.ts";
import { PATIENCE_MS, waitFor } from "./wait.ts";

const CHROMIUM_FLAGS = [
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  // Disables the browser's background traffic.
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];
/** Parts of Chromium's own window that are web pages. Loading them costs each new window two seconds of CPU time. */
const UNUSED_FEATURES = [
  "InitialWebUI",
  "PreloadTopChromeWebUI",
  "WebUIOmniboxAimPopup",
  "WebUIOmniboxFullPopup",
  "WebUIOmniboxPopup",
  "WebUIReloadButton",
];
/** Chromium would start a spare renderer process after each navigation, which a test with a new context never uses. */
const SPARE_RENDERER = "SpareRendererForSitePerProcess";
const DESKTOP = { width: 1280, height: 900 };
const PHONE = { width: 360, height: 740 };

/** Browser errors caused by a peer that is down, not by the page. */
const LOST_PEER = /ERR_|WebSocket/;

/** Chromium refuses a service worker if the certificate is only accepted, as in `openPage`, and not trusted. */
const WORKER_REFUSED = "An SSL certificate error occurred when fetching the script.";

/** Browser warnings about headers of ours that it does not understand. */
const HEADERS = /Permissions-Policy|Content.Security.Policy/i;

/** A page, with the errors and content security policy violations that the browser reported on it. */
export interface TestPage {
  readonly page: Page;
  readonly complaints: string[];
}

export interface BrowserOptions {
  /** Addresses by host name, because a host of a test's network has no resolver. */
  readonly addresses?: Readonly<Record<string, string>>;
  /** A home folder, whose .pki/nssdb has the authorities that the user trusts. */
  readonly home?: string;
  /** Whether its users have chosen to start at Home, so that a node's address shows the tiles. */
  readonly startsAtHome?: boolean;
}

const startingAtHome = new WeakSet<Browser>();

/** Starts Chromium with the web UI built: on this machine, or on a host of a test's network. */
export async function launchBrowser(
  cleanup: Cleanup,
  host?: Host,
  { addresses = {}, home, startsAtHome = false }: BrowserOptions = {},
): Promise<Browser> {
  await buildUi();
  const executablePath = wrapperScript(cleanup, host);
  const rules = Object.entries(addresses).map(([name, address]) => `MAP ${name} ${address}`);
  const browser = await chromium.launch({
    executablePath,
    args: [...CHROMIUM_FLAGS, ...(rules.length > 0 ? [`--host-resolver-rules=${rules.join(",")}`] : [])],
    ...(home !== undefined && { env: { ...process.env, HOME: home } }),
  });
  cleanup.add(() => browser.close());
  if (startsAtHome) startingAtHome.add(browser);
  return browser;
}

/** Stores the choice of "Start here" for every node that the context visits. */
export async function startAtHome(context: BrowserContext): Promise<void> {
  await context.addInitScript(
    `if (origin !== "null") localStorage["starts-at-home:" + origin + "/"] = "true"`,
  );
}

/** Makes the home folder of a user who has installed these root certificates (PEM), and no others. Needs `certutil`. */
export function homeTrusting(cleanup: Cleanup, roots: readonly string[]): string {
  const home = cleanup.temporaryDirectory();
  const store = join(home, ".pki/nssdb");
  mkdirSync(store, { recursive: true });
  execFileSync("certutil", ["-d", `sql:${store}`, "-N", "--empty-password"]);
  for (const [index, input] of roots.entries())
    execFileSync("certutil", ["-d", `sql:${store}`, "-A", "-a", "-n", `root-${index}`, "-t", "C,,"], {
      input,
    });
  return home;
}

/** Opens a page as a first-time visitor: without cookies, accepting any certificate. */
export async function openPage(
  cleanup: Cleanup,
  browser: Browser,
  url: string,
  viewport = DESKTOP,
): Promise<TestPage> {
  // Without transitions, axe never measures the contrast of a colour that is still changing.
  const context = await browser.newContext({ viewport, ignoreHTTPSErrors: true, reducedMotion: "reduce" });
  cleanup.add(() => context.close());
  context.setDefaultTimeout(PATIENCE_MS);
  if (startingAtHome.has(browser)) await startAtHome(context);
  const page = await context.newPage();
  const complaints: string[] = [];
  page.on("pageerror", (error) => complaints.push(error.message));
  page.on("console", (message) => {
    if (message.text() === WORKER_REFUSED) return;
    const complains = message.type() === "error" || HEADERS.test(message.text());
    if (complains && !LOST_PEER.test(message.text())) complaints.push(message.text());
  });
  await page.goto(url);
  return { page, complaints };
}

export const onPhone = PHONE;

/** Fills in the login page that is shown. */
export async function logInOn(
  page: Page,
  { userName, password }: Pick<MeshAccess, "userName" | "password">,
): Promise<void> {
  await page.getByRole("textbox", { name: "User name" }).fill(userName);
  await page.getByRole("textbox", { name: "Password", exact: true }).fill(password);
  await page.getByRole("button", { name: "Log in", exact: true }).click();
  await page.getByRole("navigation", { name: "Pages" }).waitFor();
}

/** Opens a page of a mesh and logs in there. */
export async function openLoggedIn(
  cleanup: Cleanup,
  browser: Browser,
  url: string,
  access: Pick<MeshAccess, "userName" | "password">,
  viewport = DESKTOP,
): Promise<TestPage> {
  const opened = await openPage(cleanup, browser, url, viewport);
  await logInOn(opened.page, access);
  return opened;
}

/** Waits until a page has stored its first screen for the next visit, with that text in it. */
export async function untilScreenStored(page: Page, text = "device-tile"): Promise<void> {
  await waitFor("the first screen is stored", async () => {
    const stored = await page.evaluate<string>("localStorage['first-screens:' + document.baseURI] ?? '[]'");
    const screens = JSON.parse(stored) as { address: string; markup: string }[];
    return screens.some(({ address, markup }) => address === page.url() && markup.includes(text));
  });
}

/** The key to which a page's sessions are bound. */
export function pageKeyOf(page: Page): Promise<string> {
  return page.evaluate("localStorage['page-key']");
}

/** Stores a page key in a browser, as if it had visited `url` before. */
export async function setPageKey(page: Page, url: string, key: string): Promise<void> {
  const { origin } = new URL(url);
  await page.context().addInitScript(`if (origin === "${origin}") localStorage["page-key"] = "${key}"`);
}

const ADMIN_PAGE_KEY = "ad".repeat(32);
/** The cookie of the admin's session on each peer. */
const adminCookies = new WeakMap<PeerProcess, string>();

/**
 * Opens a page of a peer as its admin, without the login page. All such pages of a peer share one session, which saves a password
 * hash each time, so use {@link openLoggedIn} in a test that ends its session.
 */
export async function openAsAdmin(
  cleanup: Cleanup,
  browser: Browser,
  peer: PeerProcess,
  { path = "/", viewport = DESKTOP } = {},
): Promise<TestPage> {
  const cookie =
    adminCookies.get(peer) ?? (await logIn(peer, peer.access, { "x-page-key": ADMIN_PAGE_KEY })).cookie;
  adminCookies.set(peer, cookie);
  const [name = "", value = ""] = cookie.split("=");
  const opened = await openPage(cleanup, browser, "about:blank", viewport);
  await opened.page.context().addCookies([{ name, value, url: peer.url, httpOnly: true }]);
  await setPageKey(opened.page, peer.url, ADMIN_PAGE_KEY);
  await opened.page.goto(peer.url + path);
  await opened.page.getByRole("navigation", { name: "Pages" }).waitFor();
  return opened;
}

/** Opens a page through the navigation, which is behind a button on narrow screens, and folded by area. */
export async function goToPage(page: Page, title: string): Promise<void> {
  const pages = page.getByRole("navigation", { name: "Pages" });
  await pages.waitFor();
  const menu = pages.getByRole("button", { name: "Menu" });
  if (await menu.isVisible()) await menu.click();
  // Not by a click, because the link leaves its fold as soon as the page learns that it is in use.
  await pages.locator(`details:has(a:text-is("${title}"))`).evaluateAll((folds: { open: boolean }[]) => {
    for (const fold of folds) fold.open = true;
  });
  await pages.getByRole("link", { name: title, exact: true }).click();
}

/** Opens the dialog that adds a node, from the overview or the Nodes page, and chooses one of its methods. */
export async function openAddNode(
  page: Page,
  method: "SD card" | "One-line install" | "Already installed" | "Over SSH" | "By address",
): Promise<Locator> {
  await page.getByRole("button", { name: "Add node", exact: true }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("button", { name: method, exact: true }).click();
  return dialog;
}

/** Opens the dialog that adds a device, and answers what it is. */
export async function openAddDevice(page: Page, preset: string): Promise<Locator> {
  await page.getByRole("button", { name: "Add device", exact: true }).first().click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("What is it?").fill(preset);
  await dialog.getByRole("button", { name: preset, exact: true }).click();
  return dialog;
}

/** The header's emergency stop. */
export function stopButton(page: Page): Locator {
  return page.getByRole("banner").getByRole("button", { name: /^Stop outputs/ });
}

/** The row of the table on the Nodes page that is about the node of that name. */
export function nodeRow(page: Page, name: string) {
  return page.getByRole("row", { name: new RegExp(`^${name} `) });
}

/**
 * Checks that the page needs no horizontal scrolling, on a desktop and on a phone. If `SCREENSHOTS` is set, saves a
 * screenshot of each in that directory.
 */
export async function expectFits(page: Page, step: string): Promise<void> {
  const before = page.viewportSize() ?? DESKTOP;
  for (const [device, viewport] of Object.entries({ desktop: DESKTOP, phone: PHONE })) {
    await page.setViewportSize(viewport);
    const overflow = await page.evaluate("document.documentElement.scrollWidth - window.innerWidth");
    expect(overflow, `${step} on a ${device}`).toBeLessThanOrEqual(0);
    const directory = process.env.SCREENSHOTS;
    if (directory !== undefined) {
      await page.screenshot({ path: join(directory, `${step}-${device}.png`), fullPage: true });
    }
  }
  await page.setViewportSize(before);
}

/**
 * Writes the program that Playwright starts. It runs Chromium, on the host if there is one, and extends Playwright's
 * `--disable-features`, because a second such flag would replace the first.
 *
 * @returns its path
 */
function wrapperScript(cleanup: Cleanup, host: Host | undefined): string {
  const path = join(cleanup.temporaryDirectory(), "chromium");
  const script = `#!/bin/sh
for flag; do
  shift
  case $flag in --disable-features=*) flag=$flag,${[...UNUSED_FEATURES, SPARE_RENDERER].join(",")} ;; esac
  set -- "$@" "$flag"
done
exec ${host?.wrapper.join(" ") ?? ""} "${chromiumPath ?? ""}" "$@"
`;
  writeFileSync(path, script, { mode: 0o755 });
  return path;
}
