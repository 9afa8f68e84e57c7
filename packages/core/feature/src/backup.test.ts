import { describe, expect, it } from "vitest";
import { successorsAmong } from "./backup.ts";

describe("the successor of a saved node", () => {
  const names: Record<string, string> = { a1: "shed", b2: "kitchen" };
  const successorOf = successorsAmong({ all: () => Object.keys(names), nameOf: (id) => names[id] ?? id });

  it("is the node itself while it is a member, even if another has taken its name", () => {
    expect(successorOf("a1", "kitchen")).toBe("a1");
  });

  it("is the member with its name after it was set up again", () => {
    expect(successorOf("b1", "kitchen")).toBe("b2");
  });

  it.each(["garage", undefined])("is undefined if it is gone and its saved name is %s", (name) => {
    expect(successorOf("c1", name)).toBeUndefined();
  });
});
