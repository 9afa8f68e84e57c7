import { readFileSync } from "node:fs";
import type { Mesh, Terminal } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { deviceSettingsSchema } from "@pi-controller/devices/contract";
import { MeshError, type NodeView, type Rule, readLocation } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { type ApplyOptions, applyHome } from "./apply.ts";
import { exportHome } from "./export.ts";

const guide = readFileSync(new URL("../../../../docs/guides/home-file.md", import.meta.url), "utf8");
const HOME = /```yaml\n([^`]*)```/.exec(guide)?.[1] ?? "";
const nodes = [
  { id: `12D3KooW${"a".repeat(44)}`, name: "pi-a", membership: { state: "alive" } },
  { id: `12D3KooW${"b".repeat(44)}`, name: "pi-b", membership: { state: "dead" } },
] as NodeView[];

const HEADER = Array.from({ length: 28 }, (_, gpio) => ({
  gpio,
  reservedFor: null,
  reservation: gpio === 26 ? "held" : null,
}));

type Stored = Record<string, unknown> & { name: string };

/** Stores what it is sent. The integration test runs the same commands against real peers. */
function createMesh(rights?: readonly Rule[]) {
  const stored = {
    devices: new Map<string, Stored>(),
    rules: new Map<string, Stored>(),
    jobs: new Map<string, Stored>(),
  };
  const writes: string[] = [];
  let timeZone: unknown;
  let location: unknown = null;
  const views = {
    devices: ({ name, node, ...fields }: Stored) => ({
      name,
      node,
      settings: z.object(deviceSettingsSchema.shape).parse(fields),
    }),
    rules: (rule: Stored) => rule,
    jobs: ({ name, paused, secrets, ...spec }: Stored) => ({
      ...{ id: name, name, kind: "schedule", state: paused ? "paused" : "scheduled" },
      ...{ spec: { name, ...spec }, secretNames: Object.keys(secrets as object) },
    }),
  };
  async function call({ name: procedure }: { name: string }, input: Stored): Promise<unknown> {
    if (procedure === "location.set") location = readLocation(String(input["location"]));
    if (procedure.startsWith("location.")) return { location };
    if (procedure === "time-zone.set") {
      timeZone = input["timeZone"];
      return {};
    }
    const [section, verb] = procedure.split(".") as [keyof typeof stored, string];
    const items = stored[section];
    const name = (input["id"] as string | undefined) ?? input.name;
    if (verb === "plan") return {};
    if (procedure === "pins.show") return { header: HEADER };
    if (procedure === "pins.get") return { holder: { userName: "ada" } };
    if (verb === "list") return { items: [...items.values()].map((item) => views[section](item)) };
    if (verb === "get") return views[section](items.get(name) as Stored);
    const rival = [...items.values()].find(
      (item) => item.name !== name && input["gpio"] && item["gpio"] === input["gpio"],
    );
    if (rival !== undefined) throw new MeshError("ALREADY_EXISTS", `The pin is used by ${rival.name}`);
    writes.push(`${procedure} ${name}`);
    if (verb === "delete") return items.delete(name);
    return items.set(name, verb === "pause" ? { ...items.get(name), name, paused: true } : input);
  }
  const names = {
    labels: async () => new Map(nodes.map(({ id, name }) => [id, name])),
    id: async (_: string, text: string) =>
      nodes.find(({ name }) => name === text)?.id ??
      Promise.reject(new MeshError("NOT_FOUND", `There is no node called ${text}`)),
  };
  const mesh = {
    call,
    names,
    nodes: async () => nodes,
    rights: async () => rights,
    timeZone: async () => timeZone,
  } as unknown as Mesh;

  async function apply(
    text: string,
    options: Partial<ApplyOptions> = {},
    answers: Partial<Terminal> = {},
    env = {},
  ) {
    const { printed, terminal } = testTerminal(answers);
    writes.length = 0;
    await applyHome(
      { env, mesh, terminal },
      { name: "home.yaml", text },
      { dryRun: false, prune: false, yes: false, ...options },
    );
    return printed.join("");
  }
  return { apply, mesh, stored, writes };
}

function switches(pins: Readonly<Record<string, number>>): string {
  return JSON.stringify({
    devices: Object.entries(pins).map(([name, gpio]) => ({ name, node: "pi-a", kind: "switch", gpio })),
  });
}

describe("apply", () => {
  it("creates the guide's example, rules last, unless it is a dry run", async () => {
    const { apply, stored, writes } = createMesh();
    expect(await apply(HOME, { dryRun: true })).toContain("create device heater\n");
    expect(writes).toEqual([]);
    await apply(HOME);
    expect(writes.join()).toBe(
      "devices.create heater,devices.create air,jobs.submit report,rules.create frost-guard,rules.create report-heat",
    );
    expect(stored.devices.get("heater")).toMatchObject({ node: nodes[0]?.id, maxOnSeconds: 7_200 });
  });

  it("shows and applies only the differences", async () => {
    const { apply, writes } = createMesh();
    await apply(HOME);
    const changed = HOME.replace("target: 8", "target: 6.5")
      .replace("    room: Greenhouse\n", "")
      .concat("    paused: yes\n");
    expect(await apply(changed)).toBe(
      "update device heater\n  room: Greenhouse -> (none)\nupdate job report (Europe/Berlin)\n  paused: false -> true\nupdate rule frost-guard\n  thermostat.target: 8 -> 6.5\n",
    );
    expect(writes).toEqual(["devices.update heater", "jobs.pause report", "rules.update frost-guard"]);
  });

  it.each([
    ["gpio: 17", "gpoi: 17", "line 5: device heater: gpoi: unknown field"],
    ["    gpio: 17\n", "", "line 2: device heater: gpio: is required for a switch"],
    ["node: pi-a", "node: pi-x", "line 3: device heater: node: There is no node called pi-x"],
    ["node: pi-a", "node: pi-b", "line 3: device heater: node: pi-b is down or was shut down"],
    ["maxOn: 2h", "maxOn: 2w", "line 7: device heater: maxOnSeconds: must be at most"],
    ["maxOn: 2h", "maxOn: soon", "line 7: device heater: maxOnSeconds: must be a duration"],
    ["room: Greenhouse", "room: Bed #2", "line 6: device heater: room has characters"],
    ["name: air", "name: heater", "line 8: device heater: name: is already used on line 2"],
    [
      "chip: bme280\n    address: 0x76",
      "chip: dht22\n    gpio: 17",
      "line 12: device air: gpio: GPIO17 is used by the device heater",
    ],
    ["address: 0x76", "address: 76", "line 12: device air: address: must be 0x76 or 0x77"],
    ["output: heater", "output: air", "line 16: rule frost-guard: thermostat.output: must be a switch"],
    ["target: 8", "target: warm", "line 16: rule frost-guard: thermostat.target: must be a number"],
    [
      "job: report }",
      "job: nightly }",
      "line 20: rule report-heat: actions[0].job: there is no scheduled job",
    ],
    [
      "type: reading, device: air, above: 35",
      "type: event, event: node.gone",
      "line 18: rule report-heat: when.event: is not a known",
    ],
    ["    script: |", "    command: echo a,b\n    script: |", "line 26: job report: command: must be a list"],
    [
      "rules:",
      "rule:",
      "line 14: “rule” is not one of the sections devices, jobs, rules. Did you mean “rules”?",
    ],
  ])("changes nothing if %j is %j", async (right, wrong, message) => {
    const { apply, writes } = createMesh();
    await expect(apply(HOME.replace(right, wrong))).rejects.toThrow(`home.yaml, ${message}`);
    expect(writes).toEqual([]);
  });

  it("accepts rules about the peer's own events", async () => {
    const { apply } = createMesh();
    const text = HOME.replace(
      "type: reading, device: air, above: 35",
      "type: event, event: jobs.job.changed, node: pi-b",
    );
    expect(await apply(text)).toContain("create rule report-heat");
  });

  it("deletes only with --prune and a confirmation, and only in the file's sections", async () => {
    const { apply, writes } = createMesh();
    await apply(HOME);
    await apply("rules: []");
    expect(writes).toEqual([]);
    await apply("rules: []", { prune: true }, { ask: async () => "n" });
    expect(writes).toEqual([]);
    await expect(apply("rules: []", { prune: true }, { isInteractive: false })).rejects.toThrow(
      "needs --yes",
    );
    await expect(apply("# empty\n", { prune: true, yes: true })).rejects.toThrow("must have at least one of");
    await expect(apply("devices:\n", { prune: true, yes: true })).rejects.toThrow("devices has no value");
    await expect(
      apply(HOME.replace(/ {2}- name: air[^]*0x76\n/, ""), { prune: true, yes: true }),
    ).rejects.toThrow("no device named air");
    await apply("rules: []", { prune: true }, { ask: async () => "y" });
    expect(writes).toEqual(["rules.delete frost-guard", "rules.delete report-heat"]);
  });

  it("warns about rules that a deletion would break", async () => {
    const { apply } = createMesh();
    await apply(HOME);
    const notesOf = async (text: string): Promise<string> => {
      let notes = "";
      await apply(text, { prune: true }, { note: (note) => void (notes += note), ask: async () => "n" });
      return notes;
    };
    expect(await notesOf("devices: []")).toContain("the device air, and will stop working: frost-guard");
    expect(await notesOf("jobs: []")).toContain("the job report, and will stop working: report-heat.");
    expect(await notesOf("devices: []\nrules: []")).not.toContain("stop working");
  });

  it("checks a thermostat's target against the calibrated range of its chip", async () => {
    const { apply } = createMesh();
    const typo = HOME.replace("target: 8", "target: 1800");
    await expect(apply(typo)).rejects.toThrow("1800 is out of range: air measures from -40 °C to 85 °C");
    const calibration = "0x76\n    calibration: { temperature: { scale: -2, offset: 1 } }\n";
    await expect(apply(typo.replace("0x76\n", calibration))).rejects.toThrow("from -169 °C to 81 °C");
  });

  it("moves a device to a pin that another device frees, or reports the partial result", async () => {
    const { apply, writes } = createMesh();
    await apply(switches({ fan: 17, pump: 18 }));
    await apply(switches({ fan: 18, pump: 22 }));
    expect(writes).toEqual(["devices.update pump", "devices.update fan"]);
    await expect(apply(switches({ fan: 22, pump: 18, lamp: 5 }))).rejects.toThrow(
      /Could not update device fan.*Made 1 of 3 changes/s,
    );
  });

  it("reads a job's secrets from the environment, and never exports them", async () => {
    const { apply, mesh, stored } = createMesh();
    const text = `${HOME}    secrets: [API_KEY]\n`;
    await expect(apply(text, {}, {}, { API_KEY: "other" })).rejects.toThrow("PICTL_SECRET_API_KEY");
    await apply(text, {}, {}, { PICTL_SECRET_API_KEY: "hunter2" });
    expect(stored.jobs.get("report")?.["secrets"]).toEqual({ API_KEY: "hunter2" });
    const exported = await exportHome(mesh);
    expect(exported).toContain("secrets: [API_KEY]");
    expect(exported).not.toContain("hunter2");
    expect(await apply(exported)).toBe("Nothing to change.\n");
  });
});

describe("export", () => {
  it("uses node names, and omits defaults", async () => {
    const { apply, mesh } = createMesh();
    await apply(HOME);
    const text = await exportHome(mesh);
    for (const part of ["node: pi-a\n", "address: 0x76\n", "nodes: [pi-a]\n", "script: |\n      date\n"])
      expect(text).toContain(part);
    expect(text).not.toMatch(/12D3|retries|enabled/);
  });

  it.each([
    "Bed #2",
    "007",
    "no",
    "null",
    "“Küche”",
    "a: b",
    "x,y",
    "\tif x; then\n\t\ty\u00a0\n\n",
    "a\r\nb\u001b[0m",
    " \n",
  ])("round-trips the text %j", async (text) => {
    const { apply, mesh } = createMesh();
    await apply(
      JSON.stringify({
        jobs: [{ name: "a", service: true, script: text, command: [text], env: { A: text } }],
      }),
    );
    expect(await apply(await exportHome(mesh))).toBe("Nothing to change.\n");
  });
});

describe("interlocks in a home file", () => {
  const SHUTTER = `devices:
  - { name: down, node: pi-a, kind: switch, gpio: 5, interlock: shutter, deadTime: 1s }
  - { name: up, node: pi-a, kind: switch, gpio: 6, interlock: shutter, afterRestart: on }
