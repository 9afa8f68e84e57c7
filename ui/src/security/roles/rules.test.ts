import type { Rule } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { addDraft, draftsOf, problemText, rulesOf, ruleText, toggled } from "./rules.ts";

describe("ruleText", () => {
  const cases: readonly (readonly [Rule, string])[] = [
    [{ verbs: ["*"], resources: ["*"] }, "all actions"],
    [{ verbs: ["*"], resources: ["gpio", "jobs"] }, "all actions on gpio and jobs"],
    [{ verbs: ["get"], resources: ["*"] }, "get everything"],
    [
      { verbs: ["get", "list", "watch"], resources: ["nodes"], names: ["node-0001"] },
      "get, list and watch nodes, only node-0001",
    ],
    [
      { verbs: ["create"], resources: ["jobs"], namespaces: ["home", "garage"] },
      "create jobs, in namespace home and garage",
    ],
  ];
  it.each(cases)("describes %j in words", (rule, text) => {
    expect(ruleText(rule)).toBe(text);
  });
});

describe("rule drafts", () => {
  it("convert back to the original rules", () => {
    const rules: readonly Rule[] = [
      { verbs: ["*"], resources: ["gpio"], namespaces: ["home", "garage"] },
      { verbs: ["get", "update"], resources: ["nodes"], names: ["node-0001"] },
    ];
    expect(rulesOf(draftsOf(rules))).toEqual(rules);
  });

  it("keep distinct numbers after one is removed", () => {
    const drafts = addDraft(addDraft(addDraft(addDraft([]))).slice(1));
    expect(new Set(drafts.map(({ number }) => number)).size).toBe(3);
  });

  it("omit empty names, which means all, because an empty list would be rejected", () => {
    expect(rulesOf(addDraft([]))[0]).not.toHaveProperty("names");
    const spaced = addDraft([]).map((draft) => ({ ...draft, names: " a1 ,, b2 " }));
    expect(rulesOf(spaced)[0]).toHaveProperty("names", ["a1", "b2"]);
  });
});

describe("toggled", () => {
  it("adds and removes a word", () => {
    expect(toggled(["get"], "list")).toEqual(["get", "list"]);
    expect(toggled(["get", "list"], "get")).toEqual(["list"]);
  });

  it("never combines * with other words", () => {
    expect(toggled(["get", "list"], "*")).toEqual(["*"]);
    expect(toggled(["*"], "get")).toEqual(["get"]);
  });
});

describe("problemText", () => {
  it("says what must still be chosen, instead of quoting the schema's minimum length", () => {
    const [draft] = addDraft([]);
    if (draft === undefined) throw new Error("A draft was added");
    expect(problemText(draft, undefined)).toBeUndefined();
    expect(problemText(draft, "must not be empty")).toBe("Choose at least one kind of resource.");
    expect(problemText({ ...draft, verbs: [] }, "must not be empty")).toBe("Choose at least one action.");
    expect(problemText({ ...draft, resources: ["nodes"] }, "must be a namespace")).toBe(
      "must be a namespace",
    );
  });
});
