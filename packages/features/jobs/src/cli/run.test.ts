import type { CommandEnvironment } from "@pi-controller/cli-kit";
import { expect, it, vi } from "vitest";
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

it("detaches from a direct job", async () => {
  const call = vi.fn().mockResolvedValue({ id: "job-1" });
  const environment = {
    env: {},
    terminal: { print: vi.fn() },
    withMesh: (_context: unknown, work: (mesh: object) => unknown) => work({ call }),
  } as unknown as CommandEnvironment;
  expect(await run(["--direct", "--detach", "-o", "json", "--", "true"], environment)).toBe(0);
  expect(call.mock.calls.map(([, input]): unknown => input)).toMatchObject([{ direct: true }]);
});