`;

  it("are saved, exported and shown in the plan", async () => {
    const { apply, mesh, stored } = createMesh();
    await apply(SHUTTER);
    expect(stored.devices.get("down")).toMatchObject({ interlock: "shutter", deadTimeMs: 1_000 });
    expect(await apply(await exportHome(mesh))).toBe("Nothing to change.\n");
    expect(await apply(SHUTTER.replace("1s", "1.5s"))).toBe(
      "update device down\n  deadTimeMs: 1000 -> 1500\n",
    );
  });

  it.each([
    ["1s", "1", "line 2: device down: deadTime needs a unit"],
    [
      "interlock: shutter, dead",
      "dead",
      "line 2: device down: deadTimeMs: applies only to an output with an",
    ],
    ["deadTime: 1s", "afterRestart: on", "line 3: device up: afterRestart: only one output of an interlock"],
    ["up, node: pi-a", "up, node: pi-b", "line 3: device up: interlock: down on pi-a is in the interlock"],
  ])("are refused before any change if %j becomes %j", async (right, wrong, message) => {
    const { apply, writes } = createMesh();
    await expect(apply(SHUTTER.replace(right, wrong))).rejects.toThrow(message);
    expect(writes).toEqual([]);
  });

  it.each([
    ["shutter", "shuter", "The interlock shuter has no effect: down is its only output."],
    ["deadTime: 1s", "deadTimeMs: 1.000", "The dead time of down is only 1 ms"],
  ])("get a warning if %j is mistyped as %j", async (right, wrong, warning) => {
    const notes: string[] = [];
    await createMesh().apply(SHUTTER.replace(right, wrong), {}, { note: (text) => void notes.push(text) });
    expect(notes.join("")).toContain(warning);
  });
});

describe("values as people type them", () => {
  const DEVICES = `devices:
  - &pi { name: lamp, node: pi-a, kind: dimmer, gpio: GPIO18 }
  - { <<: *pi, name: arm, kind: Servo, gpio: bcm 12 }
  - { <<: *pi, name: door, kind: contact, gpio: 5 }
  - { <<: *pi, name: valve, kind: switch, gpio: 6 }
  - { <<: *pi, name: gas, kind: counter, gpio: 7, unit: m3, unitsPerPulse: 0,01 }
  - { name: air, node: pi-a, kind: sensor, chip: bme280, calibration: { temperature: { offset: -0,5 } } }
