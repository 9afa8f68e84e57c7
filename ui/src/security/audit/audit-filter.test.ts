import { auditQuerySchema } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { auditFilterOf, queryOfFilter } from "./audit-filter.ts";

describe("queryOfFilter", () => {
  it("omits empty filters", () => {
    expect(queryOfFilter(auditFilterOf(new URLSearchParams()), null, 100)).toEqual({ limit: 100 });
  });

  it("passes on the URL's filters and the cursor", () => {
    const filter = auditFilterOf(
      new URLSearchParams("actor=ann&outcome=denied&node=12D3KooW&correlation=c1"),
    );
    expect(queryOfFilter(filter, "next", 50)).toEqual({
      limit: 50,
      actor: "ann",
      outcome: "denied",
      node: "12D3KooW",
      correlationId: "c1",
      cursor: "next",
    });
  });

  it("turns invalid URL parameters into a valid query", () => {
    const nonsense = new URLSearchParams({
      actor: ` ${"x".repeat(300)}`,
      outcome: "maybe",
      correlation: "c".repeat(99),
    });
    expect(auditQuerySchema.safeParse(queryOfFilter(auditFilterOf(nonsense), null, 100)).success).toBe(true);
  });
});
