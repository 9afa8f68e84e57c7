import { describe, expect, it } from "vitest";
import { chooseSubnet } from "./subnets.ts";

describe("choosing a subnet", () => {
  it("avoids a subnet that contains a routed address", () => {
    const first = chooseSubnet("wiki", []);
    expect(chooseSubnet("wiki", [first.replace("0/24", "7")])).not.toBe(first);
  });

  it("leaves a range that the LAN covers", () => {
    expect(chooseSubnet("wiki", ["172.16.0.0/12"])).toMatch(/^10\.203\.\d+\.0\/24$/);
  });

  it("fails when every range is taken", () => {
    expect(() => chooseSubnet("wiki", ["172.16.0.0/12", "10.0.0.0/8"])).toThrow("No subnet is free");
  });
});
