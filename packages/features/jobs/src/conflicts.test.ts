import { describeResourceContract, type Variant } from "@pi-controller/feature/testing/resource-contract";
import { deleteJob } from "./contract/index.ts";
import { JobMesh } from "./testing/job-mesh.ts";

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
    conflicts: (at) => mesh.scheduler(at).conflicts(mesh.node(at).signatures),
  };
});
