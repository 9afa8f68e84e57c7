import type { Board } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { labelChanges, nodeLabels } from "./node-labels.ts";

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
