import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { describeResourceContract, type Variant } from "@pi-controller/feature/testing/resource-contract";
import { expect, it } from "vitest";
import {
  deleteJob,
  getJob,
  jobResource,
  jobSpecSchema,
  pauseJob,
  resumeJob,
  submitJob,
} from "../contract/index.ts";
import { JobMesh } from "../testing/job-mesh.ts";

describeKind(jobResource, async () => {
  const echoing = (word: string) => ({
    name: "nightly",
    spec: jobSpecSchema.parse({ command: ["echo", word], schedule: { cron: "0 3 1 6 *" } }),
    paused: false,
    correlationId: "test",
  });
  return { mesh: await JobMesh.start(["a", "b"]), specs: [echoing("1"), echoing("2"), echoing("3")] };
});

describeResourceContract("a schedule", async () => {
  const mesh = await JobMesh.start(["a", "b", "c"]);
  const schedule = { cron: "0 3 1 6 *", timeZone: "UTC" };
  return {
    mesh,
    save: (at, variant) =>
      variant === undefined
        ? mesh.call(deleteJob, { id: "nightly" }, { at })
        : mesh.submit(
            { name: "nightly", command: ["echo", `${variant}`], placement: { kind: "all" }, schedule },
            at,
          ),
    copyCard: (at) => mesh.copyCard(at),
    async read(at) {
      const [job] = mesh.scheduler(at).standingJobs();
      return job && (Number(job.spec.command?.[1]) as Variant);
    },
    conflicts: (at) => mesh.conflicts(at),
  };
});

it("a schedule's revision allows one save", async () => {
  const mesh = await JobMesh.start(["a"]);
  const job = { name: "nightly", placement: { kind: "all" }, schedule: { cron: "0 3 1 6 *" } } as const;
  const save = (word: string, ifMatch: string[]) =>
    mesh.call(submitJob, { ...job, command: ["echo", word] }, { context: { ifMatch } });
  await save("one", ["none"]);
  const read: string[] = [];
  const tell = ({ revision }: { revision?: string }) => revision && read.push(revision);
  await mesh.call(getJob, { id: "nightly" }, { context: { tell } });
  await save("two", read);
  for (const stale of [["none"], read])
    await expect(save("three", stale)).rejects.toThrow("The job nightly has changed since you read it");
});

it.each(["before", "after"])(
  "a job's deletion is a conflict if a node that was cut off pauses the job, and resumes it %s the split heals",
  async (when) => {
    const mesh = await JobMesh.start(["a", "b", "c"]);
    const id = "nightly";
    const resume = () => mesh.call(resumeJob, { id }, { at: "b" });
    await mesh.submit({ name: id, command: ["true"], schedule: { cron: "0 3 1 6 *" } });
    await mesh.clock.advance(1_000);
    mesh.partition(["b"]);
    await mesh.call(deleteJob, { id });
    await mesh.clock.advance(1_000);
    await mesh.call(pauseJob, { id }, { at: "b" });
    if (when === "before") await resume();
    mesh.heal();
    await mesh.clock.advance(20_000);
    if (when === "after") await resume();
    await mesh.clock.advance(20_000);
    for (const at of ["a", "b", "c"])
      expect(await mesh.conflicts(at)).toMatchObject([
        { lost: { description: "Deletion of the job nightly" } },
      ]);
  },
);
