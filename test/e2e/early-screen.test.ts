// The screen of the last visit, which is shown until the application has loaded. The tests hold back the application's script.
// Features: ui, devices, views
import { join } from "node:path";
import { familyRules } from "@pi-controller/devices/contract";
import type { SessionList } from "@pi-controller/schema";
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { nodeOf } from "../support/acts.ts";
import {
  launchBrowser,
  logInOn,
  onPhone,
  openPage,
  stopButton,
  untilScreenStored,
} from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";

const ANN = { userName: "ann", password: "tomatoes-need-water-daily" };
const MARKUP_NAME = '<img src="x"> & co';
const DEVICES = {
  pump: { displayName: "Pump", kind: "switch", gpio: 17 },
  heater: { displayName: "Heater", kind: "switch", gpio: 22 },
  lamp: { displayName: MARKUP_NAME, kind: "dimmer", gpio: 18 },
};

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let peer: PeerProcess;
let browser: Browser;
let page: Page;
let complaints: string[];
/** The commands that the page has sent, such as `pump on`. */
let commands: string[];
let applicationMayLoad: Promise<void> | undefined;

const early = () => page.locator(".early-screen");
const toggle = (name: string): Locator => page.getByRole("switch", { name });
const stored = () => page.evaluate<string>("JSON.stringify(localStorage)");

async function send(method: string, path: string, body: object): Promise<void> {
  const answer = await peer.send(method, `/api/v2/${path}`, body);
  expect(answer.status, JSON.stringify(answer.body)).toBeLessThan(300);
}

const giveFamily = (names?: string[]) =>
  send("PUT", "roles/family", { rules: familyRules(names), password: peer.access.password });

async function logIn(access: typeof ANN, { remember = true } = {}): Promise<void> {
  await page.getByRole("checkbox", { name: /Keep me logged in/ }).setChecked(remember);
  await logInOn(page, access);
  await toggle("Pump").waitFor();
  if (remember) await untilScreenStored(page);
}

async function openBrowser(access: typeof ANN, options?: { remember: boolean }): Promise<void> {
  ({ page, complaints } = await openPage(cleanup, browser, peer.url, onPhone));
  await page.route("**/assets/page-*.js", async (route) => {
    await applicationMayLoad;
    await route.continue();
  });
  commands = [];
  page.on("request", (request) => {
    const name = /devices\/(\w+)\/state$/.exec(request.url())?.[1];
    if (name !== undefined) commands.push(`${name} ${request.postDataJSON().value}`);
  });
  await logIn(access, options);
}

/**
 * Leaves the page, and opens it again without the application.
 *
 * @param meanwhile runs while the page is closed
 * @returns a function that lets the application load and take over
 */
async function reopen(meanwhile?: () => Promise<unknown>): Promise<() => Promise<void>> {
  const url = page.url();
  await page.goto("about:blank");
  await meanwhile?.();
  const released = Promise.withResolvers<void>();
  applicationMayLoad = released.promise;
  await page.goto(url, { waitUntil: "commit" });
  return async () => {
    released.resolve();
    await page.locator("#app main").waitFor();
  };
}

/** Whether the page draws an early screen, once the node has answered. */
async function showsEarlyScreen(): Promise<boolean> {
  await expect.poll(() => page.evaluate("window.earlyStart !== undefined")).toBe(true);
  await page.evaluate("Promise.all([earlyStart.requests.settled(), earlyStart.screen.drawn])");
  return (await early().count()) > 0;
}

const tileBoxes = async () =>
  Promise.all((await page.locator(".device-tile:visible").all()).map((tile) => tile.boundingBox()));

/** Only if SCREENSHOTS names a directory. */
async function saveScreenshot(name: string): Promise<void> {
  const directory = process.env.SCREENSHOTS;
  if (directory !== undefined) await page.screenshot({ path: join(directory, `${name}.png`) });
}

