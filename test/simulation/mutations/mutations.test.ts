import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { fileOf, mutate } from "./apply.ts";
import { mutationNamed, mutations } from "./planted/index.ts";
import { hunt } from "./trials.ts";

/** Bugs from three areas that are found within seconds. `npm run simulate -- --hunt` covers the rest. */
const QUICK = ["gpio-two-holders", "requests-wait-for-ever", "enrolment-token-once-too-often"];
/** Only the number of seeds should limit the hunt. It runs at a low priority, so a busy machine slows it down a lot. */
const WITHIN_MS = 840_000;

describe("planted bugs", () => {
  it.each(mutations.map((mutation) => [mutation.name, mutation] as const))(
    "%s still matches the source code",
    (_name, mutation) => {
      const source = readFileSync(fileOf(mutation), "utf8");
      expect(mutate(mutation, source)).not.toBe(source);
    },
  );

  it("have unique names", () => {
    expect(new Set(mutations.map(({ name }) => name)).size).toBe(mutations.length);
  });

  it("are rejected unless their text occurs exactly once", () => {
    const mutation = mutationNamed(QUICK[0] ?? "");
    expect(() => mutate(mutation, "")).toThrow("0 times");
    expect(() => mutate(mutation, mutation.find.repeat(2))).toThrow("2 times");
  });

  it.each(QUICK)("%s is caught by the simulation", async (name) => {
    const caught = await hunt(mutationNamed(name), { seeds: 10, withinMs: WITHIN_MS });
    expect(caught?.violation.text).toBeTypeOf("string");
  });
});
