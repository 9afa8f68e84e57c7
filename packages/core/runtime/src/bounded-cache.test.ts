import { expect, it } from "vitest";
import { BoundedCache } from "./bounded-cache.ts";

const MAX_BYTES = 10_000;
/** Two of these fit. */
const TEXT = "x".repeat(4_000);
const TOO_LONG = "x".repeat(MAX_BYTES);

function cacheOf(...keys: readonly string[]): BoundedCache<string, unknown> {
  const cache = new BoundedCache<string, unknown>({ maxBytes: MAX_BYTES });
  for (const key of keys) cache.set(key, TEXT);
  return cache;
}

function keysIn(cache: BoundedCache<string, unknown>): string[] {
  return ["a", "b", "c"].filter((key) => cache.get(key) !== undefined);
}

it("evicts the least recently written entry", () => {
  expect(keysIn(cacheOf("a", "b", "a", "c"))).toEqual(["a", "c"]);
});

it("evicts as many entries as a large one needs", () => {
  const cache = cacheOf("a", "b");
  cache.set("c", TEXT + TEXT);
  expect(keysIn(cache)).toEqual(["c"]);
});

it("has all of its room again after it is cleared", () => {
  const cache = cacheOf("a", "b");
  cache.clear();
  cache.set("c", TEXT + TEXT);
  expect(keysIn(cache)).toEqual(["c"]);
});

it.each<[string, unknown]>([
  ["nested text", { items: [{ text: TOO_LONG }] }],
  ["wide characters", "ж".repeat(MAX_BYTES / 2)],
  ["a property's name", { [TOO_LONG]: 1 }],
  ["many numbers", Array.from({ length: MAX_BYTES / 8 }, () => 0)],
  ["a map of sets", new Map([[1, new Set([TOO_LONG])]])],
  ["the buffer behind a view", new Uint8Array(MAX_BYTES).subarray(0, 1)],
])("drops only the entry that is too large because of %s", (_, value) => {
  const cache = cacheOf("a", "b");
  cache.set("b", value);
  expect(keysIn(cache)).toEqual(["a"]);
});

it("counts the size of keys", () => {
  expect(cacheOf(TOO_LONG).get(TOO_LONG)).toBeUndefined();
});

it("keeps a value that refers to itself", () => {
  const cache = cacheOf();
  const value: unknown[] = [TEXT];
  value.push(value);
  cache.set("a", value);
  expect(cache.get("a")).toBe(value);
});
