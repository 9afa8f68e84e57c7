import type { Board } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { copiedLabelChanges, labelChanges, nodeLabels } from "./node-labels.ts";

const bare = {
  family: "pi-5",
  gpioChips: [],
  i2cBuses: [],
  spiDevices: [],
  pwmChips: [],
} as unknown as Board;
const wired: Board = { ...bare, i2cBuses: [1], spiDevices: ["0.0"], uarts: ["uart-0"] };
const buses = (value: string | null) =>
  Object.fromEntries(["i2c-1", "spi-0.0", "uart-0"].map((bus) => [`pi-controller.io/${bus}`, value]));

describe("updating a node's labels", () => {
  it("adds the buses that were turned on", () => {
    expect(labelChanges(nodeLabels("a", bare), "a", wired)).toEqual(buses("true"));
  });

  it("removes the buses that were turned off", () => {
    expect(labelChanges(nodeLabels("a", wired), "a", bare)).toEqual(buses(null));
  });

  it("keeps the user's labels", () => {
    const current = { ...nodeLabels("a", bare), shelf: "upper", "pi-controller.io/camera": "true" };
    expect(labelChanges(current, "a", bare)).toEqual({});
  });

  it("does not touch another machine that has taken the name", () => {
    expect(labelChanges(nodeLabels("newer", bare), "a", wired)).toEqual({});
  });
});

describe("copying a node's labels from the mesh", () => {
  it("adds, changes and removes the copied labels", () => {
    const current = { room: "shed", floor: "1" };
    expect(copiedLabelChanges(current, "floor=1,room=shed", { room: "garden", outdoor: "" })).toEqual({
      labels: { room: "garden", outdoor: "", floor: null },
      copied: "outdoor=,room=garden",
    });
  });

  it.each([
    ["set", undefined, { room: "garden" }],
    ["set to the same value", undefined, { room: "attic" }],
    ["changed", "room=shed", { room: "garden" }],
    ["changed before the mesh dropped it", "room=shed", {}],
  ])("leaves a label that somebody else has %s", (_, copied, meshLabels) => {
    expect(copiedLabelChanges({ room: "attic" }, copied, meshLabels)).toEqual({
      labels: {},
      copied: undefined,
    });
  });

  it.each([
    "node-role.kubernetes.io/master",
    "kubernetes.io/os",
    "pi-controller.io/node",
    "a..b/c",
    "a-.b/c",
  ])("skips the key %s, but not the others", (key) => {
    expect(copiedLabelChanges({}, undefined, { [key]: "x", "example.com/a.-b": "y" }).labels).toEqual({
      "example.com/a.-b": "y",
    });
  });
});
