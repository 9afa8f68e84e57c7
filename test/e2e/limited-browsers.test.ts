// Features: devices, pins, rules
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { launchBrowser, logInOn, openPage, type TestPage } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** A handshake for an unknown path fails before the socket opens, like one with an untrusted certificate. */
const REFUSED = `window.WebSocket = class extends WebSocket {
  constructor(url, protocols) { super(new URL("/nothing", url), protocols); }
}`;
const UNANSWERED = `window.WebSocket = class extends EventTarget {
  close() { this.dispatchEvent(new CloseEvent("close")); }
}`;
const MISSING = "delete window.WebSocket";

const SAFARI_15 = `
  for (const name of ["toReversed", "toSorted", "toSpliced", "with"]) delete Array.prototype[name];
  delete AbortSignal.any, delete AbortSignal.timeout, delete Map.groupBy, delete Object.groupBy;
  delete Promise.withResolvers, delete URL.canParse;
  ${REFUSED}`;

describe.skipIf(skipWithout(capabilities.browser))("the web UI without WebSockets", () => {
  let browser: Browser;
  let peer: PeerProcess;

  beforeAll(async () => {
    [peer] = await startMesh(cleanup, 1);
    await addSwitch("pump", 17);
    browser = await launchBrowser(cleanup, undefined, { startsAtHome: true });
  });

  async function addSwitch(name: string, gpio: number): Promise<void> {
    const device = { name, node: await nodeOf(peer), kind: "switch", gpio };
    expect(await peer.send("POST", "/api/v2/devices", device)).toMatchObject({ status: 201 });
  }

  async function openWith(script: string): Promise<TestPage> {
    const opened = await openPage(cleanup, browser, "about:blank");
    onTestFinished(() => opened.page.context().close());
    await setPump("off");
    await opened.page.context().addInitScript(script);
    await opened.page.goto(peer.url);
    await logInOn(opened.page, peer.access);
    return opened;
  }

  const setPump = (value: string) => peer.send("POST", "/api/v2/devices/pump/state", { value });
  const toggle = (page: Page, checked: boolean) => page.getByRole("switch", { name: /pump/i, checked });

  it.each([
    ["are refused", REFUSED],
    ["get no answer", UNANSWERED],
    ["do not exist", MISSING],
    ["are refused, and it has only the functions of Safari 15", SAFARI_15],
  ])("follows and switches a device when they %s", async (_how, script) => {
    const { complaints, page } = await openWith(script);
    await toggle(page, false).waitFor();
    await setPump("on");
    await toggle(page, true).click();
    await toggle(page, false).waitFor();
    expect(complaints).toEqual([]);
  });

  it("keeps more tabs current than HTTP/1.1 has connections for", async () => {
    const { page } = await openWith(REFUSED);
    const tabs = [page];
    while (tabs.length < 7) {
      const tab = await page.context().newPage();
      await tab.goto(peer.url);
      await toggle(tab, false).waitFor();
      tabs.push(tab);
    }
    expect(await page.evaluate("performance.getEntries()[0].nextHopProtocol")).toBe("http/1.1");
    await toggle(page, false).click();
    await Promise.all(tabs.map((tab) => toggle(tab, true).waitFor()));
  });

  it("shows an event that happened while its stream was broken", async () => {
    const { page } = await openWith(REFUSED);
    const [broken, mended] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    await Promise.all([page.waitForResponse("**/events/stream*"), page.goto(`${peer.url}/events`)]);
    await page.getByText(/pump/).first().waitFor();
    await page.route(
      "**/events/stream*",
      async (route) => {
        broken.resolve();
        await mended.promise;
        await route.abort();
      },
      { times: 1 },
    );
    // Another tab makes this one reconnect.
    await (await page.context().newPage()).goto(peer.url);
    await broken.promise;
    await addSwitch("valve", 22);
    mended.resolve();
    await page.getByText(/valve/).first().waitFor();
  });
});
