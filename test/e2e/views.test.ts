// The tests share a phone and a wall tablet, and each goes on where the previous one has left them.
// Features: ui, views, devices, history
import { once } from "node:events";
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { getDevice } from "@pi-controller/devices/contract";
import { DAY_MS } from "@pi-controller/schema";
import { getView, setView } from "@pi-controller/views/contract";
import type { Locator, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { WebSocket } from "ws";
import { buildUi, uiDirectory } from "../../scripts/build-ui.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { nodeOf } from "../support/acts.ts";
import {
  expectFits,
  homeTrusting,
  launchBrowser,
  logInOn,
  onPhone,
  startAtHome,
} from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { PATIENCE_MS } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** The tablet's page comes from `home`. The phone uses `shed`, which has the switches. */
let home: PeerProcess;
let shed: PeerProcess;
let phone: Page;
let tablet: Page;
let files: string;
/** The header that the tablet sends to `home`. */
let authorization = "";
const errors: string[] = [];

const homeUrl = () => `https://pi-a.local:${new URL(home.url).port}`;
const button = (name: string) => phone.getByRole("button", { name, exact: true });
const tilesOn = (page: Page) => page.locator(".device-name").allTextContents();

async function dragByTouch(handle: Locator, target: Locator): Promise<void> {
  const devTools = await phone.context().newCDPSession(phone);
  const touch = async (type: "touchStart" | "touchMove", on: Locator) => {
    const { x = 0, y = 0, width = 0, height = 0 } = (await on.boundingBox()) ?? {};
    await devTools.send("Input.dispatchTouchEvent", {
      type,
      // The finger rests before it lifts. Otherwise Chromium sees a flick, and ignores the next tap.
      timestamp: Date.now() / 1_000 - 0.5,
      touchPoints: [{ x: x + width / 2, y: y + height / 2 }],
    });
  };
  const before = await target.boundingBox();
  await touch("touchStart", handle);
  await touch("touchMove", target);
  await expect.poll(() => target.boundingBox()).not.toEqual(before);
  await devTools.send("Input.dispatchTouchEvent", { type: "touchEnd", touchPoints: [] });
}

async function switchPump(isOn: boolean): Promise<void> {
  await tablet.getByRole("switch", { name: "Pump", checked: !isOn }).tap();
  await tablet.getByRole("switch", { name: "Pump", checked: isOn }).waitFor();
  expect((await clientOf(shed).call(getDevice, { name: "pump" })).state.values["on"]).toBe(Number(isOn));
}

async function statusOf(request: string, peer = home, header = authorization): Promise<number> {
  const [method = "", path] = request.split(" ");
  const headers = { authorization: header, "content-type": "application/json" };
  const body = method === "GET" ? {} : { body: JSON.stringify({ value: "off" }) };
  return (await peer.request(`/api/v2/${path}`, { method, headers, ...body })).status;
}

async function start(): Promise<void> {
  await buildUi();
  files = cleanup.temporaryDirectory();
  cpSync(uiDirectory, files, { recursive: true, filter: (path) => !path.endsWith("manual") });
  [home, shed] = await startMesh(cleanup, 2, { flags: ["--ui-dir", files] });
  const add = async (peer: PeerProcess, displayName: string, settings: object) =>
    shed.send("POST", "/api/v2/devices", {
      name: displayName.toLowerCase(),
      displayName,
      node: await nodeOf(peer),
      ...settings,
    });
  for (const name of ["Pump", "Gate", "Siren"]) await add(shed, name, { kind: "switch", virtual: true });
  await add(home, "Living", { kind: "sensor", chip: "bme280" });
  await add(shed, "Cellar", { kind: "sensor", chip: "bme280" });
  const root = await (await fetch(`${home.url}/root.pem`)).text();
  const addresses = { "pi-a.local": "127.0.0.1" };
  const browser = await launchBrowser(cleanup, undefined, {
    addresses,
    home: homeTrusting(cleanup, [root]),
  });
  const open = async (viewport: typeof onPhone): Promise<Page> => {
    const page = await browser.newPage({ viewport, hasTouch: true, reducedMotion: "reduce" });
    await startAtHome(page.context());
    page.setDefaultTimeout(PATIENCE_MS);
    page.on("pageerror", (error) => errors.push(error.message));
    return page;
  };
  [phone, tablet] = [await open(onPhone), await open({ width: 1024, height: 768 })];
  tablet.on("request", (request) => {
    if (request.url().startsWith(homeUrl()))
      authorization = request.headers()["authorization"] ?? authorization;
  });
  // A tablet uses the node that answers first, which has to be the one that dies later.
  await tablet.route(
    ({ port }) => port === new URL(shed.url).port,
    (route) => route.abort(),
  );
  await phone.goto(shed.url);
  await logInOn(phone, shed.access);
}

/** Gives the entry script a new name, as a new release does. */
function upgradeFiles(): void {
  const read = (name: string) => readFileSync(join(files, name), "utf8");
  const [, entry = ""] = /<script[^>]* src="\.\/(assets\/[^"]+)"/.exec(read("index.html")) ?? [];
  cpSync(join(files, entry), join(files, "assets/index-upgraded.js"));
  for (const name of ["index.html", "sw.js"]) {
    writeFileSync(join(files, name), read(name).replaceAll(entry, "assets/index-upgraded.js"));
    for (const suffix of [".br", ".gz"]) rmSync(join(files, name + suffix), { force: true });
  }
}

