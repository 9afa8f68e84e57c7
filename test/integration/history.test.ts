// Features: history, devices, sensors, backups
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { createApiToken } from "@pi-controller/access/contract";
import { createBackup, createKit, downloadBackup, restoreBackupPart } from "@pi-controller/backups/contract";
import { createClient } from "@pi-controller/client";
import { createDevice, deleteDevice, familyRules, setDevice } from "@pi-controller/devices/contract";
import {
  deleteHistory,
  exportDeviceHistory,
  getDeviceHistory,
  getNodeHistory,
  type History,
  listDeviceChanges,
  listHistory,
  mainValues,
} from "@pi-controller/history/contract";
import { NODE_CHANNELS, seedHours } from "@pi-controller/history/testing";
import { DAY_MS } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { becomesMember, setupCodeIn } from "../../scripts/mesh-setup.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { nodeOf } from "../support/acts.ts";
import { expectFits, launchBrowser, onPhone, openAsAdmin } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { allConnected, allSee, Cleanup, PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { PATIENCE_MS } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const TODAY_MS = Math.floor(Date.now() / DAY_MS) * DAY_MS;
/** The seeded days. They are all in the past, and none drops out of a year's range during the test. */
const PAST = {
  since: new Date(TODAY_MS - 300 * DAY_MS).toISOString(),
  until: new Date(TODAY_MS).toISOString(),
};
/** The seeded gap. Today is a second one if it ends before the peers have measured anything. */
const GAPS = "(1 gap|2 gaps)";
const CELSIUS = { name: "temperature", type: "gauge", unit: "°C", decimals: 1 } as const;
/** A channel that the sensor no longer has. */
const RAIN = { name: "rain", type: "total", unit: "l", decimals: 0 } as const;

let a: PeerProcess;
let b: PeerProcess;
let node: string;

const valuesOf = ({ channels }: History, name: string) =>
  channels.filter((channel) => channel.name === name).flatMap(mainValues);
const measured = (history: History, name: string) =>
  valuesOf(history, name).filter((value) => value !== null);

/** Pi-b has 300 days of history with a gap of ten, and has been restarted. All requests go to pi-a. */
beforeAll(async () => {
  [a, b] = await startMesh(cleanup, 2);
  node = await nodeOf(b);
  await clientOf(a).call(createDevice, { name: "pump", node, kind: "switch", gpio: 17 });
  await clientOf(a).call(createDevice, { name: "greenhouse", node, kind: "sensor", chip: "bme280" });
  await clientOf(a).call(setDevice, { name: "pump", value: "on" });
  await clientOf(a).call(setDevice, { name: "pump", value: "off" });
  await b.kill("SIGTERM");
  const columnsBySeries = [
    [CELSIUS, RAIN].map((channel) => ({ ...channel, series: "greenhouse" })),
    NODE_CHANNELS.map((channel) => ({ ...channel, series: "@node" })),
  ];
  for (const columns of columnsBySeries) {
    await seedHours(join(b.dataDirectory, "history"), {
      columns,
      fromMs: Date.parse(PAST.since),
      toMs: TODAY_MS,
      valueAt(hour) {
        const daysAgo = TODAY_MS / DAY_MS - Math.floor(hour / 24);
        const value = 15 + daysAgo / 20;
        return daysAgo > 10 && daysAgo <= 20 ? undefined : { min: value - 4, value, max: value + 6 };
      },
    });
  }
  b = cleanup.peer(await b.again());
  await allSee([a, b], [a.name, b.name], "alive");
  await allConnected([a, b]);
});

it("keeps a switch's history across a restart", async () => {
  const { channels } = await clientOf(a).call(getDeviceHistory, { name: "pump", range: "hour" });
  expect(channels).toMatchObject([{ name: "on", type: "binary", max: expect.arrayContaining([1]) }]);
});

it("lists a switch's changes with their causes, and the restart, through another node", async () => {
  const { items } = await clientOf(a).call(listDeviceChanges, { name: "pump" });
  const switched = items.filter(({ by }) => by?.type === "user").map(({ text }) => text);
  expect(switched).toEqual(["Off", "On"]);
  expect(items.map(({ status }) => status)).toContain("offline");
});

it("records readings and metrics as they arrive", async () => {
  const humidity = async () =>
    measured(await clientOf(a).call(getDeviceHistory, { name: "greenhouse", range: "hour" }), "humidity");
  await expect.poll(humidity).not.toEqual([]);
  const own = { node: await nodeOf(a), range: "hour" } as const;
  await expect
    .poll(async () => measured(await clientOf(a).call(getNodeHistory, own), "memory"))
    .not.toEqual([]);
});

it("returns and exports a year of history through another node", async () => {
  const days = valuesOf(
    await clientOf(a).call(getDeviceHistory, { name: "greenhouse", ...PAST }),
    "temperature",
  );
  expect([days.length, days[0], days[285], days.at(-1)]).toEqual([300, 30, null, 15.05]);
  const { content } = await clientOf(a).download(exportDeviceHistory, { name: "greenhouse", ...PAST });
  const lines = (await text(content)).trim().split("\r\n");
  expect(lines).toHaveLength(1 + 290 * 24);
  expect(lines[1]).toContain(`${PAST.since.replace(".000", "")},"greenhouse",26,30,36`);
});

it("shows a token that is limited to one device only that device's history", async () => {
  const request = {
    name: "family",
    expiresInDays: 1,
    password: a.access.password,
    scope: familyRules(["pump"]),
  };
  const { token } = await clientOf(a).call(createApiToken, request);
  const family = createClient({ baseUrl: a.url, credentials: { bearer: token } });
  // Pi-b has to hear of the token first.
  await expect.poll(() => family.call(getDeviceHistory, { name: "pump" })).toMatchObject({ node });
  expect(await family.call(listHistory, { node })).toMatchObject({ items: [{ name: "pump" }] });
  for (const refused of [
    () => family.call(getDeviceHistory, { name: "greenhouse", node }),
    () => family.download(exportDeviceHistory, { name: "greenhouse" }),
    () => family.call(listDeviceChanges, { name: "greenhouse" }),
    () => family.call(getNodeHistory, { node }),
    () => family.call(deleteHistory, { node, name: "pump" }),
  ]) {
    await expect(refused()).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  }
});

describe.skipIf(skipWithout(capabilities.browser))("in a browser", () => {
  it("charts a year of history, and keeps a deleted device's history until that is deleted", async () => {
    const browser = await launchBrowser(cleanup);
    const { page, complaints } = await openAsAdmin(cleanup, browser, a, {
      path: "/devices/greenhouse",
      viewport: onPhone,
    });
    const panel = page.getByRole("region", { name: "History", exact: true });
    await panel.getByRole("combobox", { name: "Show" }).selectOption("1 year");
    await panel.getByRole("img", { name: new RegExp(`^Temperature, mean .* °C, ${GAPS}$`) }).waitFor();
    await panel.getByText(/Lowest -?\d+\.\d °C, .* Highest 36\.0 °C, /).waitFor();
    await panel.getByRole("img", { name: /^Rain per month, \d+ l in total$/ }).waitFor();
    await panel.getByRole("combobox", { name: "Bars" }).selectOption("1d");
    await panel.getByRole("img", { name: /^Rain per day, \d+ l in total, 1 gap$/ }).waitFor();
    await expectFits(page, "a device's history");
    await expectAccessible(page, "a device's history");
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      panel.getByRole("button", { name: /^Download CSV of greenhouse$/i }).click(),
    ]);
    expect(readFileSync(await download.path(), "utf8")).toContain('"greenhouse",26,30,36');

    await clientOf(a).call(deleteDevice, { name: "pump" });
    await page.goto(`${a.url}/nodes/${node}`);
    const metrics = page.getByRole("region", { name: "Metrics" });
    await metrics.getByRole("combobox", { name: "Show" }).selectOption("1 year");
    await metrics.getByRole("img", { name: new RegExp(`^Disk, mean .* ${GAPS}$`) }).waitFor();
    const remove = page.getByRole("button", { name: "Delete the history of pump" });
    await remove.waitFor();
    const [former] = await Promise.all([
      page.waitForEvent("download"),
      page.getByRole("button", { name: "Download CSV of pump" }).click(),
    ]);
    expect(readFileSync(await former.path(), "utf8")).toMatch(/:00,"pump",0,[\d.]+,1\r\n/);
    await expectAccessible(page, "a node's history");
    await remove.click();
    await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
    await remove.waitFor({ state: "detached" });
    expect(await clientOf(a).call(listHistory, { node })).toMatchObject({ items: [{ name: "greenhouse" }] });
    expect(complaints).toEqual([]);
  });
});

