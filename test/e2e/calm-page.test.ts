// A house with twelve projects, after one of its two nodes has restarted.
// Features: devices, rules, history
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { familyRules } from "@pi-controller/devices/contract";
import type { Locator, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { launchBrowser, onPhone, openAsAdmin, openLoggedIn, type TestPage } from "../support/browser.ts";
import { Daemon } from "../support/daemon.ts";
import { pictl } from "../support/exit-codes/command-lines.ts";
import { freePort } from "../support/free-ports.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { simulate } from "../support/pins.ts";
import { setSensors } from "../support/sensors.ts";
import { twelveProjects } from "../support/twelve-projects.ts";
import { PATIENCE_MS } from "../support/wait.ts";

const ANN = { userName: "ann", password: "tomatoes-need-water-daily" };
const SCREENS = {
  phone: { width: 390, height: 844 },
  tablet: { width: 820, height: 1_180 },
  desktop: { width: 1_440, height: 900 },
};
const PATIENT = { timeout: PATIENCE_MS, interval: 250 };

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let house: PeerProcess;
let shed: PeerProcess;

async function send(method: string, path: string, body: object): Promise<void> {
  const answer = await house.send(method, `/api/v2/${path}`, body);
  expect(answer.status, JSON.stringify(answer.body)).toBeLessThan(300);
}

async function expectState(name: string, state: object): Promise<void> {
  expect((await house.request(`/api/v2/devices/${name}`)).body).toMatchObject({ state });
}

/** @returns its port */
async function startBroker(): Promise<number> {
  const [config, port] = [join(cleanup.temporaryDirectory(), "conf"), await freePort()];
  writeFileSync(config, `listener ${port} 127.0.0.1\nallow_anonymous true\n`);
  const broker = new Daemon(["/usr/sbin/mosquitto", "-c", config]);
  cleanup.add(() => broker.kill());
  await broker.start((log) => log.includes(" running"));
  await send("PATCH", "mqtt", { url: `mqtt://127.0.0.1:${port}` });
  return port;
}

async function applyProjects(): Promise<void> {
  const directory = cleanup.temporaryDirectory();
  const file = join(directory, "home.yml");
  const env = {
    PICTL_URL: house.url,
    PICTL_TOKEN: house.access.apiToken,
    PICTL_PASSWORD: house.access.password,
  };
  for (const text of twelveProjects()) {
    writeFileSync(file, text);
    const { code, stderr } = await pictl({ name: "apply", args: `-f ${file} --yes` }, { directory, env });
    expect(code, stderr).toBe(0);
  }
}

async function reportReadings(port: number): Promise<void> {
  for (const [name, value] of Object.entries({ wort: 19, living: 22, probe: 0.5 }))
    await send("POST", `devices/${name}/readings`, { values: { value } });
  for (const [name, topic, payload] of [
    ["grid", "em/status/em:0", '{"total_act_power":-2600}'],
    ["front-door", "zigbee2mqtt/Front door", '{"contact":true}'],
  ] as const) {
    const publish = () =>
      promisify(execFile)("mosquitto_pub", ["-h", "127.0.0.1", "-p", `${port}`, "-t", topic, "-m", payload]);
    await vi.waitFor(() => publish().then(() => expectState(name, { status: "ok" })), PATIENT);
  }
}

async function setEntrance(closed: 0 | 1): Promise<void> {
  simulate(shed, ["GPIO5 low", "GPIO6 low", `GPIO19 ${closed === 1 ? "low" : "high"}`]);
  await vi.waitFor(() => expectState("entrance", { values: { closed } }), PATIENT);
}

/** Also saves the pictures, if SCREENSHOTS names a directory. */
async function expectUsableEverywhere(page: Page, step: string): Promise<void> {
  for (const [screen, viewport] of Object.entries(SCREENS)) {
    await page.setViewportSize(viewport);
    for (const colorScheme of ["light", "dark"] as const) {
      const name = `calm-${step}-${screen}-${colorScheme}`;
      await page.emulateMedia({ colorScheme });
      const directory = process.env.SCREENSHOTS;
      if (directory !== undefined)
        await page.screenshot({ path: join(directory, `${name}.png`), fullPage: step !== "editor" });
      await expectAccessible(page, name);
      expect(await page.evaluate("document.documentElement.scrollWidth"), name).toBeLessThanOrEqual(
        viewport.width,
      );
    }
  }
}

describe.skipIf(skipWithout(capabilities.browser) || skipWithout(capabilities.mosquitto))(
  "a house after a restart",
  () => {
    let opened: [admin: TestPage, family: TestPage];
    let admin: Page;
    let family: Page;

    beforeAll(async () => {
      [house, shed] = await startMesh(cleanup, 2);
      await send("PUT", "mesh/time-zone", { timeZone: "Europe/Berlin" });
      const port = await startBroker();
      await applyProjects();
      await reportReadings(port);
      for (const closed of [1, 0, 1] as const) await setEntrance(closed);
      await send("PATCH", "devices/ceiling", { afterRestart: "off" });
      await send("POST", "devices/ceiling/state", { value: "on" });
      await shed.kill("SIGTERM");
      shed = cleanup.peer(await shed.again());
      await vi.waitFor(() => expectState("ceiling", { reason: { source: "restart" } }), PATIENT);
      const { password } = house.access;
      await send("PUT", "roles/family", { rules: familyRules(), password });
      await send("POST", "users", { name: "ann", roles: ["family"], newPassword: ANN.password, password });
      const browser = await launchBrowser(cleanup, undefined, { startsAtHome: true });
      opened = [
        await openAsAdmin(cleanup, browser, house),
        await openLoggedIn(cleanup, browser, house.url, ANN, onPhone),
      ];
      [{ page: admin }, { page: family }] = opened;
    });

    afterEach(() => expect(opened.flatMap(({ complaints }) => complaints.splice(0))).toEqual([]));

    const tile = (name: string): Locator =>
      family
        .locator(".device-tile")
        .filter({ has: family.getByRole("link").getByText(name, { exact: true }) });
    const region = (name: string): Locator => family.getByRole("region", { name, exact: true });

    it("gives a reason only on the tile of the blocked pump", async () => {
      await expect
        .poll(() => family.locator(".device-note:visible").allInnerTexts(), PATIENT)
        .toEqual(["By rule Dry run while Cistern is below 300 L"]);
    });

    it.each([
      ["Ceiling light", "Off"],
      ["Water level", "High"],
      ["Grid", "-2600 W"],
      ["Heating", "22.0 °C Idle − 21.0 °C +"],
    ])("shows %s as %s", async (name, state) => {
      await expect
        .poll(async () => (await tile(name).innerText()).replace(/\s+/g, " "), PATIENT)
        .toBe(`${name} ${state}`);
    });

    it.each([
      ["Irrigation", ["Beds", "Lawn", "Pots"]],
      ["Fermenter", ["Belt", "Fridge", "Wort"]],
    ])("shows the parts of %s only on its page", async (name, parts) => {
      await tile(name).waitFor();
      for (const part of parts) expect(await tile(part).count(), part).toBe(0);
      await tile(name).getByRole("link").click();
      await region("Parts").waitFor();
      expect(await region("Parts").getByRole("link").allInnerTexts()).toEqual(parts);
      await family.goBack();
    });

    it.each([
      ["Ceiling light", /Why\? Its node restarted/],
      ["Water heater", /Why\? Rule Solar surplus keeps it on/],
      ["Entrance", /Last opened (yesterday )?\d\d:\d\d/],
      ["Cistern", /Last 24 hours: 200 L/],
    ])("answers a family member's tap on %s with %s", async (name, answer) => {
      await family.goto(house.url);
      await tile(name).getByRole("link").click();
      await expect.poll(() => region("State").innerText(), PATIENT).toMatch(answer);
    });

    it("shows a folded sensor's failure on its thermostat", async () => {
      await family.goto(house.url);
      setSensors(shed, "ds18b20 unplugged");
      await tile("Warmth").getByText("Water probe has failed", { exact: true }).waitFor();
      await family.close();
    });

    it.each([
      ["home page", "", ".device-faulty"],
      ["view", "?view=hall", ".device-tile"],
      ["device", "devices/heating", ".device-answer:not(:empty)"],
    ])("has an accessible %s on every screen, light and dark", async (step, path, selector) => {
      await admin.goto(`${house.url}/${path}`);
      await admin.locator(selector).first().waitFor();
      await admin.locator("[data-loading]").first().waitFor({ state: "detached" });
      await expectUsableEverywhere(admin, step);
    });

    it("has an accessible rule editor on every screen, light and dark", async () => {
      await admin.goto(`${house.url}/rules`);
      await admin.getByRole("button", { name: "Edit Solar surplus" }).click();
      await admin.getByRole("dialog").getByRole("button", { name: "Save" }).waitFor();
      await expectUsableEverywhere(admin, "editor");
    });
  },
);
