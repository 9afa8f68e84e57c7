// Features: devices, rules
import { familyRules } from "@pi-controller/devices/contract";
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { nodeOf } from "../support/acts.ts";
import {
  expectFits,
  launchBrowser,
  logInOn,
  onPhone,
  openAsAdmin,
  openLoggedIn,
  openPage,
  type TestPage,
} from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { simulate } from "../support/pins.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const ANN = { userName: "ann", password: "tomatoes-need-water-daily" };
const fed = { kind: "sensor", source: "api", staleAfterSeconds: null };
const DEVICES = {
  Pump: { kind: "switch", class: "pump", gpio: 17 },
  Float: { kind: "contact", gpio: 24 },
  Valve: { kind: "switch", class: "valve", gpio: 22 },
  Fan: { kind: "dimmer", class: "fan", gpio: 12 },
  Flap: { kind: "servo", gpio: 13 },
  Awning: { kind: "cover", class: "awning", openGpio: 5, closeGpio: 6, activeLow: true, travelSeconds: 1 },
  Heater: { kind: "switch", class: "heater", gpio: 27 },
  Air: { ...fed, unit: "°C" },
  Wind: { ...fed, unit: "km/h" },
  Cellar: { ...fed, class: "leak" },
  Climate: { kind: "thermostat", sensor: "air", output: "heater", target: 21 },
};

