// Features: devices, pins
import type { Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { launchBrowser, onPhone, openLoggedIn } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";
import { clientOf, levelOf, reserveInput, simulate } from "../support/pins.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** For the overview with an empty cache, until all of its parts have loaded. A URL that is polled counts once. */
const BUDGET = { requests: 28, bytes: 180_000 };
/** The requests that the first tile may wait for: the document, the files that it names, the session and the devices. */
const BEFORE_FIRST_TILE =
  /^\/(assets\/(start|page|rolldown-runtime)-[\w-]{8}\.(js|css)|api\/v2\/(session|devices|views))?$/;

/** Preact runs effects after a frame, and an effect may render something that has effects of its own. */
const AFTER_EFFECTS = `(async () => {
  for (let round = 0; round < 5; round++) {
    await new Promise(requestAnimationFrame);
    await new Promise((resolve) => setTimeout(resolve));
  }
})()`;

/**
 * Follows a page's requests from now on. The browser lists a request only once it has ended, and an answer can cause another request.
 *
 * @returns a function that lists what the page still waits for. A URL that is polled counts only until its first answer.
 */
function watchLoading(page: Page): () => Promise<string[]> {
  const requested = new Set<string>();
  page.on("request", (request) => requested.add(request.url()));
  return async () => {
    if ((await page.locator("[data-loading]").count()) > 0) return ["a lazy part"];
    const ended = await page.evaluate<string[]>("performance.getEntries().map((entry) => entry.name)");
    await page.evaluate(AFTER_EFFECTS);
    return [...requested].filter((url) => !ended.includes(url));
  };
}

describe.skipIf(skipWithout(capabilities.browser))("a user with a phone", () => {
  let page: Page;
  let complaints: string[];
  let pinLevel: () => ReturnType<typeof levelOf>;

  beforeAll(async () => {
    const [house, garden] = await startMesh(cleanup, 2);
    const node = await nodeOf(garden);
    // An input that is wired to the relay's pin shows its level, whatever the device reports.
    simulate(garden, ["wire GPIO17 GPIO27"]);
    const client = clientOf(garden);
    const probe = await reserveInput(client, node, "GPIO27");
    pinLevel = () => levelOf(client, probe);
    const pump = { name: "pump", displayName: "Pump", node, kind: "switch", gpio: 17 };
    expect(await garden.send("POST", "/api/v2/devices", pump)).toMatchObject({ status: 201 });
    const browser = await launchBrowser(cleanup, undefined, { startsAtHome: true });
    ({ page, complaints } = await openLoggedIn(cleanup, browser, house.url, house.access, onPhone));
  });
  afterEach(() => expect(complaints.splice(0)).toEqual([]));

  const toggle = (checked: boolean) => page.getByRole("switch", { name: "Pump", checked });

  it("logs in and switches a device on another node, whose pin follows", async () => {
    await toggle(false).click();
    await expect.poll(pinLevel).toBe("high");
    await toggle(true).click();
    await expect.poll(pinLevel).toBe("low");
    await toggle(false).waitFor();
  });

  it("cannot hit a switch that a notice has just pushed under the finger", async () => {
    await expect.poll(() => page.locator("[data-moved]").count()).toBe(0);
    const hits = await page.evaluate(`(async () => {
      const toggle = document.querySelector("[role=switch]");
      const isHit = () => {
        const { x, y, width, height } = toggle.getBoundingClientRect();
        return toggle.contains(document.elementFromPoint(x + width / 2, y + height / 2));
      };
      const before = isHit();
      const notice = document.createElement("div");
      notice.style.height = "100px";
      document.querySelector("main").prepend(notice);
      // The page's observer runs first.
      await Promise.resolve();
      await new Promise(requestAnimationFrame);
      return [before, isHit()];
    })()`);
    expect(hits).toEqual([true, false]);
    await toggle(false).click({ trial: true });
  });

  it("loads the first page within its budget of round trips, requests and bytes", async () => {
    const [askedEarly, tileShown] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const url = page.url();
    // A request of the previous page would never be listed as ended.
    await page.goto("about:blank");
    const outstanding = watchLoading(page);
    // Routing also disables the cache.
    await page.route("**", async (route) => {
      const { pathname } = new URL(route.request().url());
      if (pathname === "/api/v2/devices") askedEarly.resolve();
      // The devices must be requested without the main script.
      if (pathname.startsWith("/assets/page-") && pathname.endsWith(".js")) await askedEarly.promise;
      if (!BEFORE_FIRST_TILE.test(pathname)) await tileShown.promise;
      await route.continue();
    });
    await page.goto(url, { waitUntil: "commit" });
    await toggle(false).waitFor();
    tileShown.resolve();
    await page.getByRole("region", { name: "Needs attention" }).waitFor();
    await expect.poll(outstanding).toEqual([]);

    const sizes = await page.evaluate<Record<string, number>>(`Object.fromEntries(
      performance.getEntries().filter((entry) => "transferSize" in entry).map((entry) => [entry.name, entry.transferSize]))`);
    const bytes = Object.values(sizes).reduce((sum, size) => sum + size, 0);
    const listing = JSON.stringify(sizes, null, 2);
    expect(Object.keys(sizes).length, listing).toBeLessThanOrEqual(BUDGET.requests);
    expect(bytes, listing).toBeLessThanOrEqual(BUDGET.bytes);
    await page.unrouteAll({ behavior: "wait" });
  });

  it("sees the tiles stay in place while the notices of the last visit load again", async () => {
    const tileTop = async () => (await toggle(false).boundingBox())?.y;
    const notices = page.getByRole("region", { name: "Needs attention" });
    await notices.waitFor();
    const finalTop = await tileTop();
    const measured = Promise.withResolvers<void>();
    await page.route("**/api/v2/problems?*", (route) => measured.promise.then(() => route.continue()));
    await page.reload({ waitUntil: "commit" });
    expect(await tileTop()).toBe(finalTop);
    measured.resolve();
    await notices.waitFor();
    await page.unrouteAll({ behavior: "wait" });
  });

  it("can still switch when another release's response lacks what a notice needs", async () => {
    await page.route("**/api/v2/problems?*", (route) => route.fulfill({ json: { items: [null] } }));
    await Promise.all([page.waitForEvent("pageerror"), page.reload()]);
    await toggle(false).click();
    await toggle(true).waitFor();
    expect(complaints.splice(0)).toEqual([expect.stringContaining("null")]);
  });
});
