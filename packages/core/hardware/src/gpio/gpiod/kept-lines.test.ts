import { expect, it } from "vitest";
import { type KeptLine, linesOfName, nameOfLines } from "./kept-lines.ts";

const output = (level: "high" | "low", given = {}) =>
  ({ direction: "output", drive: "push-pull", activeLow: false, level, ...given }) as const;

it("round-trips line configurations through a descriptor name", () => {
  const lines: readonly KeptLine[] = [
    [17, output("high")],
    [4, output("low", { drive: "open-drain", activeLow: true })],
    [22, null],
  ];
  expect(nameOfLines(lines)).toBe("gpio.17ph.4dln.22x");
  expect(linesOfName("gpio.17ph.4dln.22x")).toEqual(lines);
  expect(nameOfLines(Array.from({ length: 64 }, (_, line) => [line, output("high")]))).toBeUndefined();
});

it("rejects names that do not describe lines", () => {
  for (const name of ["stored", "gpio", "gpio.", "gpio.17", "gpio.17qh", "gpio.17ph.x"]) {
    expect(linesOfName(name)).toBeUndefined();
  }
});