describe.skipIf(skipWithout(capabilities.browser) || skipWithout(capabilities.browserTrust))(
  "in a browser",
  () => {
    beforeAll(start);
    describe("a view", describeView);
    describe("a wall tablet", describeTablet);
    it("no page has thrown an error", () => expect(errors).toEqual([]));
  },
);

function describeView(): void {
  const tick = async (...names: string[]): Promise<void> => {
    for (const name of names) await phone.getByRole("checkbox", { name, exact: true }).tap();
  };
  const savedItems = async () => (await clientOf(shed).call(getView, { name: "hall" })).items;
  const ITEMS = ["pump", { device: "gate", readOnly: true }, { chart: ["living", "cellar"] }];

  it("is arranged by touch and keyboard", async () => {
    await phone.getByRole("link", { name: "Views" }).tap();
    await button("Add view…").tap();
    await phone.getByRole("textbox", { name: "Name" }).fill("Hall");
    await button("Tiles").tap();
    await tick("Gate", "Siren", "Pump");
    await button("Add").tap();
    await button("Remove Siren").tap();
    await dragByTouch(button("Move Pump"), button("Edit Gate"));
    await button("Chart").tap();
    await tick("Living: Temperature", "Cellar: Temperature");
    await phone.getByLabel("Position").selectOption("First");
    await button("Done").tap();
    await button("Edit Gate").tap();
    await tick("Read-only");
    await button("Done").tap();
    await button("Move Chart").press("ArrowDown");
    await phone.keyboard.press("ArrowDown");
    await expectFits(phone, "view-editor");
    await expectAccessible(phone, "the editor of a view");
    await button("Save view").tap();
    await phone.getByRole("region", { name: "Hall", exact: true }).waitFor();
    expect(await savedItems()).toEqual(ITEMS);
  });

  it("switches nothing while it is edited, and changes nothing when that is cancelled", async () => {
    await phone.getByRole("link", { name: "Edit Hall" }).tap();
    await phone.locator(".view-preview .device-toggle").tap({ force: true });
    await phone.getByRole("dialog", { name: "Pump" }).getByRole("button", { name: "Cancel" }).tap();
    await button("Remove Gate").tap();
    await button("Cancel").tap();
    await phone.getByRole("switch", { name: "Pump", checked: false }).waitFor();
    expect(await savedItems()).toEqual(ITEMS);
  });

  it("keeps unsaved changes while another page is open", async () => {
    await phone.getByRole("link", { name: "Edit Hall" }).tap();
    await button("Remove Gate").tap();
    await phone.goBack();
    await phone.getByRole("link", { name: "Edit Hall" }).tap();
    await phone.getByText("These changes are not saved yet").waitFor();
    expect(await tilesOn(phone)).toEqual(["Pump"]);
    await button("Cancel").tap();
    await phone.getByRole("link", { name: "Edit Hall" }).tap();
    await button("Remove Gate").waitFor();
    await button("Cancel").tap();
  });

  it("does not overwrite unasked what somebody else has saved meanwhile", async () => {
    await phone.getByRole("link", { name: "Edit Hall" }).tap();
    await button("Move Pump").waitFor();
    await clientOf(shed).call(setView, { name: "hall", items: ["siren"] });
    await button("Save view").tap();
    await phone.getByText("Somebody else has changed this").waitFor();
    expect(await savedItems()).toEqual(["siren"]);
    await button("Save view").tap();
    await phone.getByRole("region", { name: "Hall", exact: true }).waitFor();
    expect(await savedItems()).toEqual(ITEMS);
  });

  it("opens first for its user", async () => {
    await phone.goto(shed.url);
    await phone.getByRole("img", { name: /Temperature, Living .*; Cellar / }).waitFor();
    expect(await tilesOn(phone)).toEqual(["Pump", "Gate"]);
    await expect.poll(() => phone.getByRole("switch").count()).toBe(1);
    await expectFits(phone, "view");
    await expectAccessible(phone, "a view");
  });

  it("leaves the other devices one tap away", async () => {
    await phone.getByRole("link", { name: "All devices" }).tap();
    await expect.poll(() => tilesOn(phone)).toContain("Siren");
  });
}

