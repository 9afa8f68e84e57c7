import type { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import {
  createDevice,
  type DeviceSettings,
  type DeviceUpdate,
  getDevice,
  MAX_DEVICES_PER_NODE,
  updateDevice,
} from "../contract/index.ts";
import { DeviceMesh } from "../testing/device-mesh.ts";

type Named = DeviceSettings & { readonly name: string };

const numbers = (...names: string[]): Named[] => names.map((name) => ({ name, kind: "number" }));
const startHome = (): Promise<DeviceMesh> => DeviceMesh.start({ first: { kind: "number" } });

/** @returns for each device, `created` or the error's code */
function addTogether(home: DeviceMesh, devices: readonly Named[]): Promise<string[]> {
  return Promise.all(
    devices.map((device) =>
      home.mesh.begin(createDevice, { ...device, node: home.id() }).then(
        () => "created",
        ({ code }: MeshError) => code,
      ),
    ),
  );
}

it("stores devices that are added together in one write", async () => {
  const home = await startHome();
  const { definitionsFile } = home.machine();
  definitionsFile.writes = 0;
  await addTogether(home, numbers("one", "two", "three"));
  expect(definitionsFile.writes).toBe(1);
  await home.crash();
  expect(await home.names()).toEqual(["first", "one", "three", "two"]);
});

it("refuses only the second of two devices with the same name", async () => {
  const home = await startHome();
  expect(await addTogether(home, numbers("one", "one", "two"))).toEqual([
    "created",
    "ALREADY_EXISTS",
    "created",
  ]);
  expect(home.eventsOf("created")).toMatchObject([{ name: "first" }, { name: "one" }, { name: "two" }]);
});

it.each<[string, DeviceSettings]>([
  ["probe", { kind: "sensor", chip: "ds18b20", serial: "28-0316a279b1ff" }],
  ["plug", { kind: "switch", mqtt: { tasmota: "plug" } }],
])("refuses the second of two devices that use the same %s", async (_, settings) => {
  const devices = ["one", "two"].map((name) => ({ ...settings, name }));
  expect(await addTogether(await startHome(), devices)).toEqual(["created", "ALREADY_EXISTS"]);
});

it("counts devices that are not stored yet against the node's limit", async () => {
  const names = Array.from({ length: MAX_DEVICES_PER_NODE }, (_, index) => `number-${index}`);
  const outcomes = await addTogether(await startHome(), numbers(...names));
  expect(outcomes.filter((outcome) => outcome !== "created")).toEqual(["RESOURCE_EXHAUSTED"]);
});

it("stores a formula's input before it checks the formula", async () => {
  const devices: Named[] = [...numbers("one"), { name: "double", kind: "sensor", formula: "one * 2" }];
  expect(await addTogether(await startHome(), devices)).toEqual(["created", "created"]);
});

it("acknowledges no device of a group that the disk refuses", async () => {
  const home = await startHome();
  home.machine().definitionsFile.isFull = true;
  expect(await addTogether(home, numbers("one", "two"))).toEqual([
    "RESOURCE_EXHAUSTED",
    "RESOURCE_EXHAUSTED",
  ]);
  expect(await home.names()).toEqual(["first"]);
});

const startWithSwitches = (): Promise<DeviceMesh> =>
  DeviceMesh.start({
    one: { kind: "switch", virtual: true },
    two: { kind: "switch", virtual: true },
    three: { kind: "switch", virtual: true },
  });

/** @returns for each edit, the device's settings or the error's code */
function editTogether(home: DeviceMesh, edits: readonly DeviceUpdate[]): Promise<unknown[]> {
  const outcomes = edits.map((edit) =>
    home.mesh.begin(updateDevice, edit).then(
      ({ settings }) => settings,
      ({ code }: MeshError) => code,
    ),
  );
  return home.mesh.run(Promise.all(outcomes));
}

it.each<Omit<DeviceUpdate, "name">>([{ room: "Hall" }, { maxOnSeconds: 600 }])(
  "stores the edit %o of several outputs in one write, and leaves them on",
  async (edit) => {
    const home = await startWithSwitches();
    await home.set("two", "on");
    const { definitionsFile } = home.machine();
    definitionsFile.writes = 0;
    const edits = ["one", "two", "three"].map((name) => ({ name, ...edit }));
    expect(await editTogether(home, edits)).toMatchObject([edit, edit, edit]);
    expect([definitionsFile.writes, home.state("two").values]).toEqual([1, { on: 1 }]);
  },
);

it("loses no edit of a group that also changes the kind of a device, and edits another twice", async () => {
  const home = await startWithSwitches();
  await editTogether(home, [
    { name: "one", room: "Hall" },
    { name: "two", kind: "number", replace: true },
    { name: "three", room: "Shed" },
    { name: "three", displayName: "Fan" },
  ]);
  await home.crash();
  const stored = ["one", "two", "three"].map((name) => home.mesh.begin(getDevice, { name }));
  expect((await home.mesh.run(Promise.all(stored))).map(({ settings }) => settings)).toMatchObject([
    { room: "Hall" },
    { kind: "number" },
    { room: "Shed", displayName: "Fan" },
  ]);
});

it("leaves outputs on when the disk refuses their edits", async () => {
  const home = await startWithSwitches();
  await home.set("two", "on");
  home.machine().definitionsFile.isFull = true;
  const edits = ["one", "two"].map((name) => ({ name, maxOnSeconds: 600 }));
  expect(await editTogether(home, edits)).toEqual(["RESOURCE_EXHAUSTED", "RESOURCE_EXHAUSTED"]);
  expect(home.state("two").values).toEqual({ on: 1 });
});
