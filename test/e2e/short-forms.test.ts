// Features: rules, alerts, jobs, devices
import { updateUser } from "@pi-controller/access/contract";
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { nodeOf } from "../support/acts.ts";
import {
  expectFits,
  launchBrowser,
  openAddDevice,
  openAsAdmin,
  openLoggedIn,
  openPage,
} from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { setSensors } from "../support/sensors.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const PHONE = { width: 390, height: 844 };
const LI = { userName: "李明", password: "plum tractor window eleven" };
const DEVICES = {
  air: { kind: "sensor", chip: "bme280" },
  meter: { kind: "counter", gpio: 23 },
  door: { kind: "contact", gpio: 24 },
  pump: { kind: "switch", gpio: 17 },
  heater: { kind: "switch", gpio: 27 },
  shutter: { kind: "cover", openGpio: 5, closeGpio: 6, activeLow: true, travelSeconds: 20 },
  climate: { kind: "thermostat", sensor: "air", output: "heater", target: 21 },
};
/** The device for each blank, by its label. */
const TEMPLATES = {
  "Dry-run protection (float switch)": { "Float switch": "door", Pump: "pump" },
  "Dry-run protection (level sensor)": { "Level sensor": "air", Pump: "pump" },
  "Stuck float protection": { "Pump or valve": "pump" },
  "Overheating protection": { Sensor: "air", Heater: "heater" },
  "Wind protection": { "Wind sensor": "meter", Awning: "shutter" },
  "Open window (pause the heating)": { Window: "door", Heating: "climate" },
  "Fan by day": { Sensor: "air", Fan: "pump" },
  "Watering at sunrise": { "Soil sensor": "air", Valve: "pump" },
  "Staircase light": { "Button or sensor": "door", Light: "pump" },
  "Shutter at sunset": { Shutter: "shutter" },
  "Holiday heating": { "Holiday switch": "door", Thermostat: "climate" },
  "Holiday lamps": { "Holiday switch": "door", Lamp: "pump" },
  "Freezer alarm": { Sensor: "air" },
  "Door left open after dark": { Door: "door" },
  "Water running": { "Water meter": "meter" },
};
type Title = keyof typeof TEMPLATES;
const TITLES = Object.keys(TEMPLATES) as Title[];

