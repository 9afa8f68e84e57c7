// Features: devices, rules, history
import type { Locator, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { expectFits, launchBrowser, onPhone, openAddDevice, openAsAdmin } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { simulate } from "../support/pins.ts";
import { setSensors } from "../support/sensors.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.browser))("projects that are built in the page alone", () => {
  let peer: PeerProcess;
  let page: Page;
  let complaints: string[];

  beforeAll(async () => {
    [peer] = await startMesh(cleanup, 1);
    setSensors(peer, "bme280 temperature=19");
    simulate(peer, ["GPIO25 low"]);
    await peer.send("PUT", "/api/v2/mesh/time-zone", { timeZone: "Europe/Berlin" });
    const browser = await launchBrowser(cleanup, undefined, { startsAtHome: true });
    ({ page, complaints } = await openAsAdmin(cleanup, browser, peer, {
      path: "/devices",
      viewport: onPhone,
    }));
  });

  afterEach(() => expect(complaints.splice(0)).toEqual([]));

  const button = (name: string) => page.getByRole("button", { name, exact: true });
  const field = (label: string, within: Locator = page.getByRole("dialog")) =>
    within.getByLabel(label, { exact: true });
  const saved = async (path: string) => (await peer.request(`/api/v2/${path}`)).body;

  async function addDevice(what: string, name: string, fillIn?: () => Promise<void>): Promise<void> {
    await openAddDevice(page, what);
    await field("Display name").fill(name);
    await fillIn?.();
    await button("Add").click();
    await page.getByRole("heading", { name, level: 1 }).waitFor();
    await page.getByRole("link", { name: "All devices" }).click();
  }

  async function addRule(template: string, fillIn: () => Promise<void>): Promise<void> {
    await button("Add rule").click();
    await field("Template").selectOption(template);
    await fillIn();
    await button("Save").click();
    await page.getByRole("dialog").waitFor({ state: "detached" });
  }

  const onPin = (gpio: string) => async () => {
    await field("Pin").selectOption(gpio);
  };

  it("builds a greenhouse with a thermostat, a fan by day and watering at sunrise", async () => {
    await addDevice("Temperature or other chip", "Air", async () => {
      await page.getByRole("button", { name: /^BME280 .*0x76/ }).click();
      await page.getByText("Name or hide channels").click();
      await field("Name of “Temperature”").fill("Warmth");
      await page.getByRole("checkbox", { name: "Hide Pressure" }).check();
      await expectFits(page, "add-sensor");
    });
    await addDevice("Sensor fed through the API", "Soil", async () => {
      await field("Unit").fill("%");
      await button("Add channel").click();
      await expectFits(page, "add-api-sensor");
    });
    await addDevice("Heater", "Heater", onPin("17"));
    await addDevice("Fan", "Fan", onPin("27"));
    await addDevice("Valve", "Valve", onPin("22"));
    await addDevice("Thermostat", "Climate", async () => {
      await page.getByRole("combobox", { name: "Sensor", exact: true }).selectOption("air");
      await page.getByRole("combobox", { name: "Heater", exact: true }).selectOption("heater");
      for (const [index, [at, target]] of (
        [
          ["7:00", "18"],
          ["20:00", "12"],
        ] as const
      ).entries()) {
        await button("Add time").click();
        const point = page.getByRole("group", { name: `Time ${index + 1}` });
        await field("From", point).fill(at);
        await field("Target (°C)", point).fill(target);
      }
    });
    await page.goto(`${peer.url}/rules`);
    await addRule("Fan by day", async () => {
      await field("Sensor").selectOption("air");
      expect(await field("Channel").getByRole("option").allTextContents()).toEqual(["Warmth", "humidity"]);
      await field("Fan").selectOption("fan");
      await button("Use Berlin").click();
    });
    await addRule("Watering at sunrise", async () => {
      await field("Soil sensor").selectOption("soil");
      await field("Valve").selectOption("valve");
    });

    expect(await saved("devices/soil")).toMatchObject({ source: "api", channels: [{ unit: "%" }] });
    expect(await saved("devices/climate")).toMatchObject({
      settings: {
        sensor: "air",
        output: "heater",
        schedule: [
          { at: "07:00", target: 18 },
          { at: "20:00", target: 12 },
        ],
      },
    });
    expect(await saved("rules/fan-by-day")).toMatchObject({
      while: {
        all: [
          { device: "air", above: 28 },
          { after: "sunrise", before: "sunset" },
        ],
      },
      keep: [{ device: "fan", value: "on" }],
    });
    expect(await saved("rules/watering-at-sunrise")).toMatchObject({
      when: { at: "sunrise" },
      if: { device: "soil", below: 40 },
      actions: [{ device: "valve", value: "on", forSeconds: 600 }],
    });
  });

  it("builds a garage door with an alarm", async () => {
    await page.goto(`${peer.url}/devices`);
    await addDevice("Garage door", "Garage", async () => {
      await field("Relay pin").selectOption("24");
      await field("Contact pin").selectOption("25");
      await field("Travel time (s)").fill("15");
      await page.locator("summary", { hasText: "Wiring" }).click();
      await page.getByRole("img", { name: "Relay to pin 18 (GPIO24), Contact to pin 22 (GPIO25)" }).waitFor();
      await expectAccessible(page, "add-garage");
    });
    await page.goto(`${peer.url}/rules`);
    await addRule("Door left open after dark", async () => {
      await field("Door").selectOption("garage");
      await expectFits(page, "garage-alarm");
    });

    expect(await saved("devices/garage")).toMatchObject({
      settings: { class: "garage", gpio: 24, contactGpio: 25, travelSeconds: 15, confirm: true },
    });
    expect(await saved("rules/door-left-open-after-dark")).toMatchObject({
      while: {
        all: [
          { device: "garage", is: "open" },
          { after: "sunset", before: "sunrise" },
        ],
        forSeconds: 600,
      },
      alert: { title: "The door is open" },
    });
  });

  it("lists a cover's movement while its page is open", async () => {
    await page.goto(`${peer.url}/devices/garage`);
    const changes = page.getByRole("region", { name: "Changes" });
    await changes.waitFor();
    simulate(peer, ["GPIO25 high"]);
    await changes.getByText("Opening").waitFor();
  });

  it("offers a shutter none of the garage door's pins", async () => {
    await page.goto(`${peer.url}/devices`);
    await openAddDevice(page, "Shutter");
    await field("Open pin").waitFor();
    expect((await field("Close pin").getByRole("option").allTextContents()).join()).not.toMatch(/GPIO2[45]/);
    expect(await field("Close pin").inputValue()).not.toBe(await field("Open pin").inputValue());
    await expectFits(page, "add-shutter");
  });

  it("gives the thermostat a cooler and proportional control", async () => {
    await page.goto(`${peer.url}/devices/climate`);
    await button("Edit").click();
    await field("Cooler").selectOption("fan");
    await field("Dead band").fill("1");
    await field("Control").selectOption("Proportional (PID)");
    await field("Band (°C)").fill("4");
    await field("Integral time (s)").fill("10m");
    await field("From").last().fill("Sunset - 30 min");
    await field("Target (°C)").last().fill("Off");
    await field("Control").scrollIntoViewIfNeeded();
    await expectFits(page, "two-sided-thermostat");
    await button("Save").click();
    await expect
      .poll(() => saved("devices/climate"))
      .toMatchObject({
        settings: {
          heat: "heater",
          cool: "fan",
          deadBand: 1,
          pid: { band: 4, integralSeconds: 600 },
          schedule: [{ target: 18 }, { at: "sunset-30m", target: "off" }],
        },
      });
  });

  it("builds a rule with an interval and a long press", async () => {
    const { node } = (await saved("devices/valve")) as { node: string };
    await peer.send("POST", "/api/v2/devices", { name: "wall", node, kind: "button", gpio: 26 });
    await page.goto(`${peer.url}/rules`);
    await button("Add rule").click();
    await field("Display name").fill("Mist");
    await field("Device to watch").selectOption("wall");
    await field("Change").selectOption("is held down");
    await field("Device to set").selectOption("valve");
    await button("Add a trigger").click();
    await field("Trigger").last().selectOption("time");
    await field("Repeat every").fill("2d");
    await field("Only in some months").check();
    await field("May").check();
    await expectFits(page, "two-triggers");
    await button("Save").click();
    await expect
      .poll(() => saved("rules/mist"))
      .toMatchObject({ when: { press: "long" }, orWhen: [{ everySeconds: 172_800, months: ["may"] }] });
  });
});