describe.skipIf(skipWithout(capabilities.browser))("protections in the web UI", () => {
  let browser: Browser;
  let peer: PeerProcess;
  let admin: Page;
  let family: Page;
  let opened: [admin: TestPage, family: TestPage];

  async function send(method: string, path: string, body: object): Promise<void> {
    const answer = await peer.send(method, `/api/v2/${path}`, body);
    expect(answer.status, JSON.stringify(answer.body)).toBeLessThan(300);
  }
  const report = (name: string, value: number) =>
    send("POST", `devices/${name}/readings`, { values: { value } });
  const saved = async (path: string) => (await peer.request(`/api/v2/${path}`)).body;

  beforeAll(async () => {
    [peer] = await startMesh(cleanup, 1);
    const node = await nodeOf(peer);
    simulate(peer, ["GPIO24 high"]);
    for (const [displayName, settings] of Object.entries(DEVICES))
      await send("POST", "devices", { node, name: displayName.toLowerCase(), displayName, ...settings });
    await Promise.all([report("air", 19), report("wind", 50), report("cellar", 1)]);
    const { password } = peer.access;
    await send("PUT", "roles/devices-ann", { rules: familyRules(), password });
    await send("POST", "users", { name: "ann", roles: ["devices-ann"], newPassword: ANN.password, password });
    browser = await launchBrowser(cleanup, undefined, { startsAtHome: true });
    opened = [
      await openAsAdmin(cleanup, browser, peer),
      await openLoggedIn(cleanup, browser, peer.url, ANN, onPhone),
    ];
    [{ page: admin }, { page: family }] = opened;
  });

  afterEach(() => expect(opened.flatMap(({ complaints }) => complaints.splice(0))).toEqual([]));

  const visit = (path: string) => admin.goto(`${peer.url}/${path}`);
  const dialog = () => admin.getByRole("dialog");
  const field = (label: string) => dialog().getByLabel(label, { exact: true });
  const button = (name: string, within: Page | Locator = admin) =>
    within.getByRole("button", { name, exact: true });
  const tile = (name: string) =>
    family
      .getByRole("region", { name: "Devices" })
      .getByRole("listitem")
      .filter({ has: family.getByRole("link", { name }) });
  const attention = (text: string) =>
    family.getByRole("region", { name: "Needs attention" }).getByRole("listitem").filter({ hasText: text });

  async function submit(action: string): Promise<void> {
    await button(action, dialog()).click();
    await dialog().waitFor({ state: "detached" });
  }

  it("leads from a pump's page to a block against dry running", async () => {
    await visit("devices/pump");
    await button("Add protection").click();
    await field("Template").selectOption("Dry-run protection (float switch)");
    await field("Float switch").selectOption("Float");
    await dialog().getByText("holds", { exact: true }).waitFor();
    await expectFits(admin, "add-protection");
    await submit("Save");
    expect(await saved("rules/dry-run-protection")).toMatchObject({
      while: { device: "float", is: "off" },
      block: ["pump"],
    });
  });

  it("answers a family member's tap on a blocked pump with the reason", async () => {
    await tile("Pump").getByText("Blocked", { exact: true }).waitFor();
    await tile("Pump").getByRole("switch", { checked: false }).click();
    await tile("Pump")
      .getByRole("alert")
      .getByText(/float is open/i)
      .waitFor();
    await expectFits(family, "refused-tap");
    expect(opened[1].complaints.splice(0)).toEqual([expect.stringContaining("status of 4")]);
  });

  it("lets the pump run while an admin has lifted its block", async () => {
    await button("Lift for some minutes").click();
    await field("Minutes").fill("61");
    await dialog().getByText("Enter a number from 0.1 to 60.").waitFor();
    await field("Minutes").fill("10");
    await expectFits(admin, "lift-dialog");
    await submit("Lift");
    await attention("Pump is unprotected for now").waitFor();
    await tile("Pump").getByRole("alert").waitFor({ state: "detached" });
    await tile("Pump").getByRole("switch").click();
    await tile("Pump").getByRole("switch", { checked: true }).waitFor();
    await expectFits(admin, "lifted-page");
    await expectFits(family, "lifted-overview");
  });

  it("blocks the pump again when the lift is ended", async () => {
    await button("End the lift").click();
    await tile("Pump").getByText("Blocked", { exact: true }).waitFor();
    await attention("is unprotected").waitFor({ state: "detached" });
  });

  it.each(["Disable", "Delete"])("says what loses its protection after a click on %s", async (action) => {
    await button(`${action} Dry-run protection`).click();
    await dialog().getByText("Pump will lose this protection").waitFor();
    await expectFits(admin, `${action.toLowerCase()}-protection`);
    await submit("Cancel");
    expect(await saved("rules/dry-run-protection")).toMatchObject({ enabled: true });
  });

  it("shows the reason on the tiles of a blocked cover, dimmer, servo and thermostat", async () => {
    await visit("devices/awning");
    await button("Add protection").click();
    await field("Template").selectOption("Wind protection");
    await field("Wind sensor").selectOption("Wind");
    await button("More settings").click();
    for (const name of ["Fan", "Flap", "Climate"]) {
      await button("Block another device").click();
      await field("Device to block").last().selectOption(name);
    }
    await expectFits(admin, "several-blocks");
    await submit("Save");
    for (const name of ["Awning", "Fan", "Flap", "Climate"])
      await tile(name)
        .getByText(/wind is above 30/i)
        .waitFor();
  });

  it("reports a new valve that has reached its time limit on the overview", async () => {
    await visit("devices/valve");
    await button("Edit").click();
    await field("Longest time on (s)").fill("1");
    expect(await field("After that time").inputValue()).toBe("trip");
    await expectFits(admin, "time-limit");
    await submit("Save");
    await tile("Valve").getByRole("switch").click();
    await attention("Valve needs a reset").waitFor();
    await tile("Valve").getByText("time limit").waitFor();
    await expectFits(family, "blocked-and-tripped");
    await expectAccessible(family, "blocked and tripped tiles");
  });

  it.each(["Valve", "Pump"])(
    "offers a family member no way to override the protection of %s",
    async (name) => {
      await tile(name).getByRole("link").click();
      const panel = family.getByRole("region", { name: "Protection" });
      await panel.waitFor();
      expect(await panel.getByRole("button").count()).toBe(0);
      await family.goBack();
    },
  );

  it("resets a trip on the device's page", async () => {
    await tile("Valve").getByText("Tripped").waitFor();
    await expectFits(admin, "tripped-page");
    await button("Reset").click();
    await attention("needs a reset").waitFor({ state: "detached" });
  });

  it("offers a lift for a trip whose condition ended with it", async () => {
    await button("Add protection").click();
    await field("Template").selectOption("Stuck float protection");
    await field("Longest run").fill("0.005");
    await submit("Save");
    await send("PATCH", "devices/valve", { maxOnSeconds: 3_600 });
    await button("Open").click();
    await button("Reset").waitFor();
    await expect
      .poll(() => admin.getByRole("region", { name: "Protection" }).getByRole("listitem").count())
      .toBe(1);
    await button("Lift for some minutes").click();
    await submit("Lift");
    await button("Reset").click();
    await tile("Valve").getByText("block lifted").waitFor();
  });

  it("changes a stored rule that keeps a valve off into a block with one click", async () => {
    await send("POST", "rules", {
      name: "flood",
      while: { device: "cellar", is: "wet" },
      keep: [{ device: "valve", value: "off" }],
    });
    await visit("rules");
    await button("Change to a block flood").waitFor();
    await expectFits(admin, "could-block");
    await button("Change to a block flood").click();
    await tile("Valve").getByText("Blocked", { exact: true }).waitFor();
  });

  it("offers a block to a user who only switches a pump off", async () => {
    await button("Add rule").click();
    await field("Display name").fill("Leak");
    await field("Device to watch").selectOption("Cellar");
    await field("Device to set").selectOption("Pump");
    await field("Command").selectOption("Switch off");
    await button("Change to a block").click();
    await submit("Save");
    expect(await saved("rules/leak")).toMatchObject({ while: { device: "cellar" }, block: ["pump"] });
  });

  it("warns in the editor about a rule that can never act", async () => {
    await button("Edit Leak").click();
    await button("Add a condition").click();
    await field("Device to check").last().selectOption("Cellar");
    await field("State").last().selectOption("dry");
    await dialog().getByText("can never hold").scrollIntoViewIfNeeded();
    await expectFits(admin, "never-acts");
  });

  it.each(["rules", "devices/awning"])("has an accessible editor for protections on %s", async (path) => {
    await visit(path);
    await button("Add protection").click();
    await field("Template").selectOption("Wind protection");
    await field("Awning").selectOption("Awning");
    await expectAccessible(admin, "a new protection");
  });

  it("marks the rule that an alert links to, also after a login", async () => {
    const { page } = await openPage(cleanup, browser, `${peer.url}/rules?rule=wind-protection`);
    await logInOn(page, peer.access);
    await button("Edit Wind protection", page.locator("li[aria-current=true]")).waitFor();
  });
});
