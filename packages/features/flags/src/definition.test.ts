import { describe, expect, it } from "vitest";
import { type FlagDefinition, type FlagUpdate, flagValueSchema, MAX_OVERRIDES } from "./contract/index.ts";
import { overrideFor, withOverride, withoutOverride, withUpdate } from "./definition.ts";

const KITCHEN = "node-kitchen";
const minutes = withUpdate(undefined, { value: 10 });

function valueOn(definition: FlagDefinition, labels: Record<string, string>, id = "node-other"): unknown {
  return (overrideFor(definition, { id, labels }) ?? definition).value;
}

describe("a new flag", () => {
  it.each<[FlagUpdate, string, unknown]>([
    [{ text: "true" }, "boolean", true],
    [{ text: "-2.5" }, "number", -2.5],
    [{ text: "hello" }, "string", "hello"],
    [{ text: "" }, "string", ""],
    [{ text: "null" }, "string", "null"],
    [{ text: "1.10" }, "string", "1.10"],
    [{ text: "21.0" }, "number", 21],
    [{ text: "True" }, "boolean", true],
    [{ text: "21,5", type: "number" }, "number", 21.5],
    [{ text: "Off", type: "boolean" }, "boolean", false],
    [{ text: "12345678901234567890" }, "string", "12345678901234567890"],
    [{ text: '{"days":[1,3]}' }, "json", { days: [1, 3] }],
    [{ text: "1.10", type: "number" }, "number", 1.1],
    [{ text: "true", type: "string" }, "string", "true"],
    [{ value: "true" }, "string", "true"],
    [{ value: false }, "boolean", false],
  ])("reads %j as a %s", (update, type, value) => {
    expect(withUpdate(undefined, update)).toMatchObject({ type, value });
  });

  it.each<[FlagUpdate, RegExp]>([
    [{}, /value: is required/],
    [{ text: "1", value: 1 }, /text: must be omitted/],
    [{ text: "maybe", type: "boolean" }, /value: must be true or false/],
    [{ text: "1e999", type: "number" }, /value: must be a number/],
    [{ text: "{", type: "json" }, /value: must be a JSON object or array/],
    [{ value: "é".repeat(2_100) }, /must be at most 4096 bytes/],
    [{ value: 1, overrides: [{ value: 2 }] }, /either node or labels/],
    [{ value: 1, overrides: [{ labels: "a", value: "2" }] }, /overrides\[0\].value: must be a number/],
    [{ value: 1, overrides: ["a,b", "b,a"].map((labels) => ({ labels, value: 2 })) }, /must not repeat/],
  ])("rejects invalid input (%#)", (update, message) => {
    expect(() => withUpdate(undefined, update)).toThrow(message);
  });

  it("rejects a deeply nested value", () => {
    expect(flagValueSchema.safeParse(JSON.parse("[".repeat(17) + "]".repeat(17))).success).toBe(false);
  });
});

describe("an existing flag", () => {
  const overridden = withOverride(withUpdate(minutes, { description: "Watering" }), {
    node: KITCHEN,
    text: "1",
  });

  it("keeps the fields that an update omits", () => {
    expect(withUpdate(overridden, { text: "0" })).toEqual({ ...overridden, value: 0 });
  });

  it("changes its type only on request, and only if its overrides match the new type", () => {
    expect(() => withUpdate(minutes, { text: "soon" })).toThrow("must be a number");
    expect(withUpdate(minutes, { text: "soon", type: "string" }).type).toBe("string");
    expect(() => withUpdate(overridden, { text: "soon", type: "string" })).toThrow("overrides[0].value");
  });
});

describe("overrides", () => {
  it("apply by node first, then by the most labels, regardless of the order they were added", () => {
    const overrides = [
      { node: KITCHEN, value: 1 },
      { labels: "room=garden,pump", value: 2 },
      { labels: "room=garden", value: 3 },
    ];
    for (const order of [overrides, overrides.toReversed()]) {
      const flag = order.reduce<FlagDefinition>(withOverride, minutes);
      expect(valueOn(flag, { room: "garden", pump: "" }, KITCHEN)).toBe(1);
      expect(valueOn(flag, { room: "garden", pump: "" })).toBe(2);
      expect(valueOn(flag, { room: "garden" })).toBe(3);
      expect(valueOn(flag, { room: "attic", pump: "" })).toBe(10);
    }
  });

  it("break a tie in favour of the one added last, even if the other is updated later", () => {
    const given = [
      { labels: "a", value: 1 },
      { labels: "b", value: 2 },
      { labels: "a", value: 3 },
    ];
    const flag = given.reduce<FlagDefinition>(withOverride, minutes);
    expect([valueOn(flag, { a: "", b: "" }), valueOn(flag, { a: "" })]).toEqual([2, 3]);
  });

  it("can be removed with their labels in any order", () => {
    const flag = withOverride(minutes, { labels: "b=1,a=2", value: 0 });
    expect(withoutOverride(flag, { labels: "a=2,b=1" })).toEqual(minutes);
    expect(() => withoutOverride(flag, { labels: "a=2" })).toThrow("no override for a=2");
  });

  it("are rejected for an invalid selector, type or target, or above the limit", () => {
    expect(() => withOverride(minutes, { labels: "a!=b", value: 0 })).toThrow("labels: must be key=value");
    expect(() => withOverride(minutes, { labels: "a", text: "x" })).toThrow("value: must be a number");
    expect(() => withOverride(minutes, { labels: "a", node: KITCHEN, value: 0 })).toThrow(
      "either node or labels",
    );
    const many = Array.from({ length: MAX_OVERRIDES + 1 }, (_, value) => ({ labels: `n=${value}`, value }));
    expect(() => many.reduce<FlagDefinition>(withOverride, minutes)).toThrow("at most 32 overrides");
  });
});
