import { setImmediate as nextTurn } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import type { Job } from "./jobs.ts";
import { runJobs } from "./schedule.ts";

/**
 * Runs jobs in two slots, ending them one by one.
 *
 * @param observations whether the machine is idle, each time that it is watched
 * @returns the names of the running jobs before each end
 */
async function runningBefore(
  ends: string,
  sharing: Record<string, Job["sharing"]>,
  observations: readonly boolean[] = [],
): Promise<string[]> {
  const jobs = Object.entries(sharing).map(([name, each]) => ({
    name,
    projects: [],
    args: [],
    sharing: each,
  }));
  const running = new Map<string, () => void>();
  const unseen = [...observations];
  const staysIdle = async () => unseen.shift() ?? new Promise<boolean>(() => {});
  const finished = runJobs(
    jobs,
    { slots: 2, staysIdle },
    ({ name }) => new Promise((resolve) => running.set(name, resolve)),
  );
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

  it("starts one more job, but never two, once the machine is idle", async () => {
    const sharing = { a: "any", b: "any", c: "any", d: "any" } as const;
    expect(await runningBefore("abcd", sharing, [false, false])).toEqual(["ab", "bc", "cd", "d"]);
    expect(await runningBefore("abcd", sharing, [false, true, true])).toEqual(["abc", "bcd", "cd", "d"]);
  });

  it.each([
    { a: "cluster", b: "any", c: "any" },
    { a: "any", b: "latency", c: "any" },
    { a: "any", b: "any", c: "latency" },
  ] as const)("never runs $a, $b and $c together, however idle the machine is", async (sharing) => {
    expect(await runningBefore("abc", sharing, [true, true])).toEqual(["ab", "bc", "c"]);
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