describe.skipIf(skipWithout(capabilities.browser))("forms on a phone", () => {
  let peer: PeerProcess;
  let other: PeerProcess;
  let browser: Browser;
  let page: Page;
  let complaints: string[];
  let invitation: string;

  beforeAll(async () => {
    [peer, other] = await startMesh(cleanup, 2);
    setSensors(peer, "bme280 temperature=19");
    const node = await nodeOf(peer);
    for (const [name, settings] of Object.entries(DEVICES)) {
      const device = { node, name, displayName: `Greenhouse ${name}`, ...settings };
      const { body, status } = await peer.send("POST", "/api/v2/devices", device);
      expect(status, JSON.stringify(body)).toBe(201);
    }
    browser = await launchBrowser(cleanup, undefined, { startsAtHome: true });
    ({ page, complaints } = await openAsAdmin(cleanup, browser, peer, { path: "/rules", viewport: PHONE }));
    // Controls are taller on a touch screen.
    const devTools = await page.context().newCDPSession(page);
    await devTools.send("Emulation.setTouchEmulationEnabled", { enabled: true });
  });

  afterEach(() => expect(complaints.splice(0)).toEqual([]));

  const button = (name: string, on = page) => on.getByRole("button", { name, exact: true });
  const link = (name: string) => page.getByRole("link", { name, exact: true });
  const field = (label: string, on = page) => on.getByLabel(label, { exact: true });
  const saved = async (path: string) => (await peer.request(`/api/v2/${path}`)).body;

  async function fillIn(title: Title): Promise<void> {
    if (await page.getByRole("dialog").isVisible()) await button("Cancel").click();
    await button("Add rule").click();
    await field("Template").selectOption(title);
    for (const [label, device] of Object.entries(TEMPLATES[title])) await field(label).selectOption(device);
    await page.locator(".rule-preview").waitFor();
  }

  async function save(): Promise<void> {
    await button("Save").click();
    await page.getByRole("dialog").waitFor({ state: "detached" });
  }

  async function expectOneScreen(): Promise<void> {
    const hiddenPx = await page.evaluate(
      "(({ scrollHeight, clientHeight }) => scrollHeight - clientHeight)(document.querySelector('dialog'))",
    );
    expect(await page.evaluate("matchMedia('(pointer: coarse)').matches")).toBe(true);
    expect(hiddenPx).toBe(0);
  }

  /** Starts at Home. A text field counts as one tap. @returns the clicks that the page saw */
  async function countTaps(...steps: readonly (Locator | [field: Locator, text: string])[]): Promise<number> {
    await page.goto(peer.url);
    await page.evaluate("window.taps = 0; addEventListener('click', () => taps++, true)");
    for (const step of steps) {
      const [target, text] = Array.isArray(step) ? step : [step];
      await target.click();
      if (text !== undefined) await page.keyboard.insertText(text);
    }
    return page.evaluate("taps");
  }

  it("offers no template that these tests leave out", async () => {
    await button("Add rule").click();
    expect(await field("Template").getByRole("option").allTextContents()).toEqual(["None", ...TITLES]);
  });

  it.each<Title>([
    "Fan by day",
    "Watering at sunrise",
    "Shutter at sunset",
    "Holiday lamps",
    "Door left open after dark",
  ])("fits %s on one screen while it asks for the time zone and location", async (title) => {
    await fillIn(title);
    await field("Time zone").selectOption("Europe/Berlin");
    await field("Latitude, longitude").fill("52.52, 13.41");
    await expectFits(page, title);
    await expectOneScreen();
  });

  it("asks for the time zone when a thermostat gets a schedule", async () => {
    await page.goto(`${peer.url}/devices/climate`);
    await button("Edit").click();
    await button("Add time").click();
    await field("Time zone").waitFor();
  });

  it("saves a missing time zone and location with the rule", async () => {
    await page.goto(`${peer.url}/rules`);
    await fillIn("Fan by day");
    await field("Time zone").selectOption("Europe/Berlin");
    await field("Latitude, longitude").fill("52.52, 13.41");
    await expectAccessible(page, "a template");
    await save();
    expect(await saved("mesh/location")).toMatchObject({
      timeZone: "Europe/Berlin",
      location: { latitude: 52.52 },
    });
  });

  it.each(TITLES)("saves %s from one screen of blanks", async (title) => {
    await fillIn(title);
    await page.locator("dialog .rule-explanation").waitFor({ state: "attached" });
    await expectOneScreen();
    await save();
  });

  it("keeps what was entered when it shows the rest of a template", async () => {
    await fillIn("Freezer alarm");
    await button("More settings").click();
    expect(await field("Device to check").inputValue()).toBe("air");
  });

  it("adds a missing alert channel without leaving the rule", async () => {
    await fillIn("Freezer alarm");
    await button("Add channel").click();
    await field("Topic URL").fill(`${peer.url}/first`);
    await button("Add").click();
    await page.getByText("No channel sends these alerts").waitFor({ state: "detached" });
    await save();
  });

  it.each(["Relay", "Pump", "Doorbell", "Door contact", "Servo"])(
    "fits a new %s on one screen",
    async (preset) => {
      await page.goto(`${peer.url}/devices`);
      await openAddDevice(page, preset);
      await field("Pin").waitFor();
      await expectOneScreen();
    },
  );

  it("fits a relay on one screen together with the warning about its pin", async () => {
    await page.goto(`${peer.url}/devices`);
    await openAddDevice(page, "Relay");
    await field("On means").selectOption("Pin low (active-low)");
    await page.getByText("is pulled down at power-on").waitFor();
    await expectOneScreen();
  });

  it("adds a relay after one question", async () => {
    await page.goto(`${peer.url}/devices`);
    await button("Add device").click();
    await expectAccessible(page, "the choice of a device");
    await button("Relay").click();
    await field("Display name").fill("Porch");
    await field("Pin").selectOption("26");
    await button("Add").click();
    await page.getByRole("heading", { name: "Porch", level: 1 }).waitFor();
    expect(await saved("devices/porch")).toMatchObject({ settings: { kind: "switch", gpio: 26 } });
  });

  it("adds a display with a script, and says that the guard cannot reach it", async () => {
    await page.goto(`${peer.url}/devices`);
    await openAddDevice(page, "Screen or display, by a command");
    const guard = page.getByText("The output guard cannot reach a command");
    await guard.waitFor();
    await field("Display name").fill("Rack");
    await field("The command").selectOption("Keeps running");
    await field("Command").fill('test "$KEY" = open && cat');
    await page.getByText("More settings").click();
    await field("Text to show").fill("Air {air.temperature}");
    await field("Secrets").fill("KEY=open");
    await expectAccessible(page, "the fields of a script");
    await button("Add").click();
    await page.getByRole("heading", { name: "Rack", level: 1 }).waitFor();
    await guard.waitFor();
    const { status } = await peer.send("POST", "/api/v2/devices/rack/state", { value: "on" });
    expect([status, await saved("devices/rack")]).toMatchObject([
      200,
      { settings: { stream: true, text: "Air {air.temperature}" } },
    ]);
    // The device's own page could still be loading its history.
    await page.goto(`${peer.url}/devices`);
    await peer.send("DELETE", "/api/v2/devices/rack", undefined);
  });

  it("adds an alert channel in six taps", async () => {
    const taps = await countTaps(
      button("Menu"),
      page.getByText("Administration", { exact: true }),
      link("Alerts").first(),
      button("Add channel"),
      [field("Topic URL"), `${peer.url}/second`],
      button("Add"),
    );
    await page
      .getByRole("row", { name: /ntfy-2/ })
      .first()
      .waitFor();
    expect(taps).toBe(6);
  });

  it("runs a script on all Pis in six taps", async () => {
    const taps = await countTaps(
      button("Menu"),
      link("Programs"),
      link("New job"),
      [field("Script"), "echo one | tr o O"],
      field("All nodes"),
      button("Run job"),
    );
    await expect.poll(() => page.getByRole("log", { name: "Output" }).getByText("One").count()).toBe(2);
    expect(taps).toBe(6);
  });

  it("invites a family member in five taps", async () => {
    const taps = await countTaps(
      button("Menu"),
      link("Family"),
      [field("Name"), LI.userName],
      [field("Your password"), peer.access.password],
      button("Invite"),
    );
    invitation = await field("Invitation link").inputValue();
    await expectFits(page, "invitation");
    await expectAccessible(page, "invitation");
    await button("Done").click();
    await page.getByRole("row", { name: /李明.*invited.*All devices/ }).waitFor();
    await expectFits(page, "family");
    expect(taps).toBe(5);
  });

  it("lets the member choose a password on another node", async () => {
    const { hash, pathname } = new URL(invitation);
    const { page: phone } = await openPage(cleanup, browser, other.url + pathname + hash, PHONE);
    await field("New password", phone).fill(LI.password);
    await field("Repeat new password", phone).fill(LI.password);
    await expectFits(phone, "welcome");
    await expectAccessible(phone, "welcome");
    await button("Save and log in", phone).click();
    await phone.getByRole("switch", { name: "Greenhouse pump" }).waitFor();
    expect(phone.url()).toBe(`${other.url}/`);
    await page.getByRole("row", { name: /李明.*active/ }).waitFor();
  });

  it("keeps the link's token out of logs", async () => {
    const audit = JSON.stringify((await other.request("/api/v2/audit")).body);
    expect(audit).toContain("accept invitation");
    expect([audit, peer.log, other.log].join()).not.toContain(new URL(invitation).hash.slice(1));
  });

  it("logs the member in by their own name", async () => {
    const { page: phone } = await openLoggedIn(cleanup, browser, peer.url, LI);
    await button(LI.userName, phone).waitFor();
  });

  it("shows the member who switched a device by that person's name", async () => {
    const client = clientOf(peer);
    const id = (await client.session.status()).principal?.userId ?? "";
    await client.call(updateUser, { id, displayName: "Jürgen", password: peer.access.password });
    await peer.send("POST", "/api/v2/devices", {
      node: await nodeOf(peer),
      name: "lamp",
      kind: "switch",
      gpio: 22,
    });
    await peer.send("POST", "/api/v2/devices/lamp/state", { value: "on" });
    const { page: phone } = await openLoggedIn(cleanup, browser, `${peer.url}/devices/lamp`, LI, PHONE);
    await phone.getByText("by Jürgen").first().waitFor();
  });

  it("explains a link that has been used", async () => {
    const { page: phone } = await openPage(cleanup, browser, invitation, PHONE);
    await phone.getByText("This link has been used").waitFor();
  });
});