function describeTablet(): void {
  it("is paired by its code, from another node", async () => {
    await tablet.goto(homeUrl());
    await tablet.getByRole("link", { name: "Use as a wall tablet" }).tap();
    const code = await tablet.getByRole("status", { name: "Code" }).innerText();
    await expectFits(tablet, "tablet-code");
    await expectAccessible(tablet, "a tablet's code");
    await phone.getByRole("link", { name: "Views" }).tap();
    await button("Pair tablet…").tap();
    await phone.getByRole("textbox", { name: "Code" }).fill(code.toLowerCase());
    await phone.getByRole("combobox", { name: "Node" }).selectOption({ label: "pi-a" });
    await button("Pair").tap();
    await switchPump(true);
    await tablet.getByRole("img", { name: /Living .*; Cellar / }).waitFor();
    await expectFits(tablet, "tablet");
    await expectAccessible(tablet, "a wall tablet");
    await expectFits(phone, "views");
    await expectAccessible(phone, "the list of views");
  });

  it.each(["POST devices/pump/state", "GET devices/cellar/history"])(
    "may %s through another node",
    async (request) => {
      expect(await statusOf(request)).toBe(200);
    },
  );

  it.each([
    "POST devices/gate/state",
    "POST devices/siren/state",
    "GET devices/siren",
    "GET devices/siren/history",
    "GET devices/siren/changes",
    "DELETE devices/pump",
    "PUT views/hall",
    "GET nodes",
    "GET events",
    "POST api-tokens",
  ])("may not %s", async (request) => {
    expect(await statusOf(request)).toBe(403);
  });

  it("has a token that only one node accepts", async () => {
    expect(await statusOf("GET views", shed)).toBe(401);
  });

  it("cannot be impersonated with the part of its token that nodes forward", async () => {
    const [key, forwarded] = authorization.split(".");
    for (const header of [`${key}.${forwarded}`, `${key}.${forwarded}.${forwarded}`])
      expect(await statusOf("GET views", home, header)).toBe(401);
  });

  it("loses a device that leaves its view, also on an open stream", async () => {
    const socket = new WebSocket(`${home.url.replace("http", "ws")}/api/v2/device-changes`, {
      headers: { authorization },
    });
    let received = "";
    socket.on("message", (data: Buffer) => (received += data.toString()));
    await expect.poll(() => received).toContain("Gate");
    expect(received).not.toContain("Siren");
    const closed = once(socket, "close");
    await clientOf(shed).call(setView, { name: "hall", items: ["pump", { chart: ["living", "cellar"] }] });
    await closed;
    await expect.poll(() => tilesOn(tablet)).toEqual(["Pump"]);
  });

  it("says when a device was last switched on, if its view asks for that", async () => {
    const items = [{ device: "pump", show: "last-event" }, { chart: ["living", "cellar"] }];
    await clientOf(shed).call(setView, { name: "hall", items });
    await tablet.getByText(/^Switched on (just now|\d+ min ago)$/).waitFor();
  });

  it("goes on through another node when its own dies", async () => {
    await tablet.evaluate("navigator.serviceWorker.ready.then(() => true)");
    await tablet.unrouteAll();
    await home.kill("SIGKILL");
    await tablet.waitForResponse((response) =>
      response.url().endsWith(`:${new URL(shed.url).port}/api/v2/views`),
    );
    await switchPump(true);
  });

  it("lists the problems of its own devices only", async () => {
    const entries = tablet.getByRole("region", { name: "Needs attention" }).getByRole("listitem");
    await expect
      .poll(() => entries.allTextContents())
      .toEqual([expect.stringContaining("Living is not responding")]);
    await expectFits(tablet, "problems-of-tablet");
  });

  it("starts while its node is dead, with its clock 500 days ahead", async () => {
    await tablet.clock.setSystemTime(Date.now() + 500 * DAY_MS);
    await tablet.goto(homeUrl());
    await switchPump(false);
    await tablet.getByText(/^Switched on /).waitFor();
    await tablet.getByText("Not available right now: Living").waitFor();
  });

  it("reloads when its node comes back with another release", async () => {
    upgradeFiles();
    home = cleanup.peer(
      await home.again(["--port", new URL(home.url).port, "--ui-dir", files, "--join", shed.meshAddress]),
    );
    await tablet.locator("script[src*=upgraded]").waitFor({ state: "attached" });
    await switchPump(true);
  });

  it("does not inherit a new device with the name of a deleted one", async () => {
    await shed.request("/api/v2/devices/pump", { method: "DELETE" });
    await shed.send("POST", "/api/v2/devices", {
      name: "pump",
      node: await nodeOf(shed),
      kind: "switch",
      virtual: true,
    });
    await expect.poll(() => statusOf("GET devices/pump")).toBe(403);
  });

  it("is logged out when it is removed", async () => {
    await button("Remove hall").tap();
    await button("Remove tablet").tap();
    await tablet.getByRole("heading", { name: "Pair this tablet" }).waitFor();
    expect(await statusOf("GET devices")).toBe(401);
  });
}
