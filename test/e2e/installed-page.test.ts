// The tests share one phone, and each goes on where the previous one has left it.
// Features: ui, devices
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { SessionList } from "@pi-controller/schema";
import type { Browser, BrowserContext, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { buildUi, uiDirectory } from "../../scripts/build-ui.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { nodeOf } from "../support/acts.ts";
import {
  expectFits,
  goToPage,
  homeTrusting,
  launchBrowser,
  logInOn,
  onPhone,
  startAtHome,
} from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { allSee, Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf, levelOf, reserveInput, simulate } from "../support/pins.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** The page is installed from `home`, and the pump is on `shed`. */
let home: PeerProcess;
let other: PeerProcess;
let shed: PeerProcess;
let browser: Browser;
let phone: BrowserContext;
let page: Page;
let files: string;
let pumpLevel: () => Promise<unknown>;
const errors: string[] = [];

const portOf = ({ url }: PeerProcess) => new URL(url).port;
const pump = (checked: boolean) => page.getByRole("switch", { name: "Pump", checked });
const banner = () => page.getByRole("region", { name: "Connection" });
const oldValues = () => page.getByRole("region", { name: "Old values" });
const storedValues = () =>
  page.evaluate("Object.keys(localStorage).filter((key) => key.startsWith('last-values'))");
const workers = () => page.evaluate("navigator.serviceWorker.getRegistrations().then((all) => all.length)");

/** Closes the app, if it is open, and opens it again. @returns whether the page came from the worker */
async function reopen(path = "/"): Promise<boolean> {
  for (const open of phone.pages()) await open.goto("about:blank");
  const response = await page.goto(`https://pi-a.local:${portOf(home)}${path}`, { waitUntil: "commit" });
  return response?.fromServiceWorker() === true;
}

/** Waits until the page has stored its files and its values. */
async function untilPrepared(): Promise<void> {
  await waitFor("the values are stored", async () => String(await storedValues()) !== "");
  // `ready` also resolves for the worker of the previous build, which has no page any more.
  await waitFor("the worker of this build is active", async () => {
    await stopReplacedWorker();
    return page.evaluate<boolean>(`(async () => {
      const cached = await (await caches.match("/", { ignoreVary: true }))?.text();
      const { active, installing, waiting } = (await navigator.serviceWorker.getRegistration()) ?? {};
      const script = document.querySelector("script[type=module]").getAttribute("src");
      return cached?.includes(script) === true && active?.state === "activated" && !installing && !waiting;
    })()`);
  });
}

/**
 * A request that arrives while the old worker stops starts it again, and the new one then waits until it is idle. Chromium
 * stops an idle worker after 30 s, but never while a debugger such as Playwright is attached.
 */
async function stopReplacedWorker(): Promise<void> {
  if (!(await page.evaluate("navigator.serviceWorker.getRegistration().then((own) => !!own?.waiting)")))
    return;
  const devTools = await phone.newCDPSession(page);
  await devTools.send("ServiceWorker.enable");
  await devTools.send("ServiceWorker.stopAllWorkers");
  await devTools.detach();
}

async function logInAndStay(): Promise<void> {
  await page.getByRole("checkbox", { name: /Keep me logged in/ }).check();
  await logInOn(page, home.access);
  await untilPrepared();
}

async function restartHome(): Promise<void> {
  const flags = ["--port", portOf(home), "--ui-dir", files, "--join", other.meshAddress];
  home = cleanup.peer(await home.again(flags));
  await allSee([home, other], ["pi-a", "pi-b", "pi-c"], "alive");
}

/** Gives the entry script a new name, as a new release does, and removes the old one. */
function upgradeFiles(release: string): void {
  const read = (name: string) => readFileSync(join(files, name), "utf8");
  const [, entry = ""] = /<script[^>]* src="\.\/(assets\/[^"]+)"/.exec(read("index.html")) ?? [];
  const renamed = `assets/index-${release}.js`;
  cpSync(join(files, entry), join(files, renamed));
  for (const name of ["index.html", "sw.js"]) {
    const text = read(name).replaceAll(entry, renamed);
    writeFileSync(join(files, name), text.replace(/(?<=["`])[0-9a-f]{16}(?=["`])/, release.repeat(2)));
    for (const suffix of [".br", ".gz"]) rmSync(join(files, name + suffix), { force: true });
  }
}

const releaseOfPage = () => page.locator("script[type=module]").getAttribute("src");

describe.skipIf(skipWithout(capabilities.browser) || skipWithout(capabilities.browserTrust))(
  "an installed page",
  () => {
    beforeAll(async () => {
      await buildUi();
      files = cleanup.temporaryDirectory();
      cpSync(uiDirectory, files, { recursive: true, filter: (path) => !path.endsWith("manual") });
      [home, other, shed] = await startMesh(cleanup, 3, { flags: ["--ui-dir", files] });
      const node = await nodeOf(shed);
      // An input that is wired to the relay's pin shows its level, whatever the page says.
      simulate(shed, ["wire GPIO17 GPIO27"]);
      const probe = await reserveInput(clientOf(shed), node, "GPIO27");
      pumpLevel = () => levelOf(clientOf(shed), probe);
      const devices = [
        { name: "pump", displayName: "Pump", room: "Garden", node, kind: "switch", gpio: 17 },
        {
          name: "lamp",
          displayName: "Lamp",
          room: "Hall",
          node: await nodeOf(home),
          kind: "switch",
          gpio: 17,
        },
      ];
      for (const device of devices) await shed.send("POST", "/api/v2/devices", device);

      const root = await (await fetch(`${home.url}/root.pem`)).text();
      // The other node must forward the taps, so the browser finds nothing at the address of the pump's node.
      const addresses = { "pi-a.local": "127.0.0.1", [`127.0.0.1:${portOf(shed)}`]: "~NOTFOUND" };
      browser = await launchBrowser(cleanup, undefined, {
        addresses,
        home: homeTrusting(cleanup, [root]),
      });
      phone = await browser.newContext({ viewport: onPhone, reducedMotion: "reduce" });
      await startAtHome(phone);
      phone.setDefaultTimeout(PATIENCE_MS);
      page = await phone.newPage();
      page.on("pageerror", (error) => errors.push(error.message));
      await reopen();
      await logInAndStay();
    });

    it("opens from its cache, which holds nothing of the API", async () => {
      expect(await reopen()).toBe(true);
      await pump(false).click();
      await pump(true).waitFor();
      const cached = await page.evaluate<string[]>(`caches.keys()
      .then(([name]) => caches.open(name))
      .then((cache) => cache.keys())
      .then((requests) => requests.map(({ url }) => new URL(url).pathname))`);
      expect(cached.filter((path) => !path.startsWith("/assets/")).sort()).toEqual(["/", "/icon.svg"]);
    });

    it("goes on through another node when its own dies", async () => {
      await home.kill("SIGKILL");
      await banner().getByText("Your devices work through pi-b").waitFor();
      await pump(true).click();
      await expect.poll(pumpLevel).toBe("low");
      await pump(false).click();
      await expect.poll(pumpLevel).toBe("high");
      await pump(true).waitFor();
      await expectFits(page, "standby-live");
      await expectAccessible(page, "tiles through another node");
    });

    it("opens with old values and without controls while no node answers", async () => {
      other.signal("SIGSTOP");
      try {
        expect(await reopen()).toBe(true);
        await oldValues()
          .getByRole("listitem")
          .filter({ hasText: /Pump.*was On.* ago/ })
          .waitFor();
        await banner().getByText("No other node answers either").waitFor();
        expect(await page.getByRole("switch").count()).toBe(0);
        await expectFits(page, "standby-old");
        await expectAccessible(page, "old values");
      } finally {
        other.signal("SIGCONT");
      }
    });

    it("finds a node that comes back, and switches through it without a login", async () => {
      await pump(true).click();
      await expect.poll(pumpLevel).toBe("low");
      expect(new URL(page.url()).hostname).toBe("pi-a.local");
    });

    it("stops all outputs through that node", async () => {
      await pump(false).click();
      await expect.poll(pumpLevel).toBe("high");
      await page.getByRole("button", { name: /^Stop outputs/ }).click();
      // The dialog must outlast a failed poll, and say that nothing was stopped.
      other.signal("SIGSTOP");
      try {
        await page.locator(".device-old").first().waitFor();
        await page.getByRole("button", { name: "Stop all outputs" }).click();
        await page.getByRole("dialog").getByText("No node can be reached").waitFor();
      } finally {
        other.signal("SIGCONT");
      }
      await page.getByText("Your devices work through pi-b").waitFor();
      await page.getByRole("button", { name: "Stop all outputs" }).click();
      await page
        .getByRole("dialog", { name: "Not all nodes have confirmed the stop" })
        .getByRole("button", { name: "Done" })
        .click();
      await expect.poll(pumpLevel).toBe("low");
    });

    it("returns to its own node", async () => {
      await restartHome();
      // Only the tiles of its own node link to the devices' pages.
      await page.getByRole("link", { name: /Pump$/ }).first().waitFor();
      expect(await banner().count()).toBe(0);
    });

    it("shows the overview through another node, in a browser that has never opened Home", async () => {
      const [wall, own] = [await browser.newContext({ viewport: onPhone }), page];
      wall.setDefaultTimeout(PATIENCE_MS);
      page = await wall.newPage();
      try {
        await page.goto(`https://pi-a.local:${portOf(home)}/overview`);
        await logInAndStay();
        await home.kill("SIGKILL");
        await banner().getByText("This is the mesh as pi-b sees it").waitFor();
        await page.reload();
        const row = (region: string, hasText: RegExp) =>
          page.getByRole("region", { name: region }).getByRole("listitem").filter({ hasText });
        await row("Nodes", /pi-a.*down.*seen .* ago/).waitFor();
        await row("Nodes", /pi-b.*°C/).waitFor();
        await page
          .getByRole("region", { name: "Nodes" })
          .getByText(/^[\d.]+\sms$/)
          .waitFor();
        // Only the pin's own node knows its level.
        await row("Pins", /GPIO27 on pi-c(low|high)/).waitFor();
        await page.getByRole("region", { name: "Operations" }).getByText("None yet").waitFor();
        await page.getByRole("region", { name: "Clusters" }).getByText("None yet").waitFor();
        await expectFits(page, "standby-overview");
        await expectAccessible(page, "the overview through another node");
        await restartHome();
        await page.getByRole("region", { name: "Nodes" }).getByText("3 of 3 up").waitFor();
      } finally {
        page = own;
        await wall.close();
      }
    });

    it("loads the new files by itself when it is opened after an upgrade", async () => {
      upgradeFiles("aaaaaaaa");
      expect(await reopen()).toBe(true);
      await expect.poll(releaseOfPage).toContain("aaaaaaaa");
      await untilPrepared();
      expect(await reopen()).toBe(true);
      expect(await releaseOfPage()).toContain("aaaaaaaa");
    });

    it("keeps a half-filled form and its lazy code during an upgrade", async () => {
      // Values are stored only while the page shows devices.
      await goToPage(page, "Devices");
      await page.getByRole("banner").getByRole("button", { name: "Stop outputs" }).click();
      const name = page.getByRole("dialog").getByRole("textbox").first();
      await name.fill("Grace");
      await home.kill("SIGKILL");
      await page.getByText("pi-a is not responding").first().waitFor({ state: "attached" });
      upgradeFiles("bbbbbbbb");
      renameSync(join(files, "assets"), join(files, "gone"));
      await restartHome();
      await page.getByText("This page is out of date").waitFor({ state: "attached" });
      expect(await name.inputValue()).toBe("Grace");
      // The upgrade has erased the pass, and values are stored only with a new one.
      await waitFor("the values are stored again", async () => String(await storedValues()) !== "");
      await page.keyboard.press("Escape");
      await goToPage(page, "Events");
      await page.getByRole("heading", { level: 1, name: "Events" }).waitFor();
      renameSync(join(files, "gone"), join(files, "assets"));
      await reopen();
      await expect.poll(releaseOfPage).toContain("bbbbbbbb");
      await untilPrepared();
    });

    it("loses its access when the session is ended on its node", async () => {
      await page.goto("about:blank");
      const { items } = (await home.request("/api/v2/sessions?all=true")).body as SessionList;
      for (const { id } of items) await home.request(`/api/v2/sessions/${id}`, { method: "DELETE" });
      // A node's writes arrive in order, so pi-b knows of the end once it knows of this device.
      const door = { name: "door", node: await nodeOf(home), kind: "contact", gpio: 22 };
      expect(await home.send("POST", "/api/v2/devices", door)).toMatchObject({ status: 201 });
      await expect.poll(async () => (await other.request("/api/v2/devices/door")).status).toBe(200);
      await home.kill("SIGKILL");
      await reopen();
      await page.getByRole("heading", { name: "This node is not responding" }).waitFor();
      await expect.poll(storedValues).toEqual([]);
      expect(await oldValues().count()).toBe(0);
      await restartHome();
    });

    it("erases the values and the key at logout", async () => {
      await logInAndStay();
      const passes = () =>
        page.evaluate(`new Promise((resolve) => {
        indexedDB.open("pi-controller").onsuccess = ({ target: { result } }) => {
          const all = result.transaction("failover-passes").objectStore("failover-passes").getAll();
          all.onsuccess = () => resolve(all.result.map(({ key }) => ({ extractable: key.extractable })));
        };
      })`);
      await expect.poll(passes).toEqual([{ extractable: false }]);
      await page.getByRole("button", { name: home.access.userName }).click();
      await page.getByRole("button", { name: "Log out" }).click();
      await expect.poll(storedValues).toEqual([]);
      await expect.poll(passes).toEqual([]);
    });

    it("erases the values before the next user can log in, if the cookie is gone", async () => {
      await logInAndStay();
      await phone.clearCookies();
      await reopen();
      await page.getByRole("textbox", { name: "User name" }).waitFor();
      await expect.poll(storedValues).toEqual([]);
      expect(await oldValues().count()).toBe(0);
    });

    it("removes the worker and its files at ?reset", async () => {
      expect(await reopen("/?reset")).toBe(false);
      await expect.poll(workers).toBe(0);
      await expect.poll(() => page.evaluate("caches.keys()")).toEqual([]);
    });

    it("gives way to a release without a worker", async () => {
      await logInAndStay();
      upgradeFiles("cccccccc");
      rmSync(join(files, "sw.js"));
      expect(await reopen()).toBe(true);
      await expect.poll(releaseOfPage).toContain("cccccccc");
      expect(await reopen()).toBe(false);
      expect(errors).toEqual([]);
    });
  },
);
