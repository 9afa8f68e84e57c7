import type { Caller } from "@pi-controller/cli-kit";
import { expect, it } from "vitest";
import type { Job } from "../contract/index.ts";
import { sampleJob } from "../testing/sample-views.ts";
import { restartJob, stopJob } from "./lifecycle.ts";

async function callsOf(act: typeof stopJob, job: Partial<Job>): Promise<string[]> {
  const names: string[] = [];
  const call = async ({ name }: { readonly name: string }) => {
    names.push(name);
    return { unreachable: [] };
  };
  await act({ call } as Caller, sampleJob([], job));
  return names;
}

it.each([
  ["once", ["jobs.cancel"]],
  ["schedule", ["jobs.pause", "jobs.cancel"]],
  ["service", ["jobs.pause", "jobs.cancel"]],
] as const)("stops a job of the kind %s so that it does not start again", async (kind, calls) => {
  expect(await callsOf(stopJob, { kind })).toEqual(calls);
});

it.each([
  ["running", ["jobs.cancel"]],
  ["paused", ["jobs.resume"]],
] as const)("restarts a service that is %s", async (state, calls) => {
  expect(await callsOf(restartJob, { kind: "service", state })).toEqual(calls);
});

it("suggests a trigger instead of restarting a schedule", async () => {
  await expect(callsOf(restartJob, { kind: "schedule" })).rejects.toThrow("pictl jobs trigger uptime");
});