describe.skipIf(skipWithout(capabilities.browser))("the screen of the last visit", () => {
  beforeAll(async () => {
    [peer] = await startMesh(cleanup, 1);
    const node = await nodeOf(peer);
    for (const [name, device] of Object.entries(DEVICES))
      await send("POST", "devices", { name, node, room: "Shed", ...device });
    await giveFamily();
    const { password } = peer.access;
    await send("POST", "users", { name: "ann", roles: ["family"], newPassword: ANN.password, password });
    browser = await launchBrowser(cleanup, undefined, { startsAtHome: true });
  });
  afterEach(() => {
    // A test that fails has not released it.
    applicationMayLoad = undefined;
    expect(complaints.splice(0)).toEqual([]);
  });

  describe("of an admin", () => {
    beforeAll(() => openBrowser(peer.access));
    beforeEach(async () => {
      await send("POST", "devices/pump/state", { value: "off" });
      await page.goto(peer.url);
      await page.locator("#app").getByRole("switch", { name: "Pump", checked: false }).waitFor();
      await page.getByRole("region", { name: "Needs attention" }).waitFor();
      commands = [];
    });

    it.each(["light", "dark"] as const)(
      "is marked as old, and is accessible in %s mode",
      async (colorScheme) => {
        await page.emulateMedia({ colorScheme });
        const load = await reopen();
        await early().getByRole("status").getByText("Values from your last visit").waitFor();
        const describedBy = await toggle("Pump").getAttribute("aria-describedby");
        expect(await page.locator(`#${describedBy}`).innerText()).toContain("last visit");
        await expectAccessible(page, "the early screen");
        await saveScreenshot(`early-${colorScheme}`);
        await load();
        await saveScreenshot(`final-${colorScheme}`);
        expect(await page.getByText("last visit").count()).toBe(0);
      },
    );

    it("has its tiles where the application puts them", async () => {
      // Until then, the page itself still reserves the room for the notices.
      await page.locator("[data-reserved][style*=contents]").waitFor({ state: "attached" });
      const load = await reopen();
      await early().waitFor();
      const before = await tileBoxes();
      await load();
      expect(before).toHaveLength(3);
      expect(await tileBoxes()).toEqual(before);
    });

    it("says that it is checking, in place of the last visit's notices", async () => {
      const load = await reopen();
      await early().getByText("Checking what needs attention").waitFor();
      expect(await early().getByRole("region", { name: "Needs attention" }).count()).toBe(0);
      await load();
    });

    it("shows a name with markup as text", async () => {
      const load = await reopen();
      await early().getByText(MARKUP_NAME, { exact: true }).waitFor();
      await load();
    });

    it("sends nothing for an early tap, and says so until the next one", async () => {
      const load = await reopen();
      await toggle("Heater").click();
      await early().locator(".device-tile[aria-busy=true]").getByText("Heater").waitFor();
      await saveScreenshot("early-tap");
      await load();
      const notice = page.getByRole("alert").getByText("Your tap on Heater was not sent");
      expect(await notice.count()).toBe(1);
      await toggle("Pump").click();
      await page.getByRole("switch", { name: "Pump", checked: true }).waitFor();
      expect(commands).toEqual(["pump on"]);
      expect(await notice.count()).toBe(0);
    });

    it("makes only a tile whose state has changed ignore taps for a moment", async () => {
      const load = await reopen(() => send("POST", "devices/pump/state", { value: "on" }));
      await early().waitFor();
      await page.evaluate(`void (window.ignoring = new Promise((resolve) => new MutationObserver(() =>
        resolve([...document.querySelectorAll("[data-moved] [role=switch]")].map(({ ariaLabel }) => ariaLabel))
      ).observe(document.body, { childList: true })))`);
      await load();
      expect(await page.evaluate("ignoring")).toEqual(["Pump"]);
    });

    it("shows a slider at its old value, and disabled", async () => {
      const load = await reopen();
      expect(await early().getByRole("slider", { disabled: true }).inputValue()).toBe("0");
      await load();
    });

    it("warns that outputs are not stopped, until the application's emergency stop is tapped", async () => {
      const warning = page.getByRole("alert").getByText("Outputs are NOT stopped");
      const load = await reopen();
      await stopButton(page).click();
      await toggle("Heater").click();
      await load();
      await toggle("Pump").click();
      await page.getByRole("switch", { name: "Pump", checked: true }).waitFor();
      expect(await warning.count()).toBe(1);
      await stopButton(page).click();
      await page.getByRole("dialog").waitFor();
      expect(await warning.count()).toBe(0);
    });

    it("passes the focus to the application", async () => {
      const load = await reopen();
      await toggle("Pump").focus();
      await load();
      expect(await page.locator("#app :focus").getAttribute("aria-label")).toBe("Pump");
    });

    it("is gone when the browser puts the page aside for its Back button", async () => {
      const load = await reopen();
      await early().waitFor();
      await page.evaluate("dispatchEvent(new PageTransitionEvent('pagehide', { persisted: true }))");
      expect(await early().count()).toBe(0);
      await load();
    });

    it("shows the view that the address names", async () => {
      await send("PUT", "views/garden", { items: [{ device: "pump" }] });
      await page.goto(`${peer.url}/?view=garden`);
      await untilScreenStored(page);
      const load = await reopen();
      await early().waitFor();
      expect(await early().locator(".device-name").allInnerTexts()).toEqual(["Pump"]);
      await load();
    });

    it("is not shown by another build of the page", async () => {
      const load = await reopen(() =>
        page.route(
          `${peer.url}/`,
          async (route) => {
            const response = await route.fetch();
            const body = (await response.text()).replace(/(?<=<script type="module"[^>]*\.js)"/, '?next"');
            await route.fulfill({ response, body });
          },
          { times: 1 },
        ),
      );
      expect(await showsEarlyScreen()).toBe(false);
      await load();
    });
  });

  describe("of a family member", () => {
    afterEach(() => page.context().close());

    it("is not shown once her rights have changed", async () => {
      await openBrowser(ANN);
      const load = await reopen(() => giveFamily(["pump"]));
      expect(await showsEarlyScreen()).toBe(false);
      await load();
      await expect.poll(stored).not.toContain("Heater");
    });

    it("is neither shown nor kept after her session was ended elsewhere", async () => {
      await openBrowser(ANN);
      const load = await reopen(async () => {
        const { items } = (await peer.request("/api/v2/sessions?all=true")).body as SessionList;
        for (const { id } of items) await peer.request(`/api/v2/sessions/${id}`, { method: "DELETE" });
      });
      expect(await showsEarlyScreen()).toBe(false);
      await load();
      await expect.poll(stored).not.toContain("Pump");
      // The devices and the views were requested together with the session.
      complaints = complaints.filter((text) => !text.includes("401"));
    });

    it("is erased when she logs out", async () => {
      await openBrowser(ANN);
      await page.getByRole("button", { name: "ann", exact: true }).click();
      await page.getByRole("button", { name: "Log out" }).click();
      await page.getByText("You are logged out.").waitFor();
      expect(await stored()).not.toContain("Pump");
    });

    it("is not stored for a login that ends with the browser", async () => {
      await openBrowser(ANN, { remember: false });
      await page.locator("[data-loading]").first().waitFor({ state: "detached" });
      const load = await reopen();
      expect(await showsEarlyScreen()).toBe(false);
      expect(await stored()).not.toContain("Pump");
      await load();
    });
  });
});
