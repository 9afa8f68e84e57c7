import { describe, expect, it } from "vitest";
import { requireNewConnection } from "./new-connection.ts";

describe("who confirms a firewall", () => {
  it("comes from outside, over a connection that the rules have let in", () => {
    const confirm = (connectedMs: number, isIndirect = false) =>
      requireNewConnection({ connectedMs, isIndirect }, 1_000);
    expect(() => confirm(1_001)).not.toThrow();
    expect(() => confirm(999)).toThrow("ask again");
    expect(() => confirm(1_001, true)).toThrow("from another machine");
    expect(() => requireNewConnection(undefined, 1_000)).toThrow("from another machine");
  });
});
