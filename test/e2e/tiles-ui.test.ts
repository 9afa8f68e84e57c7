// Features: ui, devices, history, rules
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { nodeOf } from "../support/acts.ts";
import { expectFits, launchBrowser, onPhone, openAsAdmin, openLoggedIn } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { simulate } from "../support/pins.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const ANN = { userName: "ann", password: "plum tractor window eleven" };

describe.skipIf(skipWithout(capabilities.browser))("tiles", () => {
  let browser: Browser;
  let house: PeerProcess;
  let porch: PeerProcess;
  let page: Page;
  let family: Page;

  const tile = (name: string, on = page) =>
    on.locator(".device-tile").filter({ has: on.locator(".device-name", { hasText: name }) });
  const button = (name: string) => page.getByRole("button", { name, exact: true });

  async function post(path: string, body: object): Promise<void> {
    const answer = await house.send("POST", `/api/v2/${path}`, body);
    expect(answer.status, JSON.stringify(answer.body)).toBeLessThan(300);
  }

  beforeAll(async () => {
    [house, porch] = await startMesh(cleanup, 2);
    simulate(porch, ["GPIO5 high"]);
    const node = await nodeOf(house);
    await post("devices", { name: "doorbell", node: await nodeOf(porch), kind: "button", gpio: 5 });
    await post("devices", { name: "chime", node, kind: "switch", gpio: 17 });
    await post("devices", { name: "air", node, kind: "sensor", chip: "bme280" });
    await post("devices", { name: "battery", node, kind: "sensor", source: "api", unit: "%" });
    await post("rules", {
      name: "ring",
      while: { device: "doorbell", is: "pressed" },
      keep: [{ device: "chime", value: "on" }],
    });
    browser = await launchBrowser(cleanup);
    ({ page } = await openAsAdmin(cleanup, browser, house, { path: "/family", viewport: onPhone }));
    await page.getByLabel("Name", { exact: true }).fill(ANN.userName);
    await page.getByLabel("Your password", { exact: true }).fill(house.access.password);
    await button("Invite").click();
    const [, token] = (await page.getByLabel("Invitation link", { exact: true }).inputValue()).split("#");
    await house.send("POST", "/api/v2/invitations/accept", { token, newPassword: ANN.password });
    ({ page: family } = await openLoggedIn(cleanup, browser, house.url, ANN, onPhone));
  });

  it("show the channel and the icon that are chosen in the device's form", async () => {
    await page.goto(`${house.url}/devices/air`);
    await button("Edit").click();
    await page.getByLabel("The tile shows").selectOption("Humidity");
    await page.getByText("Icon: automatic").click();
    await page.getByRole("radio", { name: "Plant icon" }).check();
    await expectFits(page, "tile-fields");
    await expectAccessible(page, "the choice of an icon");
    await button("Save").click();
    await expect
      .poll(() => tile("Air", family).locator(".device-text").innerText())
      .toMatch(/^Humidity\s+\d+ %$/);
    expect((await house.request("/api/v2/devices/air")).body).toMatchObject({
      settings: { icon: "plant", show: "humidity" },
    });
  });

  it("refuse a channel that the device does not have", async () => {
    const { body } = await house.send("PATCH", "/api/v2/devices/air", { show: "last-event" });
    expect(JSON.stringify(body)).toContain("must be one of temperature, humidity, pressure for this sensor");
  });

  it("show a family member no error for a sensor that has no value yet", async () => {
    await tile("Battery", family).getByText("No value yet").waitFor();
    await expectFits(family, "no-value-yet");
    expect(await family.getByRole("region", { name: "Needs attention" }).count()).toBe(0);
  });

  it("say when a doorbell on another node has rung", async () => {
    await tile("Doorbell", family).getByText("No recent press").waitFor();
    simulate(porch, ["GPIO5 low"]);
    await tile("Doorbell", family).getByText("Pressed").waitFor();
    simulate(porch, ["GPIO5 high"]);
    await tile("Doorbell", family).getByText("Rang just now").waitFor();
    await expectFits(family, "rang");
  });

  it("tell a family member in plain words that a node is off, and keep the time of the ring when it is back", async () => {
    const rangAt = () => tile("Doorbell", family).locator("time").getAttribute("datetime");
    const before = await rangAt();
    await porch.kill("SIGTERM");
    await tile("Doorbell", family).getByText("Unavailable").waitFor();
    await expectFits(family, "unavailable");
    expect(await family.getByRole("main").innerText()).not.toMatch(/pi-b|rule/i);
    porch = cleanup.peer(await porch.again(["--join", house.meshAddress]));
    await tile("Doorbell", family).getByText("Rang").waitFor();
    await family.reload();
    expect(await rangAt()).toBe(before);
  });
});
