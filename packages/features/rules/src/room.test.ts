import { expect, it } from "vitest";
import { type RuleEdit, type RuleSpec, ruleSpecSchema } from "./contract/index.ts";
import { MAX_MESH_RULES_BYTES, MAX_RULES_BYTES, requireMeshRoom, requireRoom } from "./room.ts";
import { TestHome } from "./testing/test-home.ts";

const ruleNamed = (name: string): RuleSpec => ruleSpecSchema.parse({ name });
function taking(bytes: number): { readonly spec: RuleSpec } {
  const spec = { ...ruleNamed("large"), displayName: "" };
  return { spec: { ...spec, displayName: "x".repeat(bytes - JSON.stringify(spec).length) } };
}

it("a node takes rules up to their total size, and names it beyond", () => {
  const rule = ruleNamed("new");
  const others = MAX_RULES_BYTES - JSON.stringify(rule).length;
  expect(() => requireRoom([taking(others)], rule)).not.toThrow();
  expect(() => requireRoom([taking(others + 1)], rule)).toThrow("at most 3 MiB");
});

it("a rule that does not grow can be saved on a node that is over the total size", () => {
  const spec = ruleNamed("old");
  expect(() => requireRoom([taking(MAX_RULES_BYTES), { spec }], spec)).not.toThrow();
});

it("a mesh that is over its total size takes no new rule, but an edit that does not grow", () => {
  const edit = (name: string): RuleEdit => ({
    name,
    action: "update",
    rule: { body: { text: "x".repeat(16 * 1_024) }, jobGrants: {}, nodes: ["node"] },
  });
  const stored = Array.from({ length: MAX_MESH_RULES_BYTES / (16 * 1_024) }, (_, index) =>
    edit(`old-${index}`),
  );
  expect(() => requireMeshRoom(stored, edit("new"))).toThrow("at most 5 MiB");
  expect(() => requireMeshRoom(stored, edit("old-1"))).not.toThrow();
});

it.each([
  ["long texts", "x".repeat(440), "28000 characters"],
  ["texts full of quotes", '"'.repeat(180), "too many quotes"],
])("a rule with %s is refused if it could not be listed", async (_what, text, reason) => {
  const home = await TestHome.start();
  const actions = Array.from({ length: 64 }, () => ({ type: "alert", title: "Open", text }) as const);
  await expect(home.create({ when: { type: "change", device: "door" }, actions })).rejects.toThrow(reason);
});

it("a rule with 16 actions is accepted, even if all its texts are quotes", async () => {
  const home = await TestHome.start();
  const alert = { type: "alert", title: '"'.repeat(120), text: '"'.repeat(500) } as const;
  const actions = Array.from({ length: 16 }, () => alert);
  const rule = await home.create({ when: { type: "change", device: "door" }, actions });
  expect(rule.status).toBe("active");
});
