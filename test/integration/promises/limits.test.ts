// Tries each row of docs/reference/limits.md at its value and just beyond, on two real peers with their default rate limits.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { commandName, commands } from "@pi-controller/cli/commands";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { createClient } from "@pi-controller/client";
import {
  createDevice,
  type DeviceSettings,
  settingsOfKind,
  settingsOfSource,
} from "@pi-controller/devices/contract";
import { MeshError } from "@pi-controller/schema";
import { afterAll, beforeAll, expect, it } from "vitest";
import { patientCaller } from "../../../packages/cli/src/home/patient-caller.ts";
import { run } from "../../../packages/cli/src/run.ts";
import { LIMITS } from "../../../scripts/reference/limits.ts";
import { cpuMs } from "../../bench/footprint/usage.ts";
import { limitsOf, namesLimit } from "../../support/field-limits.ts";
import { largeHome } from "../../support/large-home.ts";
import { UNTRIED_LIMITS } from "../../support/limit-exceptions.ts";
import { SLOW_TRIALS, TRIALS, type Trial, type TrialMesh, times } from "../../support/limit-trials.ts";
import { startMesh } from "../../support/meshes.ts";
import { Cleanup } from "../../support/peer-process.ts";
import { ALL_CASES_VARIABLE, sample } from "../../support/sample.ts";

const UNITS: Readonly<Record<string, number>> = {
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
  MB: 1e6,
  minute: 60,
  hour: 3_600,
  day: 86_400,
};
const TRIAL_TIMEOUT_MS = 900_000;
/** For the client and both nodes together, with the trial's preparations. */
const REFUSAL_CPU_MS = 3_000;
const stated = new Map(Object.values(LIMITS).flat());
const cleanup = new Cleanup();
let usedCpuMs: () => number;
let overHttp: TrialMesh;
let withPictl: TrialMesh;

beforeAll(async () => {
  const [peer, other] = await startMesh(cleanup, 2);
  const { apiToken, password } = peer.access;
  const directory = cleanup.temporaryDirectory();
  const env = { PICTL_URL: peer.url, PICTL_TOKEN: apiToken, PICTL_CONFIG: join(directory, "config.json") };
  const client = patientCaller(createClient({ baseUrl: peer.url, credentials: { bearer: apiToken } }));
  const call: TrialMesh["call"] = (name, input = {}) => {
    const definition = commands.find((each) => each.name === name);
    if (definition === undefined) throw new Error(`There is no procedure ${name}`);
    return client.call(definition, input);
  };
  const file: TrialMesh["file"] = (name, content) => {
    writeFileSync(join(directory, name), content);
    return join(directory, name);
  };
  const pictl: TrialMesh["pictl"] = async (...words) => {
    const { notes, printed, terminal } = testTerminal({ isInteractive: false });
    if ((await run(words, { env, terminal })) !== 0) throw new Error(notes.join(""));
    return printed.join("");
  };
  const post: TrialMesh["post"] = async (path, body) => {
    const headers = { authorization: `Bearer ${apiToken}`, "content-type": "application/json" };
    const response = await fetch(`${peer.url}/api/v2/${path}`, { method: "POST", headers, body });
    const answer = await response.text();
    if (!response.ok) throw new Error(answer);
  };
  // An alert is refused unless a channel takes it.
  await call("alerts.create-channel", { name: "trials", kind: "webhook", url: peer.url, topics: ["rules"] });
  usedCpuMs = () => cpuMs(process) + cpuMs(peer) + cpuMs(other);
  const { node } = await other.session();
  overHttp = { call, file, node, password, pictl, post, receiverUrl: peer.url, send: call, usesPictl: false };
  withPictl = {
    ...overHttp,
    usesPictl: true,
    send: (name, input) =>
      pictl(...commandName(name).split(" "), "--file", file("input.json", JSON.stringify(input))),
  };
});
afterAll(() => cleanup.run());

/** The row's last number, in bytes, seconds or items. */
function limitOf(row: string): number {
  const [, digits = "", unit = ""] = /([\d,]+) ?([A-Za-z]*?)s?$/.exec(stated.get(row) ?? "") ?? [];
  return Number(digits.replaceAll(",", "")) * (UNITS[unit] ?? 1);
}

