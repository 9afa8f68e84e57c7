import { describe, expect, it } from "vitest";
import { changeOf, headerPinOf, viewOf } from "../testing/pin-samples.ts";
import { headerRows, neighbour, pinName, positionState } from "./header-layout.ts";
import { signalOf } from "./pin-signal.ts";

/** The first six positions of the header, shuffled. */
const header = [
  headerPinOf({ position: 6, kind: "ground", gpio: null }),
  headerPinOf({ position: 1, kind: "3v3", gpio: null }),
  headerPinOf({ position: 2, kind: "5v", gpio: null }),
  headerPinOf({ position: 5, gpio: 3 }),
  headerPinOf({ position: 3, gpio: 2 }),
  headerPinOf({ position: 4, gpio: 99 }),
];

describe("headerRows", () => {
  it("puts odd positions left and even ones right, as on the board", () => {
    expect(headerRows(header).map((row) => row.map(({ position }) => position))).toEqual([
      [1, 2],
      [3, 4],
      [5, 6],
    ]);
  });
});

describe("pinName", () => {
  it("returns the label of a position", () => {
    expect(header.map(pinName)).toEqual(["Ground", "3.3 V", "5 V", "GPIO3", "GPIO2", "GPIO99"]);
  });
});

describe("neighbour", () => {
  it.each([
    ["ArrowDown", 3, 5],
    ["ArrowUp", 5, 3],
    ["ArrowRight", 3, 4],
    ["ArrowLeft", 4, 3],
    ["Home", 5, 3],
    ["End", 3, 5],
  ])("moves with %s from %i to %i", (key, from, to) => {
    expect(neighbour(header, from, key)).toBe(to);
  });

  it.each([
    ["power is above", "ArrowUp", 3],
    ["the header ends below", "ArrowDown", 5],
    ["ground is beside it", "ArrowRight", 5],
    ["there is nothing left of the left column", "ArrowLeft", 3],
    ["the key is not a navigation key", "Enter", 3],
  ])("does not move if %s", (_, key, from) => {
    expect(neighbour(header, from, key)).toBeNull();
  });
});

const view = viewOf({ name: "pump" });

describe("positionState", () => {
  it.each([
    ["3.3 V", headerPinOf({ kind: "3v3", gpio: null }), "power3", ""],
    ["ground", headerPinOf({ kind: "ground", gpio: null }), "ground", ""],
    ["a free pin", headerPinOf({}), "free", ""],
    ["a pin of a bus that is on", headerPinOf({ bus: "i2c-1" }), "bus", "i2c-1"],
    ["a pin that the board uses", headerPinOf({ reservedFor: "the ID EEPROM" }), "reserved", "board"],
    ["a pin whose holder the user may not see", headerPinOf({ reservation: view.id }), "held", "reserved"],
  ])("shows %s", (_, pin, look, note) => {
    expect(positionState(pin, null, false, null)).toMatchObject({ look, note, sign: "", spokenText: "" });
  });

  it("shows a pin's holder in words as well as by colour", () => {
    expect(positionState(headerPinOf({}), view, true, null)).toMatchObject({
      look: "mine",
      note: "yours: pump",
    });
    expect(positionState(headerPinOf({}), view, false, null)).toMatchObject({
      look: "held",
      note: "ann: pump",
    });
  });

  it("shows a level as a symbol and as text", () => {
    const signal = signalOf(view, changeOf({}), false);
    expect(positionState(headerPinOf({}), view, true, signal)).toMatchObject({
      sign: "H",
      level: "high",
      spokenText: "high",
    });
  });

  it("never shows the last level of a node that is down as current", () => {
    const signal = signalOf(view, changeOf({}), true);
    expect(positionState(headerPinOf({}), view, true, signal)).toMatchObject({
      sign: "?",
      level: null,
      spokenText: "unknown, last high",
    });
  });
});
