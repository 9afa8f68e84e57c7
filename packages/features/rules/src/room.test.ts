import { hash } from "node:crypto";
import { deflateRawSync } from "node:zlib";
import { MAX_RECORD_LENGTH } from "@pi-controller/document";
import { expect, it } from "vitest";
import { disableRule, enableRule, type RuleEdit, type RuleSpec, ruleSpecSchema } from "./contract/index.ts";
import {
  fitted,
  MAX_MESH_RULES_BYTES,
  MAX_RULES_BYTES,
  requireMeshRoom,
  requireRoom,
  unpacked,
} from "./room.ts";
import { specNamed } from "./testing/sample-rules.ts";
import { SHED, TestHome } from "./testing/test-home.ts";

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

/** Chinese characters that do not compress, between quotes. */
function noiseWithQuotes(seed: number): string {
  const codes = Array.from({ length: 220 }, (_, at) =>
    hash("sha256", `${seed}/${at}`, "buffer").readUInt16BE(),
  );
  return String.fromCodePoint(...codes.map((code) => 0x4e00 + (code % 20_000))) + '"'.repeat(65);
}

it.each([
  ["long texts", () => "x".repeat(440), "28000 characters"],
  ["texts that have many quotes and do not compress", noiseWithQuotes, "too many quotes"],
])("a rule with %s is refused if it could not be listed", async (_what, textOf, reason) => {
  const home = await TestHome.start();
  const alertOf = (index: number) => ({ type: "alert", title: "Open", text: textOf(index) }) as const;
  const actions = Array.from({ length: 64 }, (_, index) => alertOf(index));
  await expect(home.create({ when: { type: "change", device: "door" }, actions })).rejects.toThrow(reason);
});

/** As long as release 0.4.0 allowed with a signature of 1,000 characters. */
function longestFormerRule(): RuleSpec {
  const withQuotes = (count: number): RuleSpec => {
    const alertOf = (index: number) => {
      const text = '"'.repeat(Math.floor((count + index) / 64));
      return { type: "alert", title: "Open", text } as const;
    };
    const actions = Array.from({ length: 64 }, (_, index) => alertOf(index));
    return specNamed("rule", { when: { type: "change", device: "door" }, actions });
  };
  const lengthOf = (text: string) => text.length + JSON.stringify(text).length + 1_500;
  let count = 9_000;
  while (lengthOf(JSON.stringify(withQuotes(count + 1))) <= MAX_RECORD_LENGTH) count += 10;
  return withQuotes(count - 10);
}

it("a rule at the size limit of 0.4.0 can be saved, enabled and renewed, and is listed with its signature", async () => {
  const home = await TestHome.start();
  await home.create(longestFormerRule());
  await home.call(disableRule, { name: "rule" });
  await home.call(enableRule, { name: "rule" });
  const [record = expect.unreachable()] = await home.signedRecords("rule", SHED);
  await home.run(record.keep(home.as("bob")));
  await home.clock.advance(1_000);
  expect(await home.signedRecords("rule", SHED)).toMatchObject([{ authorName: "bob", problem: undefined }]);
});

it("a rule with 16 actions is accepted, even if all its texts are quotes", async () => {
  const home = await TestHome.start();
  const alert = { type: "alert", title: '"'.repeat(120), text: '"'.repeat(500) } as const;
  const actions = Array.from({ length: 16 }, () => alert);
  const rule = await home.create({ when: { type: "change", device: "door" }, actions });
  expect(rule.status).toBe("active");
});

it("a short published text cannot expand into a long one", () => {
  const text = " ".repeat(MAX_RECORD_LENGTH);
  expect(unpacked(`deflate:${deflateRawSync(text).toString("base64")}`)).toHaveLength(0);
});

it("a long text that compresses very well can be read back", () => {
  const text = "水".repeat(MAX_RECORD_LENGTH);
  expect(unpacked(fitted(text, {}))).toBe(text);
});
