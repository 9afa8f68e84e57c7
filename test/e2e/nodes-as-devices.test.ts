// The tests share two peers with simulated machines, and each goes on where the previous one has left them.
// Features: devices, power, rules, ui, views
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { bundleDirectory } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { expectFits, launchBrowser, openAsAdmin, openPage } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const HOME = `
devices:
  - { name: hottest, node: pi-a, kind: sensor, formula: "max(pi-a.temperature, pi-b.temperature)", unit: °C }
  - { name: leave, node: pi-a, kind: switch, virtual: true }
  - { name: plug, node: pi-a, kind: switch, gpio: 22 }
rules:
  - name: leaving
    when: { device: leave, to: on }
    actions: [{ restart: all }]
  - name: watchdog
    while: { device: pi-b, is: offline }
    keep: [{ device: plug, value: on }]
views:
  - name: rack
    users: [ADMIN]
    items: [pi-a, pi-b, hottest, plug, { chart: [pi-a.temperature, pi-b.temperature] }]
`;

describe.skipIf(skipWithout(capabilities.browser))("a rack of two Pis", () => {
  let first: PeerProcess;
  let second: PeerProcess;
  let browser: Browser;
  let page: Page;
  let complaints: string[];
  let directory: string;

  /** @returns its output and its errors */
  function pictl(command: string, { hasPassword = false } = {}): string {
    const env = {
      PICTL_URL: first.url,
      PICTL_TOKEN: first.access.apiToken,
      PICTL_CONFIG: join(directory, "pictl.json"),
      ...(hasPassword && { PICTL_PASSWORD: first.access.password }),
    };
    const args = [join(bundleDirectory, "pictl.mjs"), ...command.split(" ")];
    const { stderr, stdout } = spawnSync(process.execPath, args, { cwd: directory, env, encoding: "utf8" });
    return stdout + stderr;
  }

  beforeAll(async () => {
    [first, second] = await startMesh(cleanup, 2);
    directory = cleanup.temporaryDirectory();
    writeFileSync(join(directory, "home.yaml"), HOME.replace("ADMIN", first.access.userName));
    browser = await launchBrowser(cleanup, undefined, { startsAtHome: true });
    ({ page, complaints } = await openAsAdmin(cleanup, browser, first));
  });

  it("takes a home file with a restart only with the password, unless nothing changes", () => {
    expect(pictl("apply -f home.yaml --dry-run")).toContain("leaving");
    expect(pictl("apply -f home.yaml")).toContain("PICTL_PASSWORD");
    expect(pictl("devices list")).not.toContain("plug");
    expect(pictl("apply -f home.yaml", { hasPassword: true })).toContain("Made 6 changes");
    expect(pictl("apply -f home.yaml")).toContain("Nothing to change");
  });

  it("asks for the password to enable that rule", () => {
    pictl("rules disable leaving");
    expect(pictl("rules enable leaving")).toContain("PICTL_PASSWORD");
    expect(pictl("rules enable leaving", { hasPassword: true })).toContain("restart all nodes");
  });

  it("gives a node's new name to the rules, formulas and views that read it, and back", () => {
    const before = pictl("export");
    expect(pictl("nodes update pi-b --name shed")).toContain("shed");
    const exported = pictl("export");
    expect(exported).toContain("max(pi-a.temperature, shed.temperature)");
    expect(exported).not.toContain("pi-b");
    pictl("nodes update shed --name pi-b");
    expect(pictl("export")).toBe(before);
  });

  it("refuses to rename a node that a role may see as a device", async () => {
    const rules = [{ verbs: ["get"], resources: ["devices"], names: ["pi-b"] }];
    const saved = await first.send("PUT", "/api/v2/roles/family", { rules, password: first.access.password });
    expect(saved).toMatchObject({ status: 200 });
    expect(pictl("nodes update pi-b --name shed")).toContain("has access to pi-b as a device");
    expect(pictl("nodes list")).not.toContain("shed");
  });

  it("changes it into a shutdown in the editor", async () => {
    await page.goto(`${first.url}/rules`);
    await page.getByRole("button", { name: "Edit leaving" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Action", { exact: true }).selectOption("shutdown");
    await dialog.getByRole("checkbox", { name: /^All nodes/ }).uncheck();
    await dialog.getByRole("checkbox", { name: "pi-b" }).check();
    await dialog.getByRole("textbox", { name: "Your password" }).fill(first.access.password);
    await expectFits(page, "power-rule");
    await expectAccessible(page, "the editor of a shutdown");
    await dialog.getByRole("button", { name: "Save", exact: true }).click();
    await dialog.waitFor({ state: "detached" });
    await page.getByText("shut down pi-b").waitFor();
  });

  it("exports it with the node's name", () => {
    const exported = pictl("export");
    expect(exported).toMatch(/shutdown[^]{1,40}pi-b/);
    writeFileSync(join(directory, "export.yaml"), exported);
    expect(pictl("apply -f export.yaml")).toContain("Nothing to change");
  });

  it("shows the nodes and their chart on a wall tablet", async () => {
    const { page: tablet } = await openPage(cleanup, browser, `${first.url}/tablet`);
    const code = await tablet.getByRole("status", { name: "Code" }).innerText();
    await page.goto(first.url);
    await page.getByRole("link", { name: "Views" }).click();
    await page.getByRole("button", { name: "Pair tablet…" }).click();
    await page.getByRole("textbox", { name: "Code" }).fill(code);
    await page.getByRole("button", { name: "Pair", exact: true }).click();
    await tablet.getByText("Memory").nth(1).waitFor();
    await tablet.getByRole("img", { name: /pi-a .*; pi-b / }).waitFor();
    await expectFits(tablet, "rack-on-a-tablet");
  });

  it("shuts the other Pi down, which a rule and a view then notice", async () => {
    await page.goto(first.url);
    await page.getByRole("switch", { name: "plug", checked: false }).waitFor();
    await expectFits(page, "rack");
    pictl("devices set leave on");
    expect(await second.ended()).toBe(0);
    await page.getByRole("switch", { name: "plug", checked: true }).waitFor();
    await page.getByText("offline").first().waitFor();
    await expectFits(page, "rack-with-a-pi-down");
    await expectAccessible(page, "a view with nodes");
    expect(pictl("events list")).toMatch(/power.node.shutting-down +pi-b +rule=leaving/);
    expect(complaints).toEqual([]);
  });

  it("warns if a new device takes the name of a node that is being read", () => {
    expect(pictl("devices create pi-b --node pi-a --kind switch --gpio 23")).toContain("write pi-b-node");
  });
});
