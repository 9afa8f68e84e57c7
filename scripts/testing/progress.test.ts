import { expect, it } from "vitest";
import type { Job } from "./jobs.ts";
import { Progress } from "./progress.ts";

function jobOf(name: string, args: readonly string[]): Job {
  return { name, args, projects: ["unit"], sharing: "any", isRetried: false };
}

it("a run's progress counts the finished files of both ended and running jobs", () => {
  const [unit, mesh] = [jobOf("unit", ["a", "b", "c"]), jobOf("mesh", ["d"])];
  const progress = new Progress([unit, mesh]);
  expect(progress.describe(0)).toBe("[0:00] 0 of 4 files");
  progress.start(unit, () => 2);
  progress.start(mesh, () => 0);
  expect(progress.describe(59_900)).toBe("[0:59] 2 of 4 files; running unit, mesh");
  progress.finish(mesh);
  expect(progress.describe(65_000)).toBe("[1:05] 3 of 4 files; running unit");
});
