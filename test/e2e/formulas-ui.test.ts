// Features: devices, rules
import { afterAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { expectFits, launchBrowser, onPhone, openAddDevice, openAsAdmin } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.browser))("the formula editor on a phone", () => {
  it("leads from a completed name and a marked mistake to a working sensor", async () => {
    const browser = await launchBrowser(cleanup, undefined, { startsAtHome: true });
    const [house] = await startMesh(cleanup, 1);
    const { complaints, page } = await openAsAdmin(cleanup, browser, house, { viewport: onPhone });
    const button = (name: string) => page.getByRole("button", { name, exact: true });
    const field = (label: string) => page.getByLabel(label, { exact: true });
    await openAddDevice(page, "Number for rules");
    await field("Display name").fill("Tank");
    await button("Add").click();
    await page.getByRole("heading", { name: "Tank", level: 1 }).waitFor();
    await page.goto(`${house.url}/devices`);

    await openAddDevice(page, "Sensor computed by a formula");
    await field("Display name").fill("Limit");
    await field("Formula").fill("6 + ta");
    await expectFits(page, "formula-completions");
    await button("tank (Tank)").click();
    await page.getByText("Now: 6").waitFor();
    await page.keyboard.type(" * roof");
    await expect.poll(() => page.locator("mark").textContent()).toBe("roof");
    await expectAccessible(page, "formula-mistake");
    await field("Formula").fill("6 + tank");
    await button("Add").click();

    await expect
      .poll(async () => (await house.request("/api/v2/devices/limit")).body)
      .toMatchObject({ state: { values: { value: 6 } } });
    expect(complaints).toEqual([]);
  });
});
