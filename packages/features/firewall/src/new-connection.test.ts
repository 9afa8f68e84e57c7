import { describe, expect, it } from "vitest";
import { requireNewConnection } from "./new-connection.ts";

describe("a firewall confirmation", () => {
  it("must come from another machine over a new connection", () => {
    const confirm = (connectedMs: number, isIndirect = false) =>
      requireNewConnection({ connectedMs, isIndirect }, 1_000);
    expect(() => confirm(1_001)).not.toThrow();
    expect(() => confirm(999)).toThrow("opened before the trial");
    expect(() => confirm(1_001, true)).toThrow("from another machine");
    expect(() => requireNewConnection(undefined, 1_000)).toThrow("from another machine");
  });
});
