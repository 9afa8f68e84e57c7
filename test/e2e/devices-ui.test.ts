// Features: devices, rules, sensors, pins
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { nodeOf } from "../support/acts.ts";
import {
  expectFits,
  launchBrowser,
  onPhone,
  openAddDevice,
  openAsAdmin,
  openLoggedIn,
  stopButton,
  type TestPage,
} from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { setSensors } from "../support/sensors.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const ANN = { userName: "ann", password: "tomatoes-need-water-daily" };

describe.skipIf(skipWithout(capabilities.browser))("devices on a phone", () => {
  let browser: Browser;
  let house: PeerProcess;
  let garden: PeerProcess;
  let page: Page;
  let annsPage: Page;
  const complaints: string[][] = [];

  beforeAll(async () => {
    browser = await launchBrowser(cleanup, undefined, { startsAtHome: true });
    [house, garden] = await startMesh(cleanup, 2);
    page = watched(await openAsAdmin(cleanup, browser, house, { viewport: onPhone }));
  });

  afterEach(() => expect(complaints.flatMap((ofPage) => ofPage.splice(0))).toEqual([]));

  function watched(opened: TestPage): Page {
    complaints.push(opened.complaints);
    return opened.page;
  }

  async function expectUsable(on: Page, step: string): Promise<void> {
    await expectAccessible(on, step);
    await expectFits(on, step);
  }

  const button = (name: string) => page.getByRole("button", { name, exact: true });
  const field = (label: string) => page.getByLabel(label, { exact: true });
  const region = (name: string, on = page) => on.getByRole("region", { name, exact: true });
  const tile = (name: string, on = page) =>
    region("Devices", on).getByRole("listitem").filter({ hasText: name });
  const unfold = (summary: string) => page.locator("summary", { hasText: summary }).click();
  const deviceOf = (name: string) => async () => (await house.request(`/api/v2/devices/${name}`)).body;

  it("adds a relay on another node in one dialog, with a wiring diagram", async () => {
    await openAddDevice(page, "Relay");
    await field("Display name").fill("Garden pump");
    await field("Room (optional)").fill("Garden");
    await unfold("More settings");
    await unfold("Wiring");
    expect(await field("Name").inputValue()).toBe("garden-pump");
    await field("Node").selectOption("pi-b");
    await field("Pin").selectOption("GPIO27 (pin 13)");
    await page
      .getByRole("img", { name: "IN to pin 13 (GPIO27), VCC to pin 4 (5 V), GND to pin 14 (Ground)" })
      .waitFor();
    await field("After a restart").selectOption("As it was before");
    await field("Longest time on (s)").fill("soon");
    await button("Add").click();
    await page.locator('[aria-invalid="true"]:focus').fill("3600");
    await expectUsable(page, "add-device");
    await button("Add").click();

    await page.getByRole("heading", { name: "Garden pump", level: 1 }).waitFor();
    await expect.poll(deviceOf("garden-pump")).toMatchObject({
      nodeName: "pi-b",
      settings: { kind: "switch", room: "Garden", gpio: 27, afterRestart: "last", maxOnSeconds: 3_600 },
    });
    await button("On for 10 min").click();
    await region("State")
      .getByText(/off in (9|10) min/)
      .waitFor();
    await button("Off").click();
    await region("State").locator("p", { hasText: /^Off$/ }).waitFor();
    await expectUsable(page, "device");
  });

  it("adds and calibrates a scanned sensor, without offering a name or pin that is in use", async () => {
    await page.goto(`${house.url}/nodes/${await nodeOf(garden)}`);
    await tile("Garden pump").waitFor();
    await openAddDevice(page, "Relay");
    await unfold("More settings");
    await field("Name").fill("garden-pump");
    await page.getByText("This name is already in use.").waitFor();
    await field("Pin").waitFor();
    const pins = await field("Pin").getByRole("option").allTextContents();
    expect(pins.filter((pin) => /^GPIO(0|17|27) /.test(pin))).toEqual(["GPIO17 (pin 11)"]);

    setSensors(garden, "bme280 temperature=20");
    await button("Change what it is").click();
    await button("Temperature or other chip").click();
    await unfold("More settings");
    await unfold("Wiring");
    await field("Display name").fill("<b>Air</b>");
    await field("Name").fill("air");
    await page.getByRole("button", { name: /^BME280 .*i2c-1:0x76/ }).click();
    await page
      .getByRole("img", { name: "SDA to pin 3 (GPIO2), SCL to pin 5 (GPIO3), VCC to pin 1 (3.3 V)" })
      .waitFor();
    await field("Reading interval (s)").fill("1");
    await button("Add").click();
    await region("State").getByText("20.0 °C").first().waitFor();
    await button("Calibrate").click();
    await page.getByRole("group", { name: "Temperature" }).getByLabel("Offset").fill("-0.5");
    await button("Save").click();
    await region("State").getByText("19.5 °C").first().waitFor();

    await button("Edit").click();
    await field("Room (optional)").fill("Garden");
    await button("Save").click();
    await expect.poll(deviceOf("air")).toMatchObject({
      settings: { room: "Garden", address: 0x76, calibration: { temperature: { offset: -0.5 } } },
    });
  });

  it("adds a family member, who can operate the chosen device and sees nothing else", async () => {
    await page.goto(`${house.url}/devices`);
    await page.getByRole("link", { name: "Add family member" }).click();
    await page.getByLabel("Name", { exact: true }).fill(ANN.userName);
    await page.getByLabel("Device access").selectOption("chosen");
    await page.getByRole("checkbox", { name: "Garden pump" }).check();
    const mayStop = page.getByRole("checkbox", { name: "Allow the emergency stop" });
    expect(await mayStop.isChecked()).toBe(false);
    await mayStop.check();
    await page.getByLabel("Your password", { exact: true }).fill(house.access.password);
    await expectAccessible(page, "add-family-member");
    await button("Invite").click();
    const [, token] = (await field("Invitation link").inputValue()).split("#");
    await house.send("POST", "/api/v2/invitations/accept", { token, newPassword: ANN.password });
    await button("Done").click();
    await page.goto(house.url);
    annsPage = watched(await openLoggedIn(cleanup, browser, house.url, ANN, onPhone));

    await annsPage.getByRole("switch", { name: "Garden pump", checked: false }).click();
    await page.getByRole("switch", { name: "Garden pump", checked: true }).click();
    await annsPage.getByRole("switch", { name: "Garden pump", checked: false }).waitFor();

    expect(await region("Devices", annsPage).getByRole("listitem").count()).toBe(1);
    expect(await annsPage.getByRole("heading", { level: 2 }).allInnerTexts()).toEqual(["Devices"]);
    expect(await annsPage.getByRole("main").getByRole("alert").count()).toBe(0);
    await expectUsable(annsPage, "family-overview");
    await annsPage.getByRole("link", { name: "Details of Garden pump" }).click();
    await region("State", annsPage).getByText("Why? Set by admin").waitFor();
    expect(await annsPage.getByRole("button", { name: /^(Edit|Delete)$/ }).count()).toBe(0);
  });

  it("changes a role's devices in the role editor", async () => {
    await page.goto(`${house.url}/security/roles`);
    await button("Change devices-ann").click();
    await page.getByRole("checkbox", { name: "Garden pump", checked: true }).waitFor();
    await page.getByRole("checkbox", { name: "<b>Air</b>" }).check();
    await field("Your password").fill(house.access.password);
    await button("Save").click();
    await page.getByRole("dialog").waitFor({ state: "detached" });
    await annsPage.goto(house.url);
    await tile("<b>Air</b>", annsPage).getByText("19.5 °C").waitFor();
  });

  it("sets a dimmer with its slider, and deletes it", async () => {
    const lamp = { name: "lamp", displayName: "Lamp", node: await nodeOf(house), kind: "dimmer", gpio: 12 };
    expect(await house.send("POST", "/api/v2/devices", lamp)).toMatchObject({ status: 201 });
    await page.goto(house.url);
    await page.getByRole("slider", { name: "Level of Lamp" }).fill("40");
    await expect.poll(deviceOf("lamp")).toMatchObject({ state: { values: { level: 40 } } });
    await page.getByRole("link", { name: "Details of Lamp" }).click();
    await button("Delete").click();
    await button("Delete device").click();
    await page.getByRole("heading", { name: "Devices", level: 1 }).waitFor();
    expect(await deviceOf("lamp")()).toMatchObject({ code: "NOT_FOUND" });
  });

  it("interlocks two relays, and lets a tap cancel a command that waits for the dead time", async () => {
    const node = await nodeOf(house);
    const down = {
      name: "down",
      displayName: "Shutter down",
      node,
      kind: "switch",
      gpio: 5,
      activeLow: true,
      interlock: "shutter",
    };
    expect(await house.send("POST", "/api/v2/devices", down)).toMatchObject({ status: 201 });
    await page.goto(`${house.url}/nodes/${node}`);
    await tile("Shutter down").waitFor();
    await openAddDevice(page, "Relay");
    await field("Display name").fill("Shutter up");
    await unfold("More settings");
    await page.getByText("This node has: shutter.").waitFor();
    await field("Interlock (optional)").fill("shutter");
    await page.getByText("Never on together with Shutter down.").waitFor();
    await field("Dead time (ms)").fill("9,5m");
    await expectUsable(page, "add-interlocked");
    await button("Add").click();
    await region("State").getByRole("link", { name: "Shutter down" }).waitFor();
    await expect.poll(deviceOf("shutter-up")).toMatchObject({ settings: { deadTimeMs: 570_000 } });

    // The other relay was switched off when it was added, so the dead time is still running.
    await button("On").click();
    await region("State").getByText("Starting…").waitFor();
    await expectUsable(page, "dead-time");
    await page.goto(house.url);
    await page.getByRole("switch", { name: "Shutter up", checked: true }).click();
    await page.getByRole("switch", { name: "Shutter up", checked: false }).waitFor();
    for (const name of ["down", "shutter-up"])
      await house.send("DELETE", `/api/v2/devices/${name}`, undefined);
  });

  it("accepts a decimal comma in a thermostat's target, and shows when an override ends", async () => {
    const heater = {
      name: "heater",
      displayName: "Heater",
      node: await nodeOf(house),
      kind: "switch",
      gpio: 22,
    };
    expect(await house.send("POST", "/api/v2/devices", heater)).toMatchObject({ status: 201 });
    const thermostat = { sensor: "air", output: "heater", target: 5 };
    await house.send("POST", "/api/v2/rules", { name: "frost-guard", thermostat });
    await page.goto(`${house.url}/rules`);
    await button("Edit frost-guard").click();
    await field("Shortest time off").fill("0");
    await field("Target (°C)").fill("21,500");
    await button("Save").click();
    await page.getByText("Write 21500 or 21.5.").waitFor();
    await field("Target (°C)").fill("21,5");
    await button("Save").click();
    await page.getByRole("listitem").getByText("21.5 °C").first().waitFor();

    await page.goto(house.url);
    await page.getByRole("link", { name: "Frost guard" }).click();
    await page.getByRole("switch", { name: "Heater", checked: true }).click();
    await region("Parts")
      .getByText(/Set by admin until .*\d\d:\d\d$/)
      .waitFor();
    await expectUsable(page, "overridden-tile");
    await page.getByRole("link", { name: "Details of Heater" }).click();
    await region("State")
      .getByText(/Set by admin until .*; Frost guard thermostat wants it on/)
      .waitFor();
    await expectUsable(page, "overridden");
  });

  it("lists the outputs that will go on again before it clears a stop", async () => {
    // The override would outlast the stop, and keep the heater off.
    for (const step of ["disable", "enable"])
      await house.send("POST", `/api/v2/rules/frost-guard/${step}`, {});
    await page.goto(`${house.url}/devices/frost-guard-thermostat`);
    await page.getByRole("switch", { name: "Heater", checked: true }).waitFor();
    await stopButton(page).click();
    await page.getByRole("dialog").getByRole("button", { name: "Stop all outputs" }).click();
    await button("Clear for all nodes").click();
    await page.getByRole("dialog").getByText("Heater on pi-a: Frost guard thermostat wants it on").waitFor();
    expect(await page.getByRole("dialog").getByRole("status").getByRole("listitem").count()).toBe(1);
    await page.getByRole("dialog").getByText("The stop by").waitFor();
    await expectUsable(page, "clear-stop");
    await button("Clear stop").click();
    await page.getByRole("switch", { name: "Heater", checked: true }).waitFor();
  });

  it("lists a sensor's rules before a calibration, and the suspended ones afterwards", async () => {
    await page.goto(`${house.url}/devices/air`);
    await button("Calibrate").click();
    await page.getByText("These rules use it: frost-guard.").waitFor();
    await page.getByRole("group", { name: "Temperature" }).getByLabel("Unit").fill("°F");
    await button("Save").click();
    await page.getByRole("dialog").getByText("The rule frost-guard is suspended: air was").waitFor();
    await expectUsable(page, "suspended-rules");
    await button("Done").click();
    await house.send("DELETE", "/api/v2/rules/frost-guard", undefined);
    await house.send("DELETE", "/api/v2/devices/heater", undefined);
    await house.send("PATCH", "/api/v2/devices/air", { unset: ["calibration"] });
  });

  it("does not overwrite a count that was set while the edit form was open", async () => {
    const water = { name: "water", node: await nodeOf(house), kind: "counter", gpio: 23, unit: "L" };
    expect(await house.send("POST", "/api/v2/devices", water)).toMatchObject({ status: 201 });
    await page.goto(`${house.url}/devices/water`);
    await button("Set count").click();
    await field("Count (L)").fill("1234,5");
    await button("Set").click();
    await expect.poll(deviceOf("water")).toMatchObject({ state: { values: { count: 1_234.5 } } });
    await button("Edit").click();
    await field("Room (optional)").waitFor();
    await house.send("PATCH", "/api/v2/devices/water", { startCount: 7 });
    await region("Settings").getByText("7", { exact: true }).waitFor();
    await field("Room (optional)").fill("Cellar");
    await button("Save").click();
    await page.getByText("Somebody else has changed this").waitFor();
    expect(complaints.flatMap((ofPage) => ofPage.splice(0))).toEqual([expect.stringContaining("412")]);
    await button("Save").click();
    await expect.poll(deviceOf("water")).toMatchObject({ room: "Cellar", state: { values: { count: 7 } } });
  });

  it("shows no value for a failed sensor, or for a relay that is stopped or whose node is down", async () => {
    await page.goto(house.url);
    setSensors(garden, "bme280 unplugged");
    await page.getByText("<b>Air</b> on pi-b has failed").waitFor();
    expect(await tile("<b>Air</b>").textContent()).not.toContain("°C");
    await expectUsable(page, "overview-with-failure");

    // A family member who was allowed to set the stop still may not clear it.
    await stopButton(annsPage).click();
    await annsPage.getByRole("dialog").getByRole("button", { name: "Stop all outputs" }).click();
    await annsPage.getByText("Outputs are in their safe state").waitFor();
    expect(await annsPage.getByRole("button", { name: /^Clear/ }).count()).toBe(0);
    await tile("Garden pump").getByText("Stopped", { exact: true }).waitFor();

    await garden.kill("SIGKILL");
    await tile("Garden pump").getByText("Unknown", { exact: true }).waitFor();
    expect(await page.getByRole("switch").count()).toBe(0);
    await region("Needs attention", annsPage).getByText("is not responding").first().waitFor();
  });
});
