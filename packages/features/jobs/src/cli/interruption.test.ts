import type { Caller, TerminationSignal } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { expect, it } from "vitest";
import type { Unreachable } from "../contract/index.ts";
import { sampleJob, sampleRun } from "../testing/sample-views.ts";
import { Interruption } from "./interruption.ts";

const running = sampleJob([sampleRun("pi-a")]);

async function send(
  signals: readonly TerminationSignal[],
  { job = running, retries = 0, signalled = 1, unreachable = [] as Unreachable } = {},
): Promise<{ effects: string[]; notes: string[] }> {
  const effects: string[] = [];
  const call = async ({ name }: { readonly name: string }) => {
    effects.push(name);
    return { signalled, unreachable };
  };
  const { notes, terminal } = testTerminal();
  const components = { mesh: { call } as Caller, terminal };
  const interruption = new Interruption(components, Promise.resolve(job), { retries });
  interruption.observe(job);
  for (const signal of signals) await interruption.handle(signal);
  if (interruption.detached.aborted) effects.push("detach");
  return { effects, notes };
}

it("goes a step further with each Ctrl-C", async () => {
  const { effects } = await send(["SIGINT", "SIGINT", "SIGINT"]);
  expect(effects).toEqual(["jobs.signal", "jobs.cancel", "detach"]);
});

it("cancels at the first Ctrl-C if another run could start", async () => {
  const rolling = sampleJob([sampleRun("pi-a"), sampleRun("pi-b", { state: "waiting" })]);
  for (const options of [{ job: rolling }, { job: sampleJob([], { state: "waiting" }) }, { retries: 2 }]) {
    expect((await send(["SIGINT"], options)).effects).toEqual(["jobs.cancel"]);
  }
});

it.each<[Unreachable, string]>([
  [
    [{ id: "id-pi-a", name: "pi-a", reason: "unreachable" }],
    "pi-a did not answer, and may still run the job\n",
  ],
  [[], "The signal reached no run\n"],
])("leaves it to the user to cancel a job that the signal did not reach (%#)", async (unreachable, note) => {
  expect(await send(["SIGINT"], { signalled: 0, unreachable })).toEqual({
    effects: ["jobs.signal"],
    notes: ["Interrupting the job. Press Ctrl-C again to cancel it\n", note],
  });
});

it("cancels at SIGTERM, and leaves the job running when the terminal closes", async () => {
  expect((await send(["SIGTERM"])).effects).toEqual(["jobs.cancel"]);
  expect((await send(["SIGHUP"])).effects).toEqual(["detach"]);
});
