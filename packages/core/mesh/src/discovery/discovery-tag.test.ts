import { describe, expect, it } from "vitest";
import { discoveryTag } from "./discovery-tag.ts";

const secret = (fill: number) => new Uint8Array(32).fill(fill);

describe("discoveryTag", () => {
  it("is deterministic, and differs between secrets", () => {
    expect(discoveryTag(secret(1))).toBe(discoveryTag(secret(1)));
    const tags = new Set(Array.from({ length: 200 }, (_, fill) => discoveryTag(secret(fill))));
    expect(tags.size).toBe(200);
  });

  it("does not contain part of the secret", () => {
    const bytes = Uint8Array.from({ length: 32 }, (_, index) => index * 7);
    expect(Buffer.from(bytes).toString("hex")).not.toContain(discoveryTag(bytes));
    expect(discoveryTag(bytes)).toMatch(/^[0-9a-f]{10}$/);
  });
});