async function expectLimit(row: string, trial: Trial): Promise<void> {
  const limit = limitOf(row);
  for (const mesh of [withPictl, overHttp]) {
    await trial(mesh, limit);
    const beforeMs = usedCpuMs();
    const refusal = await trial(mesh, limit + 1).then(() => "It was accepted", String);
    expect(usedCpuMs() - beforeMs).toBeLessThan(REFUSAL_CPU_MS);
    // A field may count milliseconds.
    expect(namesLimit(refusal, limit) || namesLimit(refusal, limit * 1_000), refusal).toBe(true);
  }
}

it("every stated limit has a trial or an exception", () => {
  const covered = [...Object.keys({ ...TRIALS, ...SLOW_TRIALS }), ...Object.values(UNTRIED_LIMITS).flat()];
  expect(covered.toSorted()).toEqual([...stated.keys()].toSorted());
});

const inFullRun = it.runIf(process.env[ALL_CASES_VARIABLE] === "1");

inFullRun("a node runs more command sensors than it has places for runs", async () => {
  const { call, file, node, pictl } = withPictl;
  const settings = { node, kind: "sensor", source: "command", command: "echo 1", timeoutSeconds: 30 };
  const devices = times(34, (index) => ({ name: `s${index}`, ...settings }));
  await pictl("apply", file("home.yaml", JSON.stringify({ devices })));
  const items = devices.map(() => ({ state: { status: "ok" } }));
  await expect.poll(() => call("devices.list"), { interval: 2_000 }).toMatchObject({ items });
  await pictl("apply", "--prune", "--yes", file("home.yaml", "devices: []"));
});

inFullRun(
  "a home file that is full of items is applied",
  async () => {
    const { file, node, pictl } = withPictl;
    const text = largeHome(node);
    expect(text.length).toBeGreaterThan(0.95 * limitOf("A home file"));
    await pictl("apply", file("home.yaml", text));
    expect(await pictl("apply", file("home.yaml", text))).toBe("Nothing to change.\n");
    await pictl("apply", "--prune", "--yes", file("home.yaml", "devices: []\nrules: []\njobs: []"));
  },
  TRIAL_TIMEOUT_MS,
);

/** Devices to vary. Their pins, jobs and records have limits of their own, which must not be lower than those of the settings. */
const DEVICES: readonly DeviceSettings[] = [
  ...(["switch", "dimmer", "servo", "contact", "button", "counter"] as const).map((kind) => ({
    kind,
    gpio: 18,
  })),
  { kind: "number" },
  { kind: "sensor", source: "api" },
  { kind: "sensor", source: "command", command: "echo 1" },
  { kind: "cover", openGpio: 23, closeGpio: 24, travelSeconds: 10 },
  { kind: "thermostat", sensor: "air", output: "heater", target: 20 },
];

it("a device takes each setting at its limit, or names a setting that rules it out", async () => {
  const { call, node } = overHttp;
  await call("devices.create", { name: "air", node, kind: "sensor", source: "api", unit: "°C" });
  await call("devices.create", { name: "heater", node, kind: "switch", gpio: 27 });
  const cases = limitsOf(createDevice.input).flatMap(({ at, field, title }) => {
    const [key = ""] = field.path;
    // The board's power budget is lower, and its refusal says so.
    if (key === "powerMilliwatts") return [];
    const value = (field.inputWith(at) as Record<string, unknown>)[key];
    return DEVICES.filter(({ kind, source }) =>
      (source ? settingsOfSource[source] : settingsOfKind[kind]).some((each) => each === key),
    ).map((base) => ({ title: `${base.kind} ${title}`, settings: { ...base, [key]: value } }));
  });
  const faults: string[] = [];
  for (const { settings, title } of sample(cases, 20)) {
    try {
      await call("devices.create", { name: "varied", node, ...settings });
      await call("devices.delete", { name: "varied" });
    } catch (error) {
      const field = error instanceof MeshError ? (error.details.fields?.[0]?.field ?? "") : "";
      if (!(field.replace(/\W.*/, "") in createDevice.input.shape)) faults.push(`${title}: ${String(error)}`);
    }
  }
  // Its pin would count in the trial of reservations.
  await call("devices.delete", { name: "heater" });
  expect(faults).toEqual([]);
});

it.each([...sample(Object.entries(TRIALS), 8), ...sample(Object.entries(SLOW_TRIALS), 0)])(
  "a limit holds at its value, and is named beyond it: %s",
  expectLimit,
  TRIAL_TIMEOUT_MS,
);

it("applying the export of a mesh at its limits changes nothing", async () => {
  const { file, pictl } = withPictl;
  expect(await pictl("apply", file("home.yaml", await pictl("export")))).toBe("Nothing to change.\n");
});
