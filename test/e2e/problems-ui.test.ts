// Features: problems, devices
import { familyRules } from "@pi-controller/devices/contract";
import type { Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { nodeOf } from "../support/acts.ts";
import { expectFits, launchBrowser, onPhone, openAsAdmin, openLoggedIn } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { setSensors } from "../support/sensors.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const ANN = { userName: "ann", password: "tomatoes-need-water-daily" };
const LIST = /\/api\/v2\/problems\?/;

const attention = (page: Page) => page.getByRole("region", { name: "Needs attention" });
const entries = (page: Page, hasText: string | RegExp) =>
  attention(page).getByRole("listitem").filter({ hasText });

describe.skipIf(skipWithout(capabilities.browser))("the list of problems in the web UI", () => {
  let house: PeerProcess;
  let garden: PeerProcess;
  let admin: Page;
  let family: Page;
  let adminComplaints: string[];
  let familyComplaints: string[];

  async function send(method: string, path: string, body: object): Promise<void> {
    const answer = await house.send(method, `/api/v2/${path}`, body);
    expect(answer.status, JSON.stringify(answer.body)).toBeLessThan(300);
  }

  beforeAll(async () => {
    [house, garden] = await startMesh(cleanup, 2);
    const node = await nodeOf(garden);
    const sensor = { kind: "sensor", chip: "bme280", intervalSeconds: 2 };
    await send("POST", "devices", { node, name: "probe", displayName: "Probe", ...sensor });
    await send("POST", "devices", { node, name: "pump", displayName: "Pump", kind: "switch", gpio: 17 });
    const { password } = house.access;
    await send("PUT", "roles/devices-ann", { rules: familyRules(), password });
    await send("POST", "users", { name: "ann", roles: ["devices-ann"], newPassword: ANN.password, password });
    const browser = await launchBrowser(cleanup, undefined, { startsAtHome: true });
    ({ page: admin, complaints: adminComplaints } = await openAsAdmin(cleanup, browser, house));
    ({ page: family, complaints: familyComplaints } = await openLoggedIn(
      cleanup,
      browser,
      house.url,
      ANN,
      onPhone,
    ));
  });
  afterEach(() => expect([...adminComplaints.splice(0), ...familyComplaints.splice(0)]).toEqual([]));

  it("shows a sensor that fails on another node, with a link to its page", async () => {
    setSensors(garden, "bme280 unplugged");
    const link = attention(admin).getByRole("link", { name: /Probe.* has failed/ });
    expect(await link.getAttribute("href")).toBe("./devices/probe");
    await expectFits(admin, "problems");
    await expectAccessible(admin, "the list of problems");
  });

  it("unfolds the remedy on a phone", async () => {
    await admin.setViewportSize(onPhone);
    const entry = entries(admin, "Probe");
    expect(await entry.innerText()).not.toContain("wiring");
    await entry.getByRole("button", { name: /^Details/ }).click();
    await expect.poll(() => entry.innerText()).toContain("wiring");
  });

  it("tells a family member only about the device", async () => {
    await entries(family, "Probe is not working").waitFor();
    expect(await attention(family).getByRole("listitem").count()).toBe(1);
    expect(await attention(family).textContent()).not.toMatch(/pi-b|pictl|Dismiss/);
    await expectFits(family, "problems-of-family");
    await expectAccessible(family, "a family member's problems");
  });

  it("hides a dismissed problem from all users", async () => {
    await entries(admin, "Probe")
      .getByRole("button", { name: /^Dismiss/ })
      .click();
    await entries(admin, "Probe").waitFor({ state: "detached" });
    await attention(family).waitFor({ state: "detached" });
  });

  it("lists a dismissed problem again when it is restored", async () => {
    await admin.getByText("1 dismissed problem").click();
    await admin.getByText(`Dismissed by ${house.access.userName}`).waitFor();
    await expectFits(admin, "problems-dismissed");
    await admin.getByRole("button", { name: /^Restore/ }).click();
    await entries(admin, "Probe").waitFor();
  });

  it("drops a problem when the sensor works again", async () => {
    setSensors(garden);
    await entries(admin, /Probe.* has failed/).waitFor({ state: "detached" });
  });

  it("sets the time zone with one click", async () => {
    await entries(admin, "time zone").getByRole("button", { name: /^Use / }).click();
    await entries(admin, "time zone").waitFor({ state: "detached" });
  });

  it("says so while the list cannot be loaded", async () => {
    await family.route(LIST, (route) => route.abort());
    await family.reload();
    await entries(family, "Could not check for problems").waitFor();
    await family.unrouteAll({ behavior: "wait" });
    await entries(family, "Could not check for problems").waitFor({ state: "detached" });
  });

  it("shows a dead node and its devices as one entry", async () => {
    await garden.kill("SIGKILL");
    const effects = entries(admin, "pi-b is down").getByText(/^\d+ related problems/);
    await effects.waitFor();
    expect(await entries(admin, /pi-b|Pump|Probe/).count()).toBe(1);
    await effects.click();
    await expectFits(admin, "problems-dead-node");
    await expectAccessible(admin, "the effects of a problem");
  });

  it("tells a family member about a dead node without naming it", async () => {
    await entries(family, "is not responding, and 1 more").waitFor();
    expect(await attention(family).textContent()).not.toContain("pi-b");
    await expectFits(family, "problems-dead-node-of-family");
  });

  it("folds a long list, but never a critical problem", async () => {
    const { body } = await house.request("/api/v2/problems");
    const [sample] = (body as { readonly items: readonly object[] }).items;
    const items = Array.from({ length: 40 }, (_, index) => ({
      ...sample,
      id: String(index),
      severity: index < 7 ? "critical" : "warning",
    }));
    await admin.route(LIST, (route) => route.fulfill({ json: { items } }));
    await admin.reload();
    await attention(admin).getByText("33 more problems").waitFor();
    expect(await attention(admin).getByRole("listitem").count()).toBe(7);
  });
});
