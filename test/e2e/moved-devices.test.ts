// Devices are moved, renamed and edited while their node is off, on real peers. The tests follow each other.
// Features: devices, history, rules, views, ui
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { bundleDirectory } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { addUser, logIn, nodeOf } from "../support/acts.ts";
import { expectFits, launchBrowser, openAsAdmin } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { sendWith } from "../support/signed-kinds.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const HOME = `
devices:
  - { name: water, node: pi-b, kind: counter, gpio: 16, meter: water, unit: L }
  - { name: pond, node: pi-b, kind: sensor, source: api, unit: °C, staleAfterSeconds: null }
  - { name: pump, node: pi-b, kind: switch, gpio: 17 }
  - { name: bell, node: pi-b, kind: switch, gpio: 23 }
  - { name: lamp, node: pi-b, kind: switch, gpio: 27 }
  - { name: warm, node: pi-a, kind: sensor, formula: pond + 1 }
  - { name: dry, node: pi-a, kind: switch, virtual: true }
rules:
  - { name: dry-run, while: { device: dry, is: on }, block: [pump] }
views:
  - { name: garden, items: [pump, { chart: [pond] }] }
`;

let house: PeerProcess;
let shed: PeerProcess;
let page: Page;
let send: ReturnType<typeof sendWith>;
let reportPath: string;

function pictl(...words: readonly string[]) {
  const env = {
    ...process.env,
    PICTL_CONFIG: join(cleanup.temporaryDirectory(), "config.json"),
    PICTL_URL: house.url,
    PICTL_TOKEN: house.access.apiToken,
  };
  const command = [join(bundleDirectory, "pictl.mjs"), ...words];
  const { status, stderr, stdout } = spawnSync(process.execPath, command, { env, encoding: "utf8" });
  return { status, text: stdout + stderr };
}

function apply(text: string) {
  const file = join(cleanup.temporaryDirectory(), "home.yaml");
  writeFileSync(file, text);
  return pictl("apply", file);
}

async function consumptionOf(name: string): Promise<number> {
  const history = await send("GET", `devices/${name}/history?range=month&step=1d`);
  const [total] = (history as { channels: { increase?: (number | null)[] }[] }).channels;
  return (total?.increase ?? []).reduce((sum: number, each) => sum + (each ?? 0), 0);
}

describe.skipIf(skipWithout(capabilities.browser))("devices", () => {
  beforeAll(async () => {
    const [browser, peers] = await Promise.all([launchBrowser(cleanup), startMesh(cleanup, 2)]);
    [house, shed] = peers;
    send = sendWith(house, await logIn(house, house.access));
    ({ page } = await openAsAdmin(cleanup, browser, house, { path: "/devices" }));
    expect(apply(HOME)).toMatchObject({ status: 0 });
    await send("POST", "devices/water/history/corrections", { day: "yesterday", total: 100 });
    reportPath = new URL(((await send("POST", "devices/pond/report-url")) as { url: string }).url).pathname;
    await send("POST", "devices/lamp/state", { value: "on" });
    await send("POST", "devices/dry/state", { value: "on" });
  });

  it("keep their report URL when they move", async () => {
    expect(pictl("devices", "update", "pond", "--node", "pi-a")).toMatchObject({ status: 0 });
    expect((await fetch(`${shed.url}${reportPath}?value=20`)).ok).toBe(true);
    await expect.poll(() => send("GET", "devices/warm")).toMatchObject({ state: { values: { value: 21 } } });
  });

  it("are renamed in formulas, views and roles", async () => {
    const { password } = house.access;
    const rules = [{ verbs: ["get"], resources: ["devices"], names: ["pond"] }];
    await send("PUT", "roles/anglers", { rules, password });
    const asKim = sendWith(house, await logIn(house, await addUser(house, "kim", ["anglers"])));
    await page.goto(`${house.url}/devices/pond`);
    await page.getByRole("button", { name: "Rename" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("New name").fill("lake");
    await expectFits(page, "rename-device");
    await expectAccessible(page, "renaming a device");
    await dialog.getByRole("button", { name: "Rename" }).click();
    await page.waitForURL("**/devices/lake");

    expect(await asKim("GET", "devices/lake")).toMatchObject({ state: { values: { value: 20 } } });
    expect(await send("GET", "devices/warm")).toMatchObject({ settings: { formula: "lake + 1" } });
    expect(await send("GET", "views/garden")).toMatchObject({ items: ["pump", { chart: ["lake"] }] });
    await send("POST", "devices", { name: "pond", node: await nodeOf(house), kind: "number" });
    await expect(asKim("GET", "devices/pond")).rejects.toThrow("403");
  });

  it("show their last values, and take edits, while their node is off", async () => {
    await send("GET", "devices/lamp");
    await shed.kill("SIGKILL");
    await waitFor("it is down", async () => (await house.stateOf(shed.name)) === "dead");
    await page.goto(`${house.url}/devices/lamp`);
    await page.getByText("was on,").waitFor();
    await page.getByRole("button", { name: "Edit" }).click();
    await page.getByLabel("Room (optional)").fill("Porch");
    await expectFits(page, "edit-device-of-dead-node");
    await page.getByRole("button", { name: "Save" }).click();
    await page.getByText("The change is saved, and waits for pi-b.").waitFor();
    await expectFits(page, "pending-device");
    await expectAccessible(page, "a pending change of a device");
  });

  it("are applied as far as possible, with an exit code for what is pending", () => {
    const { status, text } = apply(`
