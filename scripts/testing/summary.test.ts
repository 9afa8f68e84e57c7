import { describe, expect, it } from "vitest";
import type { FileResult } from "./reporter.ts";
import { summarize } from "./summary.ts";

function file(seconds: number, changes: Partial<FileResult> = {}): FileResult {
  const counts = { passed: 1, failed: 0, skipped: 0 };
  return { path: `file-${seconds}`, durationMs: seconds * 1000, ...counts, failures: [], ...changes };
}

describe("summarize", () => {
  it("ends with the ten slowest files and the totals", () => {
    const files = Array.from({ length: 12 }, (_, index) => file(index + 1));
    const { text, ok } = summarize([{ name: "unit", ok: true, files }], []);
    const lines = text.split("\n");
    expect(lines).toHaveLength(12);
    expect(lines[1]).toBe("   12.0 s  file-12");
    expect(lines.slice(-2)).toEqual(["    3.0 s  file-3", "12 passed, 0 failed, 0 skipped"]);
    expect(ok).toBe(true);
  });

  it("repeats failures", () => {
    const files = [file(1, { failed: 1, skipped: 2, failures: ["lamp > glows\nit is dark"] })];
    const { text, ok } = summarize([{ name: "unit", ok: false, files }], ["lint"]);
    expect(text).toMatch(/^lamp > glows\nit is dark\n.*failed: lint, unit\n1 passed, 1 failed, 2 skipped$/s);
    expect(text).toContain("\nfailed: lamp > glows: it is dark\n");
    expect(ok).toBe(false);
  });

  it("fails if a check failed, a process died without a report, or no test ran", () => {
    const passed = { name: "unit", ok: true, files: [file(1)] };
    expect(summarize([passed], ["types"]).ok).toBe(false);
    expect(summarize([passed, { name: "e2e", ok: false, files: [] }], []).ok).toBe(false);
    expect(summarize([{ ...passed, files: [] }], []).ok).toBe(false);
  });
});
