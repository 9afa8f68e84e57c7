import type { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { createDevice, type DeviceSettings, MAX_DEVICES_PER_NODE } from "../contract/index.ts";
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
