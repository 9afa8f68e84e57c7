// Features: devices, rules
import type { Locator, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { nodeOf } from "../support/acts.ts";
import { expectFits, launchBrowser, openAddDevice, openAsAdmin, type TestPage } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const DEVICES = { Lawn: { kind: "switch", gpio: 17 }, Lamp: { kind: "dimmer", gpio: 12 } };
const WATERING = { type: "set", device: "lawn", value: "on", forSeconds: 600, wait: true };
const FADING = { type: "set", device: "lamp", value: "on", overSeconds: 300 };

describe.skipIf(skipWithout(capabilities.browser))("sequences in the web UI", () => {
  let peer: PeerProcess;
  let opened: TestPage;
  let page: Page;

  beforeAll(async () => {
    [peer] = await startMesh(cleanup, 1);
    const node = await nodeOf(peer);
    for (const [displayName, settings] of Object.entries(DEVICES))
      await peer.send("POST", "/api/v2/devices", {
        node,
        name: displayName.toLowerCase(),
        displayName,
        ...settings,
      });
    opened = await openAsAdmin(
      cleanup,
      await launchBrowser(cleanup, undefined, { startsAtHome: true }),
      peer,
    );
    ({ page } = opened);
  });

  afterEach(() => expect(opened.complaints.splice(0)).toEqual([]));

  const saved = async (path: string) => (await peer.request(`/api/v2/${path}`)).body;
  const button = (name: string): Locator => page.getByRole("button", { name, exact: true });
  const field = (step: number, label: string): Locator =>
    page.getByRole("group", { name: `Step ${step}` }).getByLabel(label, { exact: true });
  const toggle = (name: string, checked: boolean): Locator => page.getByRole("switch", { name, checked });

  async function save(): Promise<void> {
    await button("Save").click();
    await page.getByRole("dialog").waitFor({ state: "detached" });
  }

  it("adds a sequence like any other device", async () => {
    await page.goto(`${peer.url}/devices`);
    await openAddDevice(page, "Sequence");
    await field(1, "Device to set").selectOption("Lawn");
    await page.getByLabel("Display name").fill("Evening");
    await field(1, "Switch off after").fill("10");
    await field(1, "Finish this before the next action").check();
    await button("Add an action").click();
    await field(2, "Device to set").selectOption("Lamp");
    await field(2, "Fade over").fill("5");
    await expectFits(page, "add-sequence");
    await expectAccessible(page, "add-sequence");
    await save();
    expect(await saved("rules/evening")).toMatchObject({ kind: "sequence", actions: [WATERING, FADING] });
  });

  it("starts and stops it from its tile", async () => {
    await toggle("Evening", false).click();
    await page.getByText("step 1 of 2 (Lawn)").waitFor();
    await expect.poll(() => saved("devices/lawn")).toMatchObject({ state: { values: { on: 1 } } });
    await expectFits(page, "running-sequence");
    await toggle("Evening", true).click();
    await page.getByRole("link", { name: "Details of Evening" }).click();
    await toggle("Lawn", false).waitFor();
  });

  it("reorders its steps on its own page", async () => {
    await page.goto(`${peer.url}/devices/evening`);
    await button("Edit Evening").waitFor();
    await expectFits(page, "sequence-page");
    await button("Edit Evening").click();
    await button("Move up action 2").click();
    await save();
    expect(await saved("rules/evening")).toMatchObject({ actions: [FADING, WATERING] });
  });

  it("fades a dimmer from its page", async () => {
    await page.goto(`${peer.url}/devices/lamp`);
    await button("Fade in: 10 min").click();
    await page.getByText("fading until").waitFor();
    await expectFits(page, "fading-dimmer");
  });
});
