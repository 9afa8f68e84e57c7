import { expect, it } from "vitest";
import * as z from "zod";
import { formFields, textOf, valueOf } from "./schema-fields.ts";

const spec = z.strictObject({
  name: z.string().min(1),
  note: z.string().optional(),
  level: z.int().default(3),
  limit: z.number().nullable(),
  mode: z.enum(["slow", "fast"]),
  colour: z.enum(["red", "blue"]).optional(),
  isOn: z.boolean().default(true),
  rooms: z.array(z.string()),
  steps: z.array(z.object({ at: z.int() })).optional(),
});
const fields = formFields(spec.shape);

/** What the form sends after it was opened with `stored`, and `typed` was entered. */
function saved(stored: Record<string, unknown>, typed: Record<string, string> = {}): object {
  return Object.fromEntries(
    fields.map((each) => [each.name, valueOf(each, typed[each.name] ?? textOf(each, stored[each.name]))]),
  );
}

it("saves an untouched generated form as it was", () => {
  const stored = {
    name: "a",
    note: "b",
    level: 0,
    limit: 1.5,
    mode: "fast",
    colour: "blue",
    isOn: false,
    rooms: ["x", "y"],
    steps: [{ at: 1 }],
  };
  expect(saved(stored)).toEqual(stored);
});

it("starts a generated form with the schema's defaults", () => {
  expect(saved({}, { name: "a" })).toEqual({
    name: "a",
    level: 3,
    limit: null,
    mode: "slow",
    isOn: true,
    rooms: [],
  });
});

it("leaves it to the schema to name the fields that cannot be read", () => {
  const { error } = spec.safeParse(saved({}, { level: "many", steps: "[" }));
  expect(error?.issues.map(({ path }) => path[0])).toEqual(["name", "level", "steps"]);
});
