// Follows the tutorial and the recipes, and checks that the reader gets what each one promises. Later ones build on earlier ones.
// Features: alerts, devices, jobs, pins, rules, sensors
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { listDevices } from "@pi-controller/devices/contract";
import { getJob, listJobs, listRuns } from "@pi-controller/jobs/contract";
import { createRule, listRules } from "@pi-controller/rules/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { becomesMember } from "../../scripts/mesh-setup.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { approve, json, logIn, nodeOf } from "../support/acts.ts";
import { type NtfyMessage, type Receiver, startNtfy } from "../support/alert-receivers.ts";
import { type Example, examplesInSection, examplesOf } from "../support/examples.ts";
import { startMesh } from "../support/meshes.ts";
import { allSee, Cleanup, PeerProcess } from "../support/peer-process.ts";
import { clientOf, levelOf, reserveInput, simulate, tokenOf } from "../support/pins.ts";
import { runExamples, type TriedMesh, triedMeshOf } from "../support/run-examples.ts";
import { setSensors } from "../support/sensors.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const TOPIC = "recipes";
const PINS = { lamp: "GPIO17", activeLowLamp: "GPIO5", fan: "GPIO22", heater: "GPIO23" } as const;
/** Inputs that are wired to those pins, so that levels are measured and not taken from the devices' own reports. */
const PROBES = { lamp: "GPIO18", activeLowLamp: "GPIO19", fan: "GPIO6", heater: "GPIO16" } as const;
type Output = keyof typeof PINS;
const OUTPUTS = Object.keys(PINS) as Output[];
const WIRES = OUTPUTS.map((output) => `wire ${PINS[output]} ${PROBES[output]}`);
const REPLACE_A_CARD = "docs/recipes/replace-a-card.md";

let piA: PeerProcess;
let piB: PeerProcess;
let mesh: TriedMesh;
let phone: Receiver<NtfyMessage>;
let directory: string;

async function run(examples: readonly Example[], facts: TriedMesh["facts"] = []): Promise<void> {
  const runnable = examples.filter(({ skipped }) => skipped === undefined);
  expect(runnable).not.toEqual([]);
  const topic = ["{ntfy topic}", `http://${phone.host}/${TOPIC}`] as const;
  expect(await runExamples(runnable, { ...mesh, facts: [topic, ...facts] }, directory)).toBeUndefined();
}

function recipe(name: string): readonly Example[] {
  return examplesOf([`docs/recipes/${name}.md`]);
}

async function expectLevel(output: Output, level: "high" | "low"): Promise<void> {
  const client = clientOf(piB);
  const probe = await reserveInput(client, await nodeOf(piB), PROBES[output]);
  await expect.poll(() => levelOf(client, probe), { message: output }).toBe(level);
  await client.gpio.release(probe.id, { token: tokenOf(probe) });
}

async function expectAlert(text: string): Promise<void> {
  await expect.poll(async () => JSON.stringify(await phone.messages())).toContain(text);
}

/** The reader of the next page starts without one. */
async function deleteChannel(name: string): Promise<void> {
  const { status } = await piA.request(`/api/v2/alert-channels/${name}`, { method: "DELETE" });
  expect(status).toBeLessThan(300);
}

async function devices() {
  return (await clientOf(piA).call(listDevices, {})).items;
}

function timeIn(timeZone: string, timeMs: number): string {
  return new Date(timeMs).toLocaleTimeString("en-GB", { timeZone, timeStyle: "short" });
}

