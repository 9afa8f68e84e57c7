import { dnsLabelSchema } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { nameProblem } from "./name-problem.ts";

const rules = { schema: dnsLabelSchema, taken: ["pump"] };

describe("nameProblem", () => {
  it.each(["", "  ", "pi-kitchen", "pi-kitchen "])("accepts %j", (name) => {
    expect(nameProblem(name, rules, false)).toBeUndefined();
  });

  it("states the rule, and suggests a name that follows it", () => {
    expect(nameProblem("Küche Pi!", rules, true)).toMatch(/^Must be 1 to 63 lower-case .*\. Try kuche-pi\.$/);
  });

  it.each(["温室", "Pump"])("suggests nothing invalid or taken for %j", (name) => {
    expect(nameProblem(name, rules, true)).toMatch(/at the start or end\.$/);
  });

  it("reports an unfinished name only once the user has stopped typing", () => {
    expect(nameProblem("pi-", rules, true)).toBeUndefined();
    expect(nameProblem("pi-", rules, false)).toMatch(/Try pi\.$/);
  });

  it("reports a name that is in use", () => {
    expect(nameProblem("pump", rules, true)).toBe("This name is already in use.");
  });
});
