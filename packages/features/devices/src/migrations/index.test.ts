import { memoryState } from "@pi-controller/feature/testing";
import { silentLogger } from "@pi-controller/runtime";
import { describe, expect, it } from "vitest";
import { manifest } from "../manifest.ts";
import { storedDeviceSchema } from "../records.ts";
import { DeviceMesh } from "../testing/device-mesh.ts";
import { diskWith, MemoryFile } from "../testing/memory-files.ts";
import { migrateFiles as migrate } from "./index.ts";

const ID = "01J00000000000000000000000";
const relay = { kind: "switch", gpio: 17 };
const trip = {
  cause: "time-limit",
  text: "tripped because it reached its time limit",
  since: new Date(0).toISOString(),
};
const TOTAL = { name: "count", type: "total", unit: "kWh", decimals: 0 };

function recordOf(settings: object, more: object = {}) {
  return { id: ID, name: "load", revision: 1, settings, channels: [], resource: "GPIO17", ...more };
}

function migrateFiles(definitionsFile: MemoryFile, statesFile: MemoryFile): Promise<void> {
  const disk = diskWith({ "devices.json": definitionsFile, "device-states.json": statesFile });
  return migrate({ state: memoryState(manifest, disk), paths: {}, logger: silentLogger });
}

async function migrated(devices: readonly object[], state: object = {}) {
  const definitions = Object.assign(new MemoryFile(), { text: JSON.stringify({ devices }) });
  const states = Object.assign(new MemoryFile(), { text: JSON.stringify({ [ID]: state }) });
  await migrateFiles(definitions, states);
  return {
    devices: (JSON.parse(definitions.text) as { devices: unknown[] }).devices,
    state: (JSON.parse(states.text) as Record<string, unknown>)[ID],
  };
}

it("creates no files on a node without devices", async () => {
  const files = [new MemoryFile(), new MemoryFile()] as const;
  await migrateFiles(...files);
  expect(files.map(({ text }) => text)).toEqual([undefined, undefined]);
});

it("keeps what the node has applied of the changes that waited for it", async () => {
  const entry = { version: 2, digest: "second", before: "seen", after: "none", lostLabels: { room: "Shed" } };
  const file = Object.assign(new MemoryFile(), { text: JSON.stringify({ "a/pump/wiring": entry }) });
  const state = memoryState(manifest, diskWith({ "device-changes-applied.json": file }));
  await migrate({ state, paths: {}, logger: silentLogger });
  const result = '{"before":"seen","after":"none","lostLabels":{"room":"Shed"}}';
  expect(JSON.parse(file.text)).toEqual({ "a/pump/wiring": { version: 2, digest: "second", result } });
});

describe("the file of devices", () => {
  const heater = recordOf({ ...relay, class: "heater", maxOnSeconds: 600 }, { tripsByDefault: true });
  const interlocked = { ...relay, interlock: "motor" };
  const motion = { kind: "contact", class: "motion", gpio: 17 };
  const script = { kind: "switch", source: "command", command: "fan.sh" };
  const shutter = { kind: "cover", mqtt: { tasmota: "blind" }, travelSeconds: 5 };
  const thermostat = recordOf({
    kind: "thermostat",
    sensor: "air",
    output: "heater",
    riseWithinSeconds: 600,
  });
  const rate = { name: "rate", type: "gauge", unit: "kWh/min", decimals: 1 };
  const meter = { kind: "counter", gpio: 17, meter: "energy", unit: "kWh" };
  const protection = { rules: ["too-hot"], trip };

  it.each([
    ["a plain device", recordOf(relay), recordOf(relay)],
    ["blocks, a trip and a time limit", { protected: heater, ...protection }, { ...heater, protection }],
    ["the protection of an entry that is current", { ...heater, protection }, { ...heater, protection }],
    ["a rise check", { protected: thermostat, rules: [] }, thermostat],
    ["an interlock of 0.1.0", { interlocked: recordOf(interlocked) }, recordOf(interlocked)],
    [
      "the limits beside an interlocked output",
      { guarded: recordOf(interlocked), ignorable: { afterMaxOn: "off", unattendedSeconds: 30 } },
      recordOf({ ...interlocked, afterMaxOn: "off", unattendedSeconds: 30 }),
    ],
    [
      "the direction and tile of a protected cover",
      {
        protected: recordOf(shutter),
        ignorable: { invertPosition: true },
        rules: ["wind"],
        tile: { icon: "pet" },
      },
      recordOf({ ...shutter, invertPosition: true, icon: "pet" }, { protection: { rules: ["wind"] } }),
    ],
    ["a script", { guarded: recordOf({ ...script, isNewerScript: true }) }, recordOf(script)],
    ["a missing device as missing", { missing: recordOf(relay) }, recordOf(relay, { isMissing: true })],
    [
      "a motion sensor's own settings",
      recordOf({ ...motion, activeLow: false, pull: "down" }, { given: motion }),
      recordOf(motion),
    ],
    [
      "a float switch's class",
      recordOf({ kind: "contact", gpio: 17 }, { newerClass: "level" }),
      recordOf({ ...motion, class: "level" }),
    ],
    [
      "an electricity meter of 0.1.0, and adds its power",
      recordOf(meter, { channels: [TOTAL, rate] }),
      recordOf(meter, { channels: [TOTAL, rate, { name: "power", type: "gauge", unit: "W", decimals: 0 }] }),
    ],
  ])("keeps %s", async (_what, entry, current) => {
    const { devices } = await migrated([entry]);
    expect(devices).toEqual([current]);
    expect(storedDeviceSchema.parse(devices[0])).toEqual(current);
  });

  it.each([
    { protected: recordOf({ ...relay, xaxOnSeconds: 5 }), rules: [] },
    { protected: heater, xules: ["too-hot"] },
    recordOf({ ...relay, xaxOnSeconds: 5 }),
  ])("keeps the damaged entry %j, which still does not run", async (entry) => {
    expect((await migrated([entry])).devices).toEqual([entry]);
    expect(storedDeviceSchema.safeParse(entry).success).toBe(false);
  });

  it("loses the downgrade notices of 0.3.0", async () => {
    const notice = recordOf(
      { kind: "sensor", source: "api" },
      { id: "7".padEnd(26, "Z"), name: "load-needs-upgrade", resource: "" },
    );
    expect((await migrated([{ guarded: notice }])).devices).toEqual([]);
  });

  it("keeps only the device that a user has added again under a release that could not read the first", async () => {
    const again = recordOf(relay, { id: "1".repeat(26), name: "again" });
    expect((await migrated([again, { guarded: recordOf(interlocked) }])).devices).toEqual([again]);
  });
});

