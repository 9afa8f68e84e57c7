import { describe, expect, it } from "vitest";
import { HostSlots } from "./host-slots.ts";

describe("HostSlots", () => {
  it("evicts a host's own oldest connection when that host is at its limit", () => {
    const slots = new HostSlots({ perHost: 2, inAll: 9 });
    const evicted: string[] = [];
    for (const name of ["b1", "a1", "a2", "a3"]) slots.take(name.charAt(0), () => evicted.push(name));
    expect(evicted).toEqual(["a1"]);
  });

  it("has room for a host again once it frees its slot", () => {
    const slots = new HostSlots({ perHost: 1, inAll: 9 });
    const free = slots.take("a", () => {});
    expect(slots.hasRoom("a")).toBe(false);
    free();
    expect(slots.hasRoom("a")).toBe(true);
  });

  it("spares other networks while the addresses of one /64 take all slots", () => {
    const slots = new HostSlots({ perHost: 1, inAll: 16 });
    const evicted: string[] = [];
    const honest = ["ip4/192.0.2.1", "ip6/2001:db8:0:2::1"];
    const flood = Array.from({ length: 40 }, (_, index) => `ip6/2001:db8:0:1::${index + 1}`);
    for (const host of [...honest, ...flood]) slots.take(host, () => evicted.push(host));
    expect(evicted).toEqual(flood.slice(0, 26));
  });

  it("makes room by evicting the oldest connection of the host that has the most", () => {
    const slots = new HostSlots({ perHost: 9, inAll: 3 });
    const evicted: string[] = [];
    for (const name of ["a1", "b1", "b2", "c1", "d1"]) slots.take(name.charAt(0), () => evicted.push(name));
    expect(evicted).toEqual(["b1", "a1"]);
  });
});
