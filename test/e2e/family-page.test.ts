// Features: devices, history
import { familyRules } from "@pi-controller/devices/contract";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { nodeOf } from "../support/acts.ts";
import { launchBrowser, openAsAdmin, openLoggedIn } from "../support/browser.ts";
import { HOUSE_DEVICES } from "../support/house-devices.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { simulate } from "../support/pins.ts";
import { setSensors } from "../support/sensors.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const PHONE = { width: 390, height: 844 };
const ANN = { userName: "ann", password: "tomatoes-need-water-daily" };

describe.skipIf(skipWithout(capabilities.browser))("a family member's page with twenty devices", () => {
  let browser: Browser;
  let peer: PeerProcess;
  let page: Page;
  let complaints: string[];

  async function send(method: string, path: string, body: object): Promise<void> {
    const answer = await peer.send(method, `/api/v2/${path}`, body);
    expect(answer.status, JSON.stringify(answer.body)).toBeLessThan(300);
  }

  beforeAll(async () => {
    [peer] = await startMesh(cleanup, 1);
    const node = await nodeOf(peer);
    setSensors(peer, "bme280 temperature=19");
    simulate(peer, ["GPIO17 low"]);
    await send("PUT", "mesh/time-zone", { timeZone: "Asia/Tokyo" });
    for (const [room, devices] of Object.entries(HOUSE_DEVICES))
      for (const [name, displayName, settings] of devices)
        await send("POST", "devices", { node, name, displayName, room, ...settings });
    const { password } = peer.access;
    const rules = [...familyRules(), { verbs: ["list", "create"], resources: ["gpio-stops"] }];
    await send("PUT", "roles/devices-ann", { rules, password });
    await send("POST", "users", { name: "ann", roles: ["devices-ann"], newPassword: ANN.password, password });
    browser = await launchBrowser(cleanup);
    ({ page, complaints } = await openLoggedIn(cleanup, browser, peer.url, ANN, PHONE));
  });

  afterEach(() => expect(complaints.splice(0)).toEqual([]));

  const tile = (name: string) => page.getByRole("listitem").filter({ hasText: name });
  const button = (name: string, on = page) => on.getByRole("button", { name, exact: true });

  it("fits in two phone screens", async () => {
    for (const name of ["Treppenhausbeleuchtung", "Zisternenpumpe", "Steckdose Werkbank"]) {
      await page.getByRole("switch", { name }).click();
      await tile(name).getByText("On", { exact: true }).waitFor();
    }
    expect(await page.getByRole("main").getByText("simulated").count()).toBe(1);
    expect(await page.evaluate("document.documentElement.scrollHeight")).toBeLessThanOrEqual(
      2 * PHONE.height,
    );
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(PHONE.width);
    await expectAccessible(page, "twenty devices");
  });

  it("asks before it moves the garage door", async () => {
    await button("Open Garagentor").click();
    await page
      .getByRole("dialog", { name: "Open Garagentor?" })
      .getByRole("button", { name: "Cancel" })
      .click();
    expect((await peer.request("/api/v2/devices/garage")).body).not.toHaveProperty("state.changedBy.name");
  });

  it("shows when the door was opened after one tap", async () => {
    await tile("Haustür").getByText("Closed").waitFor();
    simulate(peer, ["GPIO17 high"]);
    await tile("Haustür").getByText("Open").waitFor();
    await tile("Haustür").click();
    await page
      .getByRole("region", { name: "State" })
      .getByText(/^Last opened .*\d\d:\d\d/)
      .waitFor();
    await page.goBack();
  });

  it("shows last night's temperature after two taps", async () => {
    await tile("Gewächshausklima").click();
    await button("Last night").click();
    await page.getByText(/^Showing .* 18:00 to .*\(Asia\/Tokyo\)/).waitFor();
  });

  it("follows a change of the member's devices in the family list", async () => {
    // An open page polls the emergency stops, and would be refused as soon as the member loses that right.
    await page.goto("about:blank");
    const admin = (await openAsAdmin(cleanup, browser, peer, { path: "/family" })).page;
    await button("Change ann", admin).click();
    await admin.getByRole("dialog").getByLabel("Device access").selectOption("chosen");
    await admin.getByRole("checkbox", { name: "Haustür" }).check();
    await admin.getByRole("dialog").getByRole("checkbox", { name: "Allow the emergency stop" }).uncheck();
    await admin.getByRole("dialog").getByLabel("Your password", { exact: true }).fill(peer.access.password);
    await button("Save", admin).click();
    await admin.getByRole("row", { name: /ann.*Haustür.*Not allowed/ }).waitFor();
    await page.goto(peer.url);
    await tile("Haustür").waitFor();
    expect(await page.getByRole("main").getByRole("listitem").count()).toBe(1);
  });

  it("shows a device that the member is given while the page is open", async () => {
    const rules = familyRules(["door", "pump"]);
    await send("PUT", "roles/devices-ann", { rules, password: peer.access.password });
    await page.getByRole("switch", { name: "Zisternenpumpe", checked: true }).click();
    await tile("Zisternenpumpe").getByText("Off", { exact: true }).waitFor();
  });

  it("can switch a device that is renamed while the page is open", async () => {
    await send("POST", "devices/pump/rename", { newName: "garden-pump" });
    await page.locator('a[href$="garden-pump"]').waitFor({ state: "attached" });
    await page.getByRole("switch", { name: "Zisternenpumpe", checked: false }).click({ timeout: 15_000 });
    await tile("Zisternenpumpe").getByText("On", { exact: true }).waitFor();
  });

  it("stays on the page of a device that is renamed", async () => {
    // A request that the rename overtakes has the old name, and is refused.
    const loads = ["history?range=day", "changes?range=day", "changes?limit=8"].map((query) =>
      page.waitForResponse((response) => response.url().includes(`/door/${query}`)),
    );
    await tile("Haustür").click();
    await Promise.all(loads);
    await send("POST", "devices/door/rename", { newName: "front-door" });
    await page.waitForURL("**/devices/front-door");
    await page.getByRole("heading", { name: "Haustür" }).waitFor();
  });
});
