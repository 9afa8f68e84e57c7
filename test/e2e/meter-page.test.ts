// Features: devices, history
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { expectFits, launchBrowser, openAsAdmin } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.browser))("the page of a meter that reports its own values", () => {
  let peer: PeerProcess;
  let page: Page;
  const click = (name: string) => page.getByRole("button", { name, exact: true }).click();
  const shownText = () => expect.poll(() => page.getByRole("main").innerText());

  beforeAll(async () => {
    [peer] = await startMesh(cleanup, 1);
    const channels = { water: { unit: "m³", type: "total" } };
    const meter = { name: "water", kind: "sensor", source: "api", meter: "water", channels };
    await peer.send("POST", "/api/v2/devices", { ...meter, node: await nodeOf(peer) });
    for (const value of [1, 3, "x"]) await peer.send("POST", "/api/v2/devices/water/readings", { value });
    ({ page } = await openAsAdmin(cleanup, await launchBrowser(cleanup), peer));
    await page.goto(new URL("/devices/water", page.url()).href);
  });

  it("shows the last refusal", async () => {
    await shownText().toContain("Water is “x”, but must be a number");
  });

  it("corrects today's total", async () => {
    await click("Correct a day");
    await page.getByLabel("Consumption (m³)").fill("0,5");
    await expectFits(page, "meter-correction");
    await click("Correct");
    await shownText().toMatch(/(0\.50*\sm³|500\sL)\s*today/);
  });

  it("creates a URL that takes a reading", async () => {
    await click("Create report URL");
    const answer = page.waitForResponse((response) => response.request().method() === "POST");
    await click("Create");
    const { pathname } = new URL((await (await answer).json()).url);
    await page.getByText("Copy it now").waitFor();
    await expectFits(page, "meter-report-url");
    await fetch(`${peer.url}${pathname}?water=3.125`);
    await shownText().toContain("3.125");
  });
});
