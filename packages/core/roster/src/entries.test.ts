import { nodeNameSchema } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { revisionOf, uniqueNodeName } from "./entries.ts";

describe("uniqueNodeName", () => {
  it("adds the end of the id only when the name is taken", () => {
    expect(uniqueNodeName("raspberrypi", "12D3KooWabcDEF12", new Set())).toBe("raspberrypi");
    expect(uniqueNodeName("raspberrypi", "12D3KooWabcDEF12", new Set(["raspberrypi"]))).toBe(
      "raspberrypi-def12",
    );
  });

  it("stays valid for the longest name", () => {
    const longest = "a".repeat(63);
    expect(
      nodeNameSchema.safeParse(uniqueNodeName(longest, "12D3KooWabcDEF12", new Set([longest]))).success,
    ).toBe(true);
  });
});

describe("revisionOf", () => {
  it("does not depend on the order of keys, at any depth", () => {
    expect(revisionOf({ a: 1, b: { c: 2, d: 3 } })).toBe(revisionOf({ b: { d: 3, c: 2 }, a: 1 }));
  });

  it("changes with the content", () => {
    expect(revisionOf({ name: "pi-a" })).not.toBe(revisionOf({ name: "pi-b" }));
  });
});
