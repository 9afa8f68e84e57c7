import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { exportHome } from "./export.ts";
import { sections } from "./sections.ts";
import { createMesh, nodes } from "./testing/test-mesh.ts";

const HOME = readFileSync(new URL("testing/home.yaml", import.meta.url), "utf8");

function switches(pins: Readonly<Record<string, number>>): string {
  return JSON.stringify({
    devices: Object.entries(pins).map(([name, gpio]) => ({ name, node: "pi-a", kind: "switch", gpio })),
  });
}

describe("apply", () => {
  it("creates a file's items, rules last, unless it is a dry run", async () => {
    const { apply, stored, writes } = createMesh();
    expect(await apply(HOME, { dryRun: true })).toContain("create device heater\n");
    expect(writes).toEqual([]);
    await apply(HOME);
    expect(writes.join()).toBe(
      "devices.create heater,devices.create air,jobs.submit report,rules.create frost-guard,rules.create report-heat",
    );
    expect(stored.devices.get("heater")).toMatchObject({ node: nodes[0]?.id, maxOnSeconds: 7_200 });
  });

  it.each([
    ["unattended: 10m", 600],
    ["unattended: 0", 0],
    ["unattended: For ever", "forever"],
    ["unattendedSeconds: forever", "forever"],
  ])("reads %j as the time that an output may be unattended", async (line, unattendedSeconds) => {
    const { apply, stored } = createMesh();
    await apply(HOME.replace("maxOn: 2h", line));
    expect(stored.devices.get("heater")).toMatchObject({ unattendedSeconds });
  });

  it("warns in the plan of each output that is pulled on at boot", async () => {
    const notes: string[] = [];
    const note = (text: string) => void notes.push(text);
    await createMesh().apply(switches({ pump: 5, lamp: 17 }), { dryRun: true }, { note });
    expect(notes.join("").match(/^Warning.*? at power-on/gm)).toEqual([
      "Warning for pump: GPIO5 is pulled up at power-on",
    ]);
  });

  it("saves a device whose node is down, and the rest of the file", async () => {
    const output = await createMesh().apply(HOME.replace("node: pi-a", "node: pi-b"));
    expect(output).toMatch(/^create device heater\n[^]*create rule report-heat\n$/);
  });

  it("moves a device to a node that is down", async () => {
    const { apply, writes } = createMesh();
    await apply(switches({ pump: 17 }));
    await apply(switches({ pump: 17 }).replace("pi-a", "pi-b"));
    expect(writes).toEqual(["devices.update pump"]);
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
      `line 14: “rule” is not one of the sections ${sections.map(({ key }) => key).join(", ")}. Did you mean “rules”?`,
    ],
  ])("changes nothing if %j is %j", async (right, wrong, message) => {
    const { apply, writes } = createMesh();
    await expect(apply(HOME.replace(right, wrong))).rejects.toThrow(`home.yaml, ${message}`);
    expect(writes).toEqual([]);
  });

  it("accepts a rule with outputs on two nodes, and saves it again if they disagree", async () => {
    const { apply, stored, writes } = createMesh();
    for (const { id: node, name } of nodes)
      stored.devices.set(`${name}-lamp`, { name: `${name}-lamp`, node, kind: "switch", gpio: 17 });
    const actions = nodes.map(({ name }) => ({ type: "set", device: `${name}-lamp`, value: "off" }));
    const file = JSON.stringify({
      rules: [{ name: "all-off", when: { type: "time", at: "23:00" }, actions }],
    });
    await apply(file);
    expect(await apply(file)).toBe("Nothing to change.\n");
    stored.rules.set("all-off", { ...stored.rules.get("all-off"), name: "all-off", needsSaving: true });
    await apply(file);
    expect(writes).toEqual(["rules.update all-off"]);
  });

  it.each([
    ["chip: ds18b20", "4 °C", "serial"],
    ["chip: ds18b20", "4", "serial"],
    ["chip: bme280, interval: soon", "4 °C", "intervalSeconds"],
  ])("blames only a sensor with %j, not the thermostat with target %j", async (fields, target, field) => {
    const text = `devices:
  - { name: heater, node: pi-a, kind: switch, gpio: 23 }
  - { name: water, node: pi-a, kind: sensor, ${fields} }
  - { name: frost, node: pi-a, kind: thermostat, sensor: water, output: heater, target: ${target} }`;
    await expect(createMesh().apply(text)).rejects.toThrow(
      new RegExp(`^home.yaml, line 3: device water: ${field}: .*\\nNothing was changed.$`),
    );
  });

  it("saves an unchanged rule again when it moves the rule's output to another node", async () => {
    const { apply, stored, writes } = createMesh();
    await apply(HOME);
    stored.devices.set("heater", { ...stored.devices.get("heater"), name: "heater", node: nodes[1]?.id });
    await apply(HOME);
    expect(writes).toEqual(["devices.update heater", "rules.update frost-guard"]);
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
  - { name: down, node: pi-a, kind: switch, gpio: 20, interlock: shutter, deadTime: 1s }
  - { name: up, node: pi-a, kind: switch, gpio: 21, interlock: shutter, afterRestart: on }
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

  it("checks every pin of a cover", async () => {
    const shutter = "name: shutter, node: pi-a, kind: cover, travel: 25s, closeTravel: 22s, openGpio: GPIO20";
    const apply = (closeGpio: number) =>
      createMesh().apply(`devices:\n  - { ${shutter}, closeGpio: ${closeGpio} }\n`, { dryRun: true });
    await apply(21);
    await expect(apply(6)).rejects.toThrow(/closeGpio: GPIO6 is pulled up .* free pin .* GPIO21/);
    await expect(apply(26)).rejects.toThrow("closeGpio: GPIO26 is reserved by ada");
  });

  it("finds a missing right", async () => {
    const { apply } = createMesh([{ verbs: ["*"], resources: ["devices", "rules", "job-execution"] }]);
    await expect(apply(HOME, { dryRun: true })).rejects.toThrow(
      "To save rule frost-guard, you need the right to update device-controls",
    );
  });
});

it.each(["{ type: alert, title: Hello }", "{ type: job, job: report }"])(
  "applies a file of only rules for a user who may not read the mesh's jobs (%s)",
  async (action) => {
    const { apply, mesh, writes } = createMesh();
    await apply(HOME);
    const call = mesh.call.bind(mesh);
    mesh.call = (async (procedure, ...rest) =>
      procedure.name === "jobs.get" ? { spec: null } : call(procedure, ...rest)) as typeof call;
    await apply(
      `rules: [{ name: greeting, when: { type: reading, device: air, above: 35 }, actions: [${action}] }]`,
    );
    expect(writes).toEqual(["rules.create greeting"]);
  },
);

it("applies and exports the mesh's location", async () => {
  const { apply, mesh } = createMesh();
  expect(await apply("location: 52.52, 13.40")).toBe("set the location\n");
  expect(await exportHome(mesh)).toContain('location: "52.52, 13.40"');
  expect(await apply("location: 1, 2")).toBe("set the location\n");
});

describe("a home file with a thermostat", () => {
  const file = `devices:
  - name: climate
    node: pi-a
    kind: thermostat
    sensor: air
    output: heater
    minOn: 2m
    min: 10
    schedule: [{ at: "7:00", target: 18 °C }, { at: "20:00", days: Mon-Fri, target: 12 }]
  - { name: air, node: pi-a, kind: sensor, chip: bme280 }
  - { name: heater, node: pi-a, kind: switch, gpio: 17 }
  - { name: holiday, node: pi-a, kind: switch, virtual: true }
  - { name: away, node: pi-a, kind: number, min: 5 °C, max: 20, step: 0.5, unit: °C }
rules:
  - { name: setback, while: { device: holiday, is: on }, keep: [{ device: climate, value: 8 °C }] }
`;

  it("creates the thermostat after its sensor and output, and exports it unchanged", async () => {
    const { apply, mesh, stored } = createMesh();
    await apply(file);
    expect([...stored.devices.values()].at(-1)).toMatchObject({
      name: "climate",
      minOnSeconds: 120,
      schedule: [{ at: "07:00", target: 18 }, { days: ["mon", "tue", "wed", "thu", "fri"] }],
    });
    expect(await apply(await exportHome(mesh), { prune: true })).toBe("Nothing to change.\n");
  });

  it("names the line of an unknown sensor, and changes nothing", async () => {
    const { apply, writes } = createMesh();
    const wrong = file.replace("sensor: air", "sensor: soil").replaceAll(/8 °C/g, "8");
    await expect(apply(wrong)).rejects.toThrow(/line 5.*there is no device named soil/);
    expect(writes).toEqual([]);
  });
});