`;
  const rule = (when: string, device: string, value: string): string =>
    `rules:\n  - { name: r, when: { ${when} }, actions: [{ type: set, device: ${device}, value: ${value} }] }\n${DEVICES}`;

  it("stores devices in the API's form", async () => {
    const { apply, stored } = createMesh();
    await apply(DEVICES);
    expect(Object.fromEntries(stored.devices)).toMatchObject({
      arm: { kind: "servo", gpio: 12 },
      gas: { unit: "m³", unitsPerPulse: 0.01 },
      air: { calibration: { temperature: { offset: -0.5 } } },
    });
  });

  it.each([
    [
      "type: Time, at: 7:30 pm, days: [Sat-Sun, mon], timeZone: europe/berlin",
      "50%",
      { at: "19:30", days: ["sat", "sun", "mon"], timeZone: "Europe/Berlin" },
      50,
    ],
    ["type: time, at: Sunset - 30 min, timeZone: UTC", "on", { at: "sunset-30m" }, "on"],
    ["type: time, at: 1 h after sunrise, timeZone: UTC", "on", { at: "sunrise+60m" }, "on"],
    ["type: change, device: door, to: Open", "true", { to: "off" }, "on"],
    ["type: reading, device: air, above: 21,5 °C", "Off", { above: 21.5 }, "off"],
  ])("stores a rule with %s in the API's form", async (typed, typedValue, when, value) => {
    const { apply, stored } = createMesh();
    await apply(`location: 52.5, 13.4\n${rule(typed, "lamp", typedValue)}`);
    expect(stored.rules.get("r")).toMatchObject({ when, actions: [{ value }] });
  });

  it("stores a standing rule in the API's form", async () => {
    const { apply, stored } = createMesh();
    const standing = `timeZone: UTC