it("restores daily values from a backup, into this mesh and into a restored one", async () => {
  const { password } = a.access;
  const query = { name: "greenhouse", ...PAST };
  const before = valuesOf(await clientOf(a).call(getDeviceHistory, query), "temperature");
  const kitKey = await clientOf(a).call(createKit, { password }, { timeoutMs: PATIENCE_MS });
  const { id } = await clientOf(a).call(createBackup, {}, { timeoutMs: PATIENCE_MS });
  await clientOf(a).call(deleteHistory, { node, name: "greenhouse" });
  expect(measured(await clientOf(a).call(getDeviceHistory, query), "temperature")).toEqual([]);

  const restore = { id, kitKey, part: "history", names: ["greenhouse"] };
  expect(await clientOf(a).call(restoreBackupPart, restore)).toMatchObject({ changes: [{ state: "done" }] });
  expect(valuesOf(await clientOf(a).call(getDeviceHistory, query), "temperature")).toEqual(before);
  expect(await clientOf(a).call(restoreBackupPart, restore)).toMatchObject({ changes: [] });

  const backup = await clientOf(a).call(downloadBackup, { id });
  const dataDirectory = cleanup.temporaryDirectory();
  const fresh = cleanup.peer(await PeerProcess.start({ name: "new", dataDirectory, flags: ["--no-mdns"] }));
  const code = await setupCodeIn(dataDirectory);
  const request = { code, backup, key: kitKey, userName: "admin", password, replaces: b.name };
  expect(await fresh.send("POST", "/api/v2/setup/restore", request)).toMatchObject({ status: 201 });
  await becomesMember((path, init) => fresh.request(path, init));
  fresh.useAccess(a.access);
  const restored = async () => valuesOf(await clientOf(fresh).call(getDeviceHistory, query), "temperature");
  await expect.poll(restored).toEqual(before);
});
