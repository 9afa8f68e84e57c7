import { expect, it } from "vitest";
import { MAX_STANDING_JOBS, planJob } from "./contract/index.ts";
import { JobMesh } from "./testing/job-mesh.ts";

const yearly = (name: string) => ({ name, command: ["true"], schedule: { cron: "0 7 1 6 *" } });

it("refuses a dry run of one schedule too many, but not of a replacement", async () => {
  const mesh = await JobMesh.start(["pi-a"]);
  for (let index = 0; index < MAX_STANDING_JOBS; index++) await mesh.submit(yearly(`job-${index}`));
  await expect(mesh.call(planJob, yearly("extra"))).rejects.toThrow("limit of 200 schedules and services");
  expect((await mesh.call(planJob, yearly("job-0"))).nodes).toHaveLength(1);
});