location: 52.5, 13.4
rules:
  - name: standing
    while:
      - { device: door, is: Open, for: 10m }
      - { after: 7:30 pm, before: sunrise + 1h, days: Sat-Sun }
      - not: [{ device: air, above: 21.5 °C, below: 30 }]
    keep: [{ device: lamp, value: 50% }]
    offDelay: 2 min
`;
    await apply(standing + DEVICES);
    expect(stored.rules.get("standing")).toMatchObject({
      while: {
        all: [
          { device: "door", is: "open", forSeconds: 600 },
          { after: "19:30", before: "sunrise+60m", days: ["sat", "sun"] },
          { not: { all: [{ device: "air", above: 21.5, below: 30 }] } },
        ],
      },
      keep: [{ device: "lamp", value: 50 }],
      offDelaySeconds: 120,
    });
  });

  it.each([
    [
      "a percentage for a servo",
      rule("type: change, device: door", "arm", "50%"),
      "actions[0].value: must be in °, not in %",
    ],
    [
      "open for a switch",
      rule("type: change, device: valve, to: open", "lamp", "on"),
      "when.to: must be on or off",
    ],
    [
      "another unit than the sensor's",
      rule("type: reading, device: air, above: 70F", "lamp", "on"),
      "when.above: must be in °C",
    ],
    [
      "an ambiguous number",
      rule("type: reading, device: air, above: 1,000", "lamp", "on"),
      "when.above: 1,000 has two meanings. Write 1000 or 1.",
    ],
    ["a name with a space", DEVICES.replace("name: door", "name: Front door"), "Try front-door."],
    [
      "a sun time without a location",
      rule("type: time, at: sunset", "lamp", "on"),
      "when.at: needs the mesh's location",
    ],
    ["a Compose file", "services:\n  web: { image: nginx }", "home.yaml looks like a Compose file"],
  ])("refuses %s", async (_title, text, message) => {
    await expect(createMesh().apply(text)).rejects.toThrow(message);
  });

  it("does not count another spelling of a stored unit as a change", async () => {
    const { apply, stored } = createMesh();
    await apply(DEVICES);
    Object.assign(stored.devices.get("gas") ?? {}, { unit: "m3" });
    expect(await apply(DEVICES)).toBe("Nothing to change.\n");
  });
});

describe("a dry run", () => {
  it("finds too many devices on a node", async () => {
    const text = switches(Object.fromEntries(Array.from({ length: 300 }, (_, index) => [`s${index}`, 4])));
    await expect(createMesh().apply(text, { dryRun: true })).rejects.toThrow(
      "device s256: there can be at most 256 devices on pi-a",
    );
  });

  it.each([
    [40, "GPIO40 is not on this board's header"],
    [26, "GPIO26 is reserved by ada"],
  ])("finds that a device cannot have GPIO%d", async (pump, message) => {
    await expect(createMesh().apply(switches({ pump }), { dryRun: true })).rejects.toThrow(message);
  });

  it("finds a missing right", async () => {
    const { apply } = createMesh([{ verbs: ["*"], resources: ["devices", "rules", "job-execution"] }]);
    await expect(apply(HOME, { dryRun: true })).rejects.toThrow(
      "To save rule frost-guard, you need the right to update device-controls",
    );
  });
});

describe("time zones in a home file", () => {
  const TIMED = `jobs: [{ name: morning, schedule: { cron: "0 7 * * *" }, command: [date] }]
