import { describe, expect, it } from "vitest";
import { file, job } from "./results.fixture.ts";
import { summarize } from "./summary.ts";

describe("summarize", () => {
  it("ends with the ten slowest files and the totals", () => {
    const files = Array.from({ length: 12 }, (_, index) => file(index + 1));
    const { text, ok } = summarize([{ job: job("unit"), ok: true, files }], []);
    const lines = text.split("\n");
    expect(lines).toHaveLength(12);
    expect(lines[1]).toBe("   12.0 s  file-12");
    expect(lines.slice(-2)).toEqual(["    3.0 s  file-3", "12 passed, 0 failed, 0 skipped"]);
    expect(ok).toBe(true);
  });

  it("repeats failures", () => {
    const files = [file(1, { failed: 1, skipped: 2, failures: ["lamp > glows\nit is dark"] })];
    const { text, ok } = summarize([{ job: job("unit"), ok: false, files }], ["lint"]);
    expect(text).toMatch(/^lamp > glows\nit is dark\n.*failed: lint, unit\n1 passed, 1 failed, 2 skipped$/s);
    expect(text).toContain("\nfailed: lamp > glows: it is dark\n");
    expect(ok).toBe(false);
  });

  it("fails if a check failed, a process died without a report, or no test ran", () => {
    const passed = { job: job("unit"), ok: true, files: [file(1)] };
    expect(summarize([passed], ["types"]).ok).toBe(false);
    expect(summarize([passed, { job: job("e2e"), ok: false, files: [] }], []).ok).toBe(false);
    expect(summarize([{ ...passed, files: [] }], []).ok).toBe(false);
  });

  const flaky = (name: string) => ({
    job: job(name),
    ok: true,
    files: [file(1)],
    firstFailure: {
      job: job(name),
      ok: false,
      files: [file(1, { failed: 1, failures: [`${name} > glows\nit is dark`] })],
    },
  });

  it("names a flaky file with its first failure", () => {
    expect(summarize([flaky("lamp")], []).text).toMatch(
      /\nflaky: lamp > glows: it is dark\n1 passed, 0 failed, 0 skipped$/,
    );
  });

  it("passes with two flaky files", () => {
    expect(summarize(["a", "b"].map(flaky), []).ok).toBe(true);
  });

  it("fails with three flaky files", () => {
    const { text, ok } = summarize(["a", "b", "c"].map(flaky), []);
    expect(text).toContain("failed: 3 flaky files");
    expect(ok).toBe(false);
  });
});
