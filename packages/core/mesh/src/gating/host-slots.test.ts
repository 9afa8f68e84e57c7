import { describe, expect, it } from "vitest";
import { HostSlots } from "./host-slots.ts";

describe("HostSlots", () => {
  it("refuses a host at its limit until it frees a slot", () => {
    const slots = new HostSlots({ perHost: 1, inAll: 9 });
    const free = slots.take("a", () => {});
    expect(slots.take("a", () => {})).toBeUndefined();
    free?.();
    expect(slots.take("a", () => {})).toBeDefined();
  });

  it("makes room by evicting the oldest connection of the host that has the most", () => {
    const slots = new HostSlots({ perHost: 9, inAll: 3 });
    const evicted: string[] = [];
    for (const name of ["a1", "b1", "b2", "c1", "d1"]) slots.take(name.charAt(0), () => evicted.push(name));
    expect(evicted).toEqual(["b1", "a1"]);
  });
});
