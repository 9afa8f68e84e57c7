// Both sides of a real split edit the same things. The tests follow the repair, in order.
// Features: problems, views, jobs, ui
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { bundleDirectory } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { expectFits, launchBrowser, openAsAdmin } from "../support/browser.ts";
import { startMeshOn } from "../support/hosts.ts";
import { Ethernet, type Host } from "../support/namespaces.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let house: PeerProcess;
let shed: PeerProcess;
let houseHost: Host;
let page: Page;

async function send(peer: PeerProcess, method: string, path: string, body: object): Promise<void> {
  const answer = await peer.send(method, `/api/v2/${path}`, body);
  expect(answer.status, JSON.stringify(answer.body)).toBeLessThan(300);
}

function saveView(peer: PeerProcess, heading: string): Promise<void> {
  return send(peer, "PUT", "views/hall", { displayName: "Hall", items: [{ heading }] });
}

function saveSchedule(peer: PeerProcess, word: string): Promise<void> {
  const schedule = { cron: "@yearly", timeZone: "UTC" };
  return send(peer, "POST", "jobs", {
    name: "nightly",
    command: ["echo", word],
    schedule,
    placement: { kind: "all" },
  });
}

const read = async (peer: PeerProcess, path: string) => (await peer.request(`/api/v2/${path}`)).body;
const conflictsAt = async (peer: PeerProcess) =>
  ((await read(peer, "conflicts")) as { items: { kind: string }[] }).items;

async function pictl(...words: readonly string[]): Promise<string> {
  const [program = "", ...wrapper] = houseHost.wrapper;
  const env = {
    ...process.env,
    PICTL_CONFIG: join(cleanup.temporaryDirectory(), "config.json"),
    PICTL_URL: house.url,
    PICTL_TOKEN: house.access.apiToken,
  };
  const command = [...wrapper, process.execPath, join(bundleDirectory, "pictl.mjs"), ...words];
  return (await promisify(execFile)(program, command, { env })).stdout;
}

describe.skipIf(skipWithout(capabilities.namespaces) || skipWithout(capabilities.browser))(
  "after a split",
  () => {
    beforeAll(async () => {
      const ethernet = new Ethernet();
      cleanup.add(() => ethernet.remove());
      houseHost = ethernet.addHost("house");
      const shedHost = ethernet.addHost("shed");
      const hosts = new Map([
        ["house", houseHost],
        ["shed", shedHost],
      ]);
      [house, shed] = (await startMeshOn(cleanup, hosts, { meshName: "home" })) as [PeerProcess, PeerProcess];
      shedHost.cut();
      await Promise.all([saveView(shed, "Garden"), saveSchedule(shed, "shed")]);
      await Promise.all([saveView(house, "Upstairs"), saveSchedule(house, "house")]);
      shedHost.plug();
      ({ page } = await openAsAdmin(
        cleanup,
        await launchBrowser(cleanup, houseHost, { startsAtHome: true }),
        house,
      ));
    });

    it("both nodes list the same lost edits", async () => {
      await expect
        .poll(async () => (await conflictsAt(house)).map(({ kind }) => kind).sort())
        .toEqual(["job", "view"]);
      await expect.poll(() => conflictsAt(shed)).toEqual(await conflictsAt(house));
    });

    it("the overview restores a lost view", async () => {
      await page.getByRole("button", { name: /^Restore.*View hall/ }).click();
      const dialog = page.getByRole("dialog");
      await dialog.getByText(/Garden/).waitFor();
      await expectFits(page, "lost-edit");
      await expectAccessible(page, "the comparison of a lost edit");
      await dialog.getByRole("button", { name: "Restore edit" }).click();
      await page.getByText("An edit was lost: View hall").waitFor({ state: "detached" });
      await expect.poll(() => read(shed, "views/hall")).toMatchObject({ items: [{ heading: "Garden" }] });
    });

    it("pictl restores a lost schedule", async () => {
      const [, id = "missing"] = /pictl mesh conflicts\s+get (\w+)/.exec(await pictl("problems")) ?? [];
      expect(await pictl("mesh", "conflicts", "get", id)).toContain("lost:      echo, shed");
      await pictl("mesh", "conflicts", "restore", id, "--yes");
      await expect
        .poll(() => read(shed, "jobs/nightly"))
        .toMatchObject({ spec: { command: ["echo", "shed"] } });
      await expect.poll(() => conflictsAt(shed)).toEqual([]);
    });

    it("a form asks before it replaces an edit that was made while it was open", async () => {
      await page.goto(`${house.url}/views`);
      await page.getByRole("button", { name: /^Edit.*Hall/ }).click();
      const save = page.getByRole("button", { name: "Save view" });
      await save.waitFor();
      await saveView(house, "Cellar");
      await save.click();
      await page.getByText("Somebody else has changed this").waitFor();
      await expectFits(page, "stale-form");
      expect(await read(house, "views/hall")).toMatchObject({ items: [{ heading: "Cellar" }] });
      await save.click();
      await expect.poll(() => read(house, "views/hall")).toMatchObject({ items: [{ heading: "Garden" }] });
    });
  },
);
