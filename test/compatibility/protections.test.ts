// Blocks and trips beside the last release that has neither: its peer, its pictl and its SDK.
// Features: alerts, devices, rules
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { meshMethods } from "@pi-controller/client/procedures";
import type { Device } from "@pi-controller/devices/contract";
import type { RuleInput } from "@pi-controller/rules/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { waitFor } from "../support/wait.ts";
import { type BuiltRelease, buildRelease } from "./build-release.ts";
import { startMixedPair } from "./mixed-peers.ts";
import type { Sdk } from "./sdk.ts";

const RELEASE_WITHOUT_BLOCKS = { commit: "746ced91" };
const UPGRADE_FIRST = /pi-b runs an older version.*: upgrade it first/;
const TIMEOUT_MS = 600_000;
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

type Methods = ReturnType<typeof meshMethods>;
let release: BuiltRelease;
let sdk: Sdk;
/** Has the protected devices. */
let a: PeerProcess;
/** Always runs the release. */
let b: PeerProcess;
let oldNode: string;

const dryRun = {
  name: "dry-run",
  while: { device: "tank", below: 10 },
  block: ["pump"],
  alert: { title: "The tank is empty" },
} satisfies RuleInput;

const at = (peer: PeerProcess): Methods => meshMethods(clientOf(peer));
const device = (name: string): Promise<Device> => at(a).devices.get({ name });
const namesIn = ({ items }: { items: readonly { name: string }[] }): string[] =>
  items.map(({ name }) => name);

function oldSdkAt({ access, url }: PeerProcess): Methods {
  return sdk.procedures.meshMethods(
    sdk.main.createClient({ baseUrl: url, credentials: { bearer: access.apiToken } }),
  );
}

async function oldPictl(...args: string[]): Promise<string> {
  const config = join(cleanup.temporaryDirectory(), "config.json");
  const env = { PICTL_CONFIG: config, PICTL_URL: a.url, PICTL_TOKEN: a.access.apiToken };
  return (
    await promisify(execFile)(process.execPath, [join(release.tree, "dist/pictl.mjs"), ...args], { env })
  ).stdout;
}

/** Leaves the pump blocked, and the heater tripped. */
async function addDevices(): Promise<void> {
  const { devices, rules } = at(a);
  const node = await nodeOf(a);
  const relay = { node, kind: "switch" } as const;
  await devices.create({ node, name: "tank", kind: "number" });
  await devices.create({ ...relay, name: "pump", gpio: 17, afterRestart: "last" });
  await devices.create({ ...relay, name: "heater", gpio: 22, maxOnSeconds: 1, afterMaxOn: "trip" });
  await devices.create({ ...relay, name: "valve", gpio: 23, class: "valve", maxOnSeconds: 600 });
  await devices.create({ ...relay, name: "lamp", gpio: 24 });
  await oldSdkAt(b).devices.create({ ...relay, node: oldNode, name: "fan", gpio: 27 });
  await waitFor("the upgraded node knows the fan", () => device("fan"));
  await rules.create(dryRun);
  await rules.create({
    name: "full",
    while: { device: "tank", above: 90 },
    alert: { title: "Full" },
    remindEverySeconds: 600,
  });
  await rules.create({ name: "signal", while: dryRun.while, keep: [{ device: "lamp", value: "on" }] });
  await devices.set({ name: "heater", value: "on" });
  await waitFor("the heater trips", async () => (await device("heater")).state.reason?.source === "trip");
}

describe.skipIf(skipWithout(capabilities.history))(
  RELEASE_WITHOUT_BLOCKS.commit,
  { timeout: TIMEOUT_MS },
  () => {
    beforeAll(async () => {
      [release, [a, b]] = await Promise.all([
        buildRelease(RELEASE_WITHOUT_BLOCKS),
        startMixedPair(cleanup, RELEASE_WITHOUT_BLOCKS),
      ]);
      sdk = {
        main: (await import(join(release.tree, "packages/client/src/index.ts"))) as Sdk["main"],
        procedures: (await import(
          join(release.tree, "packages/client/src/procedures.ts")
        )) as Sdk["procedures"],
      };
      oldNode = await nodeOf(b);
      await addDevices();
    }, TIMEOUT_MS);

    describe("as a node", describeOldNode);
    describe("as a client", describeOldClients);
  },
);

