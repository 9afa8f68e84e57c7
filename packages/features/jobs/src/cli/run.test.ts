import type { CommandEnvironment } from "@pi-controller/cli-kit";
import { expect, it } from "vitest";
import { run } from "./run.ts";

it("explains how to write commands if a job file's script is not a file", async () => {
  const terminal = { readInput: async () => Buffer.from("script: hostname\n") };
  const environment = { terminal } as unknown as CommandEnvironment;
  await expect(run(["pi-a", "-f", "-"], environment)).rejects.toThrow('"script: |"');
});

it("refuses a lease for a direct job, which would not have one", async () => {
  const args = ["--direct", "--lease", "5s", "--", "true"];
  await expect(run(args, {} as CommandEnvironment)).rejects.toThrow("Choose either --direct or --lease");
});
