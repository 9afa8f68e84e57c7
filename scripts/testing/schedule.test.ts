import { setImmediate as nextTurn } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import type { Job } from "./jobs.ts";
import { runJobs } from "./schedule.ts";

/** Runs jobs in two slots, ending them one by one. @returns the names of the running jobs before each end */
async function runningBefore(ends: string, sharing: Record<string, Job["sharing"]>): Promise<string[]> {
  const jobs = Object.entries(sharing).map(([name, each]) => ({
    name,
    projects: [],
    args: [],
    sharing: each,
  }));
  const running = new Map<string, () => void>();
  const finished = runJobs(jobs, 2, ({ name }) => new Promise((resolve) => running.set(name, resolve)));
  const seen: string[] = [];
  for (const name of ends) {
    await nextTurn();
    seen.push([...running.keys()].join(""));
    running.get(name)?.();
    running.delete(name);
  }
  await finished;
  return seen;
}

describe("runJobs", () => {
  it("gives a free slot to the next job", async () => {
    expect(await runningBefore("bca", { a: "any", b: "any", c: "any" })).toEqual(["ab", "ac", "a"]);
  });

  it("runs nothing beside a job that must be alone", async () => {
    expect(await runningBefore("abc", { a: "alone", b: "any", c: "alone" })).toEqual(["a", "b", "c"]);
  });

  it("keeps clusters apart, and fills the other slot meanwhile", async () => {
    const sharing = { a: "cluster", b: "cluster", c: "any", d: "any" } as const;
    expect(await runningBefore("cadb", sharing)).toEqual(["ac", "ad", "db", "b"]);
  });

  it("measures latencies only when no cluster runs", async () => {
    expect(await runningBefore("abc", { a: "cluster", b: "latency", c: "latency" })).toEqual([
      "a",
      "bc",
      "c",
    ]);
  });
});
