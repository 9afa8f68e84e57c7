import { setTimeout as sleep } from "node:timers/promises";
import type { Browser, BrowserContext, Page } from "playwright-core";
import type { MeshAccess } from "../../../scripts/mesh-setup.ts";
import {
  homeTrusting,
  launchBrowser,
  logInOn,
  onPhone,
  startAtHome,
  untilScreenStored,
} from "../../support/browser.ts";
import type { Cleanup } from "../../support/peer-process.ts";
import { waitFor } from "../../support/wait.ts";
import type { ShapedLink } from "./shaped-link.ts";

/** Times are in ms since the navigation began. */
export interface Load {
  /** Until the last byte of the document. */
  readonly documentMs: number;
  /** Until a frame with a tile is drawn. */
  readonly shownMs: number;
  /** Until a frame with an enabled switch is drawn. On the screen that was stored on the last visit, it sends nothing yet. */
  readonly liveMs: number;
  /** Until such a frame has the application's own tiles, whose values are current. */
  readonly currentMs: number;
  /** The responses that had arrived by `liveMs`, and their size on the network. */
  readonly requests: number;
  readonly bytes: number;
  readonly protocol: string;
}

type Storage = Awaited<ReturnType<BrowserContext["storageState"]>>;

/** Lets the browser finish opening a tab, or filling its caches. */
const SETTLE_MS = 500;

/** Runs in each page before its own scripts. A message that is posted in an animation frame arrives after that is drawn. */
const STOPWATCH = `{
  const drawn = (selector) => new Promise((resolve) => {
    const observer = new MutationObserver(() => {
      if (document.querySelector(selector) === null) return;
      observer.disconnect();
      const { port1, port2 } = new MessageChannel();
      port1.onmessage = () => resolve(performance.now());
      requestAnimationFrame(() => port2.postMessage(null));
    });
    observer.observe(document, { childList: true, subtree: true, attributes: true });
  });
  const live = ".device-tile [role=switch]:enabled";
  const times = [drawn(".device-tile"), drawn(live), drawn("body:not(:has(> .early-screen)) " + live)];
  window.measuredLoad = Promise.all(times).then(([shownMs, liveMs, currentMs]) => {
    const [navigation] = performance.getEntriesByType("navigation");
    const entries = [navigation, ...performance.getEntriesByType("resource")]
      .filter(({ responseEnd, transferSize }) => responseEnd <= liveMs && transferSize > 0);
    const bytes = entries.reduce((sum, { transferSize }) => sum + transferSize, 0);
    return { documentMs: navigation.responseEnd, shownMs, liveMs, currentMs, requests: entries.length, bytes, protocol: navigation.nextHopProtocol };
  });
}`;

/** Chromium with a phone's screen. It really trusts the servers, because it caches nothing after a certificate error. */
export class Phone {
  /** How many times slower the CPU is during the next loads. */
  cpuSlowdown = 1;
  readonly #browser: Browser;
  readonly #link: ShapedLink;
  #storage: Storage = { cookies: [], origins: [] };

  private constructor(browser: Browser, link: ShapedLink) {
    this.#browser = browser;
    this.#link = link;
  }

  /** @param servers root certificates as PEM, and the URLs whose hosts are on loopback */
  static async start(
    cleanup: Cleanup,
    link: ShapedLink,
    { roots, urls }: { readonly roots: readonly string[]; readonly urls: readonly string[] },
  ): Promise<Phone> {
    const addresses = Object.fromEntries(urls.map((url) => [new URL(url).hostname, "127.0.0.1"]));
    const home = homeTrusting(cleanup, roots);
    return new Phone(await launchBrowser(cleanup, undefined, { addresses, home }), link);
  }

  /** Logs in with "Keep me logged in", and keeps the cookie and the local storage for later visits. */
  async logIn(url: string, access: MeshAccess): Promise<void> {
    await using context = await this.#newProfile(this.#storage);
    const page = await context.newPage();
    await page.goto(url);
    await page.getByRole("checkbox", { name: /Keep me logged in/ }).check();
    await logInOn(page, access);
    await untilScreenStored(page);
    this.#storage = await context.storageState();
  }

  /** Loads a page with empty caches, and then again in a new tab. Each load needs a new connection. */
  async loadTwice(url: string): Promise<readonly [cold: Load, warm: Load]> {
    await using context = await this.#newProfile(this.#storage);
    return [await this.#load(context, url, untilInstalled), await this.#load(context, url)];
  }

  /** Loads a page in a browser that has nothing but the cookie and its page key. */
  async loadAsNew(url: string): Promise<Load> {
    const origins = this.#storage.origins.map(({ localStorage, origin }) => ({
      origin,
      localStorage: localStorage.filter(({ name }) => name === "page-key"),
    }));
    await using context = await this.#newProfile({ ...this.#storage, origins });
    return await this.#load(context, url);
  }

  async open(url: string): Promise<Page> {
    const page = await (await this.#newProfile(this.#storage)).newPage();
    await page.goto(url);
    await untilInstalled(page);
    return page;
  }

  async #newProfile(storageState: Storage): Promise<BrowserContext> {
    const context = await this.#browser.newContext({
      viewport: onPhone,
      isMobile: true,
      hasTouch: true,
      storageState,
    });
    await startAtHome(context);
    await context.addInitScript(STOPWATCH);
    return context;
  }

  /** @param beforeClosing runs after the measurement */
  async #load(
    context: BrowserContext,
    url: string,
    beforeClosing?: (page: Page) => Promise<void>,
  ): Promise<Load> {
    await using page = await context.newPage();
    const devTools = await context.newCDPSession(page);
    await devTools.send("Emulation.setCPUThrottlingRate", { rate: this.cpuSlowdown });
    this.#link.disconnect();
    await sleep(SETTLE_MS);
    await page.goto(url, { waitUntil: "commit" });
    const timeout = setTimeout(() => void page.close({ reason: `${url} showed no live tile` }), 60_000);
    const load = await page.evaluate<Load>("measuredLoad").finally(() => clearTimeout(timeout));
    // Throttling keeps a core busy.
    await devTools.send("Emulation.setCPUThrottlingRate", { rate: 1 });
    await page.locator("[data-loading]").first().waitFor({ state: "detached" });
    await beforeClosing?.(page);
    await sleep(SETTLE_MS);
    return load;
  }
}

/** Waits until the service worker has downloaded the UI, which would otherwise compete for the link. */
async function untilInstalled(page: Page): Promise<void> {
  await waitFor("the service worker is installed", () =>
    page.evaluate<boolean>("navigator.serviceWorker.controller !== null"),
  );
}
