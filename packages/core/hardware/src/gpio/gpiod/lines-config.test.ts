import { describe, expect, it } from "vitest";
import type { LineConfig } from "../gpio-driver.ts";
import { type LineState, linesConfig } from "./lines-config.ts";
import { lineFlags } from "./uapi.ts";

const input = (config: Partial<LineConfig & { direction: "input" }> = {}): LineState => ({
  config: { direction: "input", pull: "none", activeLow: false, edges: "none", debounceMs: 0, ...config },
  level: "low",
  powerUpPull: "up",
});
const output = (
  level: LineState["level"],
  config: Partial<LineConfig & { direction: "output" }> = {},
): LineState => ({
  config: { direction: "output", activeLow: false, drive: "push-pull", level, ...config },
  level,
  powerUpPull: "up",
});

describe("linesConfig", () => {
  it("needs only the values attribute when all lines have the same configuration", () => {
    expect(linesConfig([output("low"), output("high"), output("high")])).toEqual({
      flags: lineFlags.output,
      attributes: [{ id: 2, value: 0b110n, mask: 0b111n }],
    });
    expect(linesConfig([input({ pull: "up" })])).toEqual({
      flags: lineFlags.input | lineFlags.pullUp,
      attributes: [],
    });
  });

  it("applies a line's power-up pull, and leaves the pull unchanged if that is unknown", () => {
    const idle = input({ pull: "power-up" });
    expect(linesConfig([idle]).flags).toBe(lineFlags.input | lineFlags.pullUp);
    expect(linesConfig([{ ...idle, powerUpPull: "down" }]).flags).toBe(lineFlags.input | lineFlags.pullDown);
    expect(linesConfig([{ ...idle, powerUpPull: undefined }]).flags).toBe(lineFlags.input);
  });

  it("explicitly disables the pull when none is requested", () => {
    expect(linesConfig([input()]).flags).toBe(lineFlags.input | lineFlags.pullDisabled);
  });

  it("uses attributes for lines whose configuration differs", () => {
    const lines = [
      output("high", { drive: "open-drain", activeLow: true }),
      input({ edges: "both", debounceMs: 0.5 }),
      input({ edges: "both", debounceMs: 20 }),
      output("high"),
    ];
    const edges = lineFlags.input | lineFlags.pullDisabled | lineFlags.edgeRising | lineFlags.edgeFalling;
    expect(linesConfig(lines)).toEqual({
      flags: lineFlags.output | lineFlags.openDrain | lineFlags.activeLow,
      attributes: [
        { id: 1, value: BigInt(edges), mask: 0b0110n },
        { id: 1, value: BigInt(lineFlags.output), mask: 0b1000n },
        { id: 2, value: 0b1001n, mask: 0b1001n },
        { id: 3, value: 500n, mask: 0b0010n },
        { id: 3, value: 20_000n, mask: 0b0100n },
      ],
    });
  });

  it("supports the maximum number of lines in a request", () => {
    const lines = Array.from({ length: 64 }, (_, index) => output(index === 63 ? "high" : "low"));
    expect(linesConfig(lines).attributes).toEqual([{ id: 2, value: 1n << 63n, mask: 2n ** 64n - 1n }]);
  });

  it("rejects more attributes than a request can hold", () => {
    const lines = Array.from({ length: 11 }, (_, index) => input({ debounceMs: index + 1 }));
    expect(linesConfig(lines.slice(1)).attributes).toHaveLength(10);
    expect(() => linesConfig(lines)).toThrowError(expect.objectContaining({ code: "RESOURCE_EXHAUSTED" }));
  });
});