devices:
  - { name: fan, node: pi-b, kind: switch, gpio: 22 }
  - { name: away, node: pi-a, kind: switch, virtual: true }
rules:
  - { name: airing, while: { device: away, is: off }, keep: [{ device: fan, value: on }] }
`);
    expect(text).toMatch(/Made 3 changes[^]*Device fan: The new device was saved .* ago, and waits for pi-b/);
    expect(status).toBe(7);
  });

  it("move off a dead node with their blocks", async () => {
    for (const name of ["pump", "water"])
      expect(pictl("devices", "update", name, "--node", "pi-a")).toMatchObject({ status: 0 });
    await expect(send("POST", "devices/pump/state", { value: "on" })).rejects.toThrow(
      "blocked by rule dry-run",
    );
    await page.goto(`${house.url}/devices`);
    await page.getByText("The move is saved. pi-b drops its copy when it is back.").first().waitFor();
    await expectFits(page, "devices-of-dead-node");
  });

  it("are renamed at once on a dead node", async () => {
    await page.goto(`${house.url}/devices/bell`);
    await page.getByRole("button", { name: "Rename" }).click();
    await page.getByLabel("New name").fill("gong");
    await page.getByRole("dialog").getByRole("button", { name: "Rename" }).click();
    await page.waitForURL("**/devices/gong");
    expect(await send("GET", "devices/gong")).not.toHaveProperty("pending");
    expect(pictl("devices", "rename", "gong", "chime")).toMatchObject({ status: 0 });
  });

  it("stay pending when moved to a dead node", async () => {
    expect(pictl("devices", "update", "lake", "--node", "pi-b")).toMatchObject({ status: 7 });
  });

  it("get their history, and their pending changes, once the node is back", async () => {
    shed = cleanup.peer(await shed.again(["--join", house.meshAddress]));
    await expect.poll(() => consumptionOf("water"), { timeout: 60_000 }).toBe(100);
    await expect.poll(() => send("GET", "devices/fan")).toMatchObject({ state: { values: { on: 1 } } });
    await expect
      .poll(async () => JSON.stringify(await send("GET", "devices")))
      .not.toMatch(/"pending"|duplicates/);
    expect(await send("GET", "devices/lamp")).toMatchObject({ room: "Porch", state: { status: "ok" } });
    await expect.poll(() => send("GET", "devices/chime")).toMatchObject({ state: { status: "ok" } });
    expect((await fetch(`${shed.url}${reportPath}?value=22`)).ok).toBe(true);
  });
});