describe("the saved states", () => {
  it("keep a trip, and a field whose name is damaged", async () => {
    expect((await migrated([], { trip, trap: trip })).state).toEqual({ trip, trap: trip });
  });

  it("give a counter of 0.1.0 its scale, and count its whole total as consumed", async () => {
    const counter = { pulses: 7, startCount: 35 };
    const record = recordOf({ kind: "counter", gpio: 17, unit: "L", unitsPerPulse: 10 });
    expect((await migrated([record], { counter })).state).toEqual({
      counter: { ...counter, baseline: 0, unit: "L", unitsPerPulse: 10 },
    });
  });

  const last = { value: 3, atMs: 2_000 };
  const meter = { unit: "kWh", consumed: 9, today: 1 };

  it("keep the jump of a meter of 0.2.0", async () => {
    const former = { value: 900, atMs: 1_000 };
    expect((await migrated([], { meter: { ...meter, track: { last, former } } })).state).toEqual({
      meter: { ...meter, track: { last, jumps: [{ from: former, atMs: 2_000, counted: 0, rises: [] }] } },
    });
  });

  it("let a running total that 0.3.0 has dropped continue from its last reading", async () => {
    const record = recordOf({ kind: "sensor", formula: "energy(plug)" }, { channels: [TOTAL] });
    const { state } = await migrated([{ guarded: record }], { meter: { ...meter, track: { last } } });
    expect(state).toMatchObject({ totals: { carried: 3 } });
  });

  it.each([
    ["its time limit", { value: 1, onForMs: 70_000 }, [1, 0]],
    ["a timed command", { value: 1, onForMs: 0, leftMs: 30_000 }, [1, 0]],
    ["a pause", { value: 1, onForMs: -100_000, pause: { by: { type: "user" }, untilMs: 30_000 } }, [0, 1]],
  ])("leave an output only the rest of %s", async (_what, output, values) => {
    const home = await DeviceMesh.start({
      load: { kind: "switch", virtual: true, afterRestart: "last", maxOnSeconds: 100 },
    });
    await home.set("load", "on");
    await home.run(1_000);
    home.mesh.crash("a");
    const { definitionsFile, statesFile } = home.machine();
    const saved = JSON.parse(statesFile.text ?? "") as Record<string, { output: { at: object } }>;
    const former = Object.entries(saved).map(
      ([
        id,
        {
          output: { at },
        },
      ]) => [id, { output: { ...output, at, lastStopMs: 0 } }],
    );
    statesFile.text = JSON.stringify(Object.fromEntries(former));
    await migrateFiles(definitionsFile, statesFile);
    await home.mesh.start("a");
    await home.run(28_000);
    const before = home.state("load").values["on"];
    await home.run(2_000);
    expect([before, home.state("load").values["on"]]).toEqual(values);
  });
});
