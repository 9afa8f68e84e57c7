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
    isRetried: false,
  }));
  const running = new Map<string, () => void>();
  const unseen = [...observations];
  const staysIdle = async () => unseen.shift() ?? new Promise<boolean>(() => {});
  const finished = runJobs(
    jobs,
    { slots: 2, maxSlots: 3, staysIdle },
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

  it("starts more jobs up to the maximum while the machine is idle", async () => {
    const sharing = { a: "any", b: "any", c: "any", d: "any" } as const;
    expect(await runningBefore("abcd", sharing, [false, false])).toEqual(["ab", "bc", "cd", "d"]);
    expect(await runningBefore("abcd", sharing, [false, true, true])).toEqual(["abc", "bcd", "cd", "d"]);
  });

  it("runs at most two timed jobs, however idle the machine is", async () => {
    const sharing = { a: "timed", b: "timed", c: "timed" } as const;
    expect(await runningBefore("abc", sharing, [true, true])).toEqual(["ab", "bc", "c"]);
  });

  it("starts no other job until the timed ones have ended", async () => {
    expect(await runningBefore("abc", { a: "timed", b: "any", c: "any" }, [true])).toEqual(["a", "bc", "c"]);
  });

  it("runs nothing beside a job that must be alone", async () => {
    expect(await runningBefore("abc", { a: "alone", b: "alone", c: "any" })).toEqual(["a", "b", "c"]);
  });
});
