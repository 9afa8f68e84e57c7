import { mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { TestMesh } from "@pi-controller/feature/testing";
import { expect, it } from "vitest";
import { manifest } from "../manifest.ts";
import { SchedulerLoader } from "../scheduler-loader.ts";
import { jobResources } from "../standing/kind.ts";
import { MemoryLocks } from "../testing/memory-locks.ts";
import { SimulatedRunner } from "../testing/simulated-runner.ts";
import { jobProblemSource } from "./problem-source.ts";
// Preloaded, because the virtual clock does not wait for imports.
import "../scheduler.ts";

it("lists a damaged job database across restarts, until its copy is deleted", async () => {
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const loader: SchedulerLoader = new SchedulerLoader(context, {
        resources: jobResources(context, () => loader),
        databasePath: join(context.paths.directory, "jobs.db"),
        ports: () => ({
          locks: new MemoryLocks(context.clock).portFor(() => true),
          oldCopy: { forgottenUntilMs: () => 0 },
          runner: new SimulatedRunner(context.clock),
        }),
      });
      const problems = jobProblemSource(context, loader);
      return { jobs: { problems, services: [loader] } };
    },
  });
  await mesh.add({ name: "a" });
  const directory = join(mesh.node("a").directory, "jobs");
  await mkdir(directory);
  await writeFile(join(directory, "jobs.db"), "not a database");
  for (let start = 0; start < 2; start++) {
    await mesh.restart("a");
    expect(mesh.peer("a").features.jobs.problems.current?.()).toMatchObject([
      { title: "The job database on a was damaged", alert: { topic: "disks" } },
    ]);
  }

  for (const name of await readdir(directory))
    if (name.includes(".damaged-")) await rm(join(directory, name));
  const { problems } = mesh.peer("a").features.jobs;
  await problems.onRequest?.();
  expect(problems.current?.()).toEqual([]);
});