describe.skipIf(skipWithout(capabilities.alertReceivers))("the tutorial and the recipes", () => {
  beforeAll(async () => {
    [[piA, piB], phone] = await Promise.all([startMesh(cleanup, 2), startNtfy(cleanup, TOPIC)]);
    mesh = await triedMeshOf(cleanup, piA, piB);
    directory = cleanup.temporaryDirectory();
    simulate(piB, WIRES);
  });

  it("tutorial: a hot office switches the fan on", async () => {
    await run(examplesOf(["docs/tutorial.md"]));
    await expectLevel("fan", "high");
  });

  it("relay: the pin is high while the lamp is on", async () => {
    await run(examplesInSection("docs/recipes/relay.md", "Add the switch"));
    await expectLevel("lamp", "high");
  });

  it("family: the new user sees and switches only the lamp", async () => {
    await run(recipe("family"));
    const password = "plum tractor window eleven";
    const token = new URL(readFileSync(join(directory, "link.txt"), "utf8")).hash.slice(1);
    await clientOf(piA).session.acceptInvitation({ token, newPassword: password });
    const headers = await logIn(piA, { userName: "Jürgen", password });
    const switchOff = async (device: string) => {
      const request = json("POST", { value: "off" });
      const path = `/api/v2/devices/${device}/state`;
      return (await piA.request(path, { ...request, headers: { ...request.headers, ...headers } })).status;
    };
    expect((await piA.request("/api/v2/devices", { headers })).body).toMatchObject({
      items: [{ name: "lamp" }],
    });
    expect(await switchOff("fan")).toBe(403);
    expect(await switchOff("lamp")).toBe(200);
    await expectLevel("lamp", "low");
  });

  it("relay: the pin of an active-low board is high while the lamp is off", async () => {
    await run(examplesInSection("docs/recipes/relay.md", "If on and off are swapped"));
    await expectLevel("activeLowLamp", "high");
  });

  it("thermometer: the device reports the sensor's temperature", async () => {
    setSensors(piB, "ds18b20 temperature=18.5");
    await run(recipe("thermometer"));
    await expect
      .poll(async () => (await devices()).find(({ name }) => name === "thermometer")?.state.values)
      .toEqual({ temperature: 18.5 });
  });

  it("thermostat: the heater runs until the room is warm", async () => {
    await run(examplesInSection("docs/recipes/thermostat.md", "Or use a file"));
    await expectLevel("heater", "high");
    setSensors(piB, "ds18b20 temperature=21");
    await expectLevel("heater", "low");
  });

  it("door alert: opening the door sends a message", async () => {
    simulate(piB, [...WIRES, "GPIO27 low"]);
    await run(recipe("door-alert"));
    await expect
      .poll(async () => (await devices()).find(({ name }) => name === "back-door")?.state.values)
      .toEqual({ closed: 1 });
    simulate(piB, [...WIRES, "GPIO27 float"]);
    await expectAlert("The back door is open");
    await deleteChannel("phone");
  });

  it("timer: the lamp goes on at its time in the mesh's zone", async () => {
    // A time that has already passed when the rule is saved fires only the next day.
    const soonMs = Math.ceil((Date.now() + 30_000) / 60_000) * 60_000;
    await run(recipe("timer"), [
      ["{soon}", timeIn("Europe/Berlin", soonMs)],
      ["{later}", timeIn("Europe/Berlin", soonMs + 2 * 3_600_000)],
    ]);
    await expectLevel("activeLowLamp", "low");
    expect(Date.now()).toBeGreaterThanOrEqual(soonMs);
  });

  it("nightly job: it runs when triggered, and is next due at 02:30 in its own zone", async () => {
    await run(recipe("nightly-job"));
    const client = clientOf(piA);
    const id = (await client.call(listJobs, { kind: "schedule" })).items[0]?.id ?? "";
    await expect
      .poll(async () => (await client.call(listRuns, { id })).items.map(({ state }) => state))
      .toContain("succeeded");
    const { nextRunAt } = await client.call(getJob, { id });
    expect(timeIn("Europe/London", Date.parse(nextRunAt ?? ""))).toBe("02:30");
  });

  it("node alert: the other Pi reports a failed one", async () => {
    await run(recipe("node-alert"));
    await piB.kill("SIGKILL");
    await expectAlert("pi-b is down");
  });

  it("replace a card: the new node gets the devices and rules, without a backup", async () => {
    const client = clientOf(piA);
    // A rule on the surviving node that watches a device of the dead one.
    await client.call(createRule, {
      name: "too-cold",
      node: await nodeOf(piA),
      when: { type: "reading", device: "thermometer", below: 5 },
      actions: [{ type: "alert", title: "The bedroom is freezing" }],
    });

    const dataDirectory = cleanup.temporaryDirectory();
    piB = cleanup.peer(
      await PeerProcess.start({ name: "pi-b", dataDirectory, access: piA.access, flags: ["--no-mdns"] }),
    );
    simulate(piB, WIRES);
    expect((await approve(piA, piB)).status).toBeLessThan(300);
    await becomesMember((path, request) => piB.request(path, request));
    const node = await nodeOf(piB);
    await expect
      .poll(async () => (await piA.nodes()).find(({ id }) => id === node)?.membership.state)
      .toBe("alive");

    await run(examplesInSection(REPLACE_A_CARD, "2. Replace the node"), [["{new card}", node]]);
    await allSee([piA, piB], ["pi-a", "pi-b"], "alive");
    const restored = (await devices()).filter((device) => device.node === node);
    expect(restored.map(({ name }) => name).sort()).toEqual([
      "back-door",
      "fan",
      "heater",
      "keep-warm",
      "lamp",
      "thermometer",
    ]);
    const rules = (await client.call(listRules, {})).items.map(({ name }) => name);
    expect(rules.sort()).toEqual(["door-alert", "lamp-off", "lamp-on", "too-cold", "too-hot"]);
    setSensors(piB, "ds18b20 temperature=2");
    await expectLevel("heater", "high");
    await expectLevel("fan", "high");
    await expectAlert("The bedroom is freezing");
  });

  // What they do over a week is tested in test/simulation/recipes.
  it("the larger projects fit beside the others, and their rules run", async () => {
    const projects = [
      "greenhouse",
      "garage-door",
      "staircase-light",
      "shutter",
      "water-meter",
      "freezer-alarm",
      "holiday-mode",
      "dry-run",
      "awning",
      "thermostat",
    ];
    await run(projects.flatMap(recipe));
    await expect
      .poll(async () => (await devices()).find(({ name }) => name === "heating")?.state.values["target"])
      .toBe(12);
    // No float is wired here, which the recipe treats like a broken wire. A block that has tripped its output is no problem.
    const rules = async () => (await clientOf(piA).call(listRules, {})).items;
    await expect
      .poll(async () => (await rules()).find(({ name }) => name === "overflow")?.activity)
      .toBe("Tripped: pump stays off until it is reset");
    await expect.poll(async () => (await rules()).flatMap(({ problem }) => problem ?? [])).toEqual([]);
  });
});
