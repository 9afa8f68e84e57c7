import { describe, expect, it } from "vitest";
import { retiredStops } from "./stop-retirement.ts";

const cleared = Array.from({ length: 300 }, (_, index) => ({ id: `stop/${index}`, version: index + 2 }));
const idsOf = (stops: readonly { readonly id: string }[]) => stops.map(({ id }) => id);

describe("retiredStops", () => {
  it("returns the stops that every other member knows to be cleared", () => {
    const all = () => 1_000;
    expect(retiredStops(cleared, [all, all])).toEqual(cleared);
    const half = (id: string) => (id === "stop/299" ? undefined : 1_000);
    expect(retiredStops(cleared, [all, half])).toEqual(cleared.slice(0, -1));
  });

  it("returns only the oldest stops if a member may not have seen any", () => {
    expect(retiredStops(cleared, [() => undefined])).toEqual(cleared.slice(0, 300 - 256));
  });

  it("never returns a stop that an absent member would bring back", () => {
    const away = (id: string) => (id === "stop/3" ? 1 : undefined);
    expect(idsOf(retiredStops(cleared, [away]))).not.toContain("stop/3");
    expect(retiredStops(cleared, [away])).toHaveLength(300 - 256 - 1);
  });
});