rules: [{ name: wake, node: pi-a, when: { type: time, at: "07:00" }, actions: [{ type: job, job: morning }] }]
`;

  it("gives new items the mesh's zone, and names it in the plan", async () => {
    const { apply } = createMesh();
    await apply("time-zone: asia/tokyo");
    expect(await apply(TIMED)).toContain("create job morning (Asia/Tokyo)\ncreate rule wake (Asia/Tokyo)\n");
  });

  it("leaves existing items in their zone when the mesh's changes, and says so", async () => {
    const { apply, writes } = createMesh();
    await apply(`timeZone: Asia/Tokyo\n${TIMED}`);
    const notes: string[] = [];
    const printed = await apply(
      `timeZone: Europe/Berlin\n${TIMED}`,
      {},
      { note: (text) => void notes.push(text) },
    );
    expect(printed).toContain("set the time zone: Asia/Tokyo -> Europe/Berlin\n");
    expect(notes.join("")).toContain("job morning (Asia/Tokyo), rule wake (Asia/Tokyo).");
    expect(writes).toEqual([]);
  });

  it("refuses an unknown zone", async () => {
    await expect(createMesh().apply("timeZone: CET")).rejects.toThrow(
      "line 1: timeZone must be an IANA time zone",
    );
  });
});

it("applies and exports the mesh's location", async () => {
  const { apply, mesh } = createMesh();
  expect(await apply("location: 52°31'N 13°24'E")).toBe("set the location\n");
  expect(await exportHome(mesh)).toContain('location: "52.52, 13.40"');
  expect(await apply("Location: 52,52 13,4")).toBe("Nothing to change.\n");
  await expect(apply("location: Berlin")).rejects.toThrow("location must be a latitude");
});
