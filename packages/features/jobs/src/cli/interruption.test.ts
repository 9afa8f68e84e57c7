import type { Caller, TerminationSignal } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { expect, it } from "vitest";
import { sampleJob, sampleRun } from "../testing/sample-views.ts";
import { Interruption } from "./interruption.ts";

const running = sampleJob([sampleRun("pi-a")]);

async function effectsOf(
  signals: readonly TerminationSignal[],
  job = running,
  retries = 0,
): Promise<string[]> {
  const effects: string[] = [];
  const call = async ({ name }: { readonly name: string }) => {
    if (name !== "jobs.get") effects.push(name);
    return { ...job, signalled: 1 };
  };
  const components = { mesh: { call } as Caller, terminal: testTerminal().terminal };
  const interruption = new Interruption(components, Promise.resolve(job), { retries });
  for (const signal of signals) await interruption.handle(signal);
  return interruption.detached.aborted ? [...effects, "detach"] : effects;
}

it("goes a step further with each Ctrl-C", async () => {
  expect(await effectsOf(["SIGINT", "SIGINT", "SIGINT"])).toEqual(["jobs.signal", "jobs.cancel", "detach"]);
});

it("cancels at the first Ctrl-C if another run could start", async () => {
  const rolling = sampleJob([sampleRun("pi-a"), sampleRun("pi-b", { state: "waiting" })]);
  expect(await effectsOf(["SIGINT"], rolling)).toEqual(["jobs.cancel"]);
  expect(await effectsOf(["SIGINT"], running, 2)).toEqual(["jobs.cancel"]);
});

it("cancels at SIGTERM, and leaves the job running when the terminal closes", async () => {
  expect(await effectsOf(["SIGTERM"])).toEqual(["jobs.cancel"]);
  expect(await effectsOf(["SIGHUP"])).toEqual(["detach"]);
});