function describeOldNode(): void {
  it.each(["fan", "lamp,fan"])("gets no block of %s", async (outputs) => {
    const saving = at(a).rules.create({ ...dryRun, name: "refused", block: outputs.split(",") });
    await expect(saving).rejects.toThrow(UPGRADE_FIRST);
    expect(namesIn(await at(a).rules.list({}))).not.toContain("refused");
  });

  it.each([{ afterMaxOn: "trip" }, { riseWithinSeconds: 600 }] as const)(
    "gets no device with %o",
    async (setting) => {
      await expect(at(a).devices.update({ name: "fan", ...setting })).rejects.toThrow(UPGRADE_FIRST);
      await expect(
        at(a).devices.create({ name: "new", node: oldNode, kind: "switch", ...setting }),
      ).rejects.toThrow(UPGRADE_FIRST);
    },
  );

  it("is no place to move a valve that trips by default", async () => {
    await expect(at(a).devices.update({ name: "valve", node: oldNode })).rejects.toThrow(UPGRADE_FIRST);
  });

  it("lets its device move to an upgraded node", async () => {
    const [name, node] = ["spare", await nodeOf(a)];
    await oldSdkAt(b).devices.create({ name, node: oldNode, kind: "switch", gpio: 25 });
    await waitFor("the upgraded node knows the device", () => device(name));
    await at(a).devices.update({ name, node });
    await at(a).devices.delete({ name });
    expect(namesIn(await at(a).devices.list({}))).not.toContain(name);
  });

  it("shows why a device of an upgraded node is off", async () => {
    const { items } = await oldSdkAt(b).devices.list({});
    const sources = Object.fromEntries(items.map(({ name, state }) => [name, state.reason?.source]));
    expect(sources).toMatchObject({ heater: "trip", pump: "block" });
  });

  it("lists the rules that neither block nor remind", async () => {
    expect((await oldSdkAt(b).rules.list({})).items).toMatchObject([{ name: "signal", status: "active" }]);
  });

  it("cannot switch a blocked output on", async () => {
    await expect(oldSdkAt(b).devices.set({ name: "pump", value: "on" })).rejects.toThrow(
      "blocked by rule dry-run",
    );
  });

  it("cannot overwrite a blocking rule", async () => {
    const { block: _block, ...alarm } = dryRun;
    await expect(oldSdkAt(b).rules.update(alarm)).rejects.toMatchObject({ code: "NOT_FOUND" });
    await expect(oldSdkAt(b).rules.create(alarm)).rejects.toMatchObject({ code: "ALREADY_EXISTS" });
  });

  it("leaves afterMaxOn alone when it replaces a device's settings", async () => {
    const { settings } = await oldSdkAt(b).devices.get({ name: "heater" });
    await oldSdkAt(b).devices.update({ ...settings, name: "heater", gpio: 22, room: "Shed", replace: true });
    expect((await device("heater")).settings).toMatchObject({ room: "Shed", afterMaxOn: "trip" });
  });

  it.each(["pump", "valve"])("lacks the wiring to copy the protected %s", async (name) => {
    await expect(oldSdkAt(b).devices.update({ name, node: oldNode })).rejects.toThrow(/gpio.*required/);
  });

  it("cannot finish moving a protected device to a given pin", async () => {
    await expect(oldSdkAt(b).devices.update({ name: "pump", node: oldNode, gpio: 17 })).rejects.toThrow(
      "pump is protected",
    );
    await oldSdkAt(b).devices.delete({ name: "pump", node: oldNode });
    await expect.poll(async () => (await device("pump")).duplicates).toBeUndefined();
  });
}

function describeOldClients(): void {
  it("lists all devices and rules in pictl", async () => {
    expect(await oldPictl("devices", "list")).toMatch(/heater.*pump.*valve/s);
    expect(await oldPictl("rules", "list")).toMatch(/dry-run.*signal/s);
  });

  it("keeps protections when pictl applies an edited export", async () => {
    const file = join(cleanup.temporaryDirectory(), "home.yaml");
    writeFileSync(file, (await oldPictl("export")).replace("gpio: 22", "gpio: 26"));
    await oldPictl("apply", "-f", file, "--prune", "--yes");
    expect((await device("heater")).settings).toMatchObject({ gpio: 26, afterMaxOn: "trip" });
    expect((await device("pump")).state.reason?.source).toBe("block");
  });

  it("cannot write a rule back without its block", async () => {
    const { alert, name, while: condition } = await oldSdkAt(a).rules.get({ name: "dry-run" });
    await expect(oldSdkAt(a).rules.update({ alert, name, while: condition })).rejects.toThrow(
      "would remove its block",
    );
  });

  it("keeps a block when it enables the rule", async () => {
    await oldPictl("rules", "enable", "dry-run");
    expect(await at(a).rules.get({ name: "dry-run" })).toMatchObject({ block: ["pump"] });
  });

  it("does not keep the current SDK from removing a protection", async () => {
    const { devices, rules } = at(a);
    const { block: _block, ...alarm } = dryRun;
    expect(await rules.update(alarm)).not.toHaveProperty("block");
    await rules.update(dryRun);
    const { name, settings } = await device("lamp");
    await devices.update({ name, maxOnSeconds: 3_600, afterMaxOn: "trip" });
    expect((await devices.update({ ...settings, name, replace: true })).settings).toEqual(settings);
  });
}
