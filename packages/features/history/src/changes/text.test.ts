import { expect, it } from "vitest";
import { LEVEL, WORDING } from "../testing/test-node.ts";
import { causeText, changeText } from "./text.ts";

const cover = { channels: [{ ...LEVEL, name: "position", words: ["closed", "open"] }], wording: WORDING };

it.each([
  ["closing", 100, "Did not close"],
  ["opening", 0, "Did not open"],
  ["opening", 100, "Opened"],
])("describes a cover that was %s and is at %d as %s", (mode, position, text) => {
  expect(changeText({ status: "ok", values: { position } }, { status: "ok", values: {}, mode }, cover)).toBe(
    text,
  );
});

it("tells the start of a fade from reaching its end", () => {
  const lamp = { channels: [LEVEL], wording: WORDING };
  const full = { status: "ok", values: { level: 100 }, units: { level: "%" } } as const;
  const fading = { ...full, mode: "fading" };
  expect(changeText(fading, { ...full, values: { level: 0 } }, lamp)).toBe("Fading to 100 %");
  expect(changeText(full, fading, lamp)).toBe("Level 100.0 %");
});

it("does not call a trip of the output guard an emergency stop", () => {
  const lamp = { channels: [LEVEL], wording: WORDING };
  const working = { status: "ok", values: {} } as const;
  const tripped = { status: "stopped", values: {}, note: "The output guard has switched it off" } as const;
  expect(changeText(tripped, working, lamp)).toBe("Stopped for safety");
  expect(causeText(tripped, WORDING)).toBe(tripped.note);
  expect(changeText(working, tripped, lamp)).toBe("Outputs no longer stopped");
});

it("calls an emergency stop by its name", () => {
  const lamp = { channels: [LEVEL], wording: WORDING };
  const working = { status: "ok", values: {} } as const;
  const note = `Outputs were stopped at ${new Date(0).toISOString()} by ada: smoke`;
  const stopped = { status: "stopped", values: {}, note } as const;
  expect(changeText(stopped, working, lamp)).toBe("Held by the emergency stop");
  expect(changeText(working, stopped, lamp)).toBe("Emergency stop cleared");
});
