import { expect, it } from "vitest";
import { nodeSensors } from "./node-sensors.ts";
import { type NameRecord, nameTable } from "./table.ts";

/** @param nodes their names, by id @returns the nodes, by the ids of their sensors */
function readers(nodes: Record<string, string>, records: NameRecord[], devices: string[] = []) {
  const sensors = nodeSensors({
    nodes: Object.entries(nodes).map(([id, name]) => ({ id, name })),
    names: nameTable(records),
    devices: new Set(devices),
    signed: new Map(records.flatMap(({ device, node }) => (node === undefined ? [] : [[device, node]]))),
  });
  return Object.fromEntries([...sensors].map(([id, { node }]) => [id, node]));
}

const renamed = { device: "pi-b", name: "shed", node: "b" };

it.each(["pi-b", "shed"])("a member that calls itself %s does not get a renamed node's sensor", (name) => {
  expect(readers({ thief: name, b: "barn" }, [renamed])).toMatchObject({ "pi-b": "b" });
});

it("a node of a restored mesh gets the sensor of the lost node whose name it has", () => {
  expect(readers({ new: "shed" }, [renamed])).toEqual({ "pi-b": "new" });
});

it("a node's sensor keeps its id when the device that has the node's name is renamed", () => {
  expect(readers({ b: "shed" }, [{ device: "shed", name: "door" }], ["shed"])).toEqual({ "shed-node": "b" });
});
