import { describe, expect, it } from "vitest";
import { containsSession } from "./contains.ts";
import type { Request } from "./session.ts";

const get = (path: string, body: unknown = {}): Request => ({
  ask: `GET ${path}`,
  answer: { status: 200, body },
});
const contains = (later: readonly Request[], earlier: readonly Request[]) =>
  containsSession([{ about: "later", steps: later }], [{ about: "earlier", steps: earlier }]);

describe("a later session", () => {
  it("contains an earlier one if it only adds steps and fields", () => {
    const later = [get("/a", { count: "{number}", name: "x" }), get("/new"), get("/b")];
    expect(contains(later, [get("/a", { count: "{number}" }), get("/b")])).toBe(true);
  });

  it.each([
    ["lacks a step", [get("/a", { name: "x" })]],
    ["has another order", [get("/b"), get("/a", { name: "x" })]],
    ["lacks a field", [get("/a"), get("/b")]],
    ["accepts more values", [get("/a", { name: "{text}" }), get("/b")]],
    ["asks another peer", [get("/a", { name: "x" }), { ...get("/b"), at: "pi-b" }]],
  ])("does not contain an earlier one if it %s", (_, later) => {
    expect(contains(later, [get("/a", { name: "x" }), get("/b")])).toBe(false);
  });
});
