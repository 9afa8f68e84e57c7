import type { Caller, TerminationSignal } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { expect, it } from "vitest";
import type { Unreachable } from "../contract/index.ts";
import { sampleJob, sampleRun } from "../testing/sample-views.ts";
import { InterruptHandler } from "./interrupt-handler.ts";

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
  const interruptHandler = new InterruptHandler(components, Promise.resolve(job), { retries });
  interruptHandler.observe(job);
  for (const signal of signals) await interruptHandler.handle(signal);
  if (interruptHandler.detached.aborted) effects.push("detach");
  return { effects, notes };
}

it("escalates from interrupt to cancel to detach with each Ctrl-C", async () => {
  const { effects } = await send(["SIGINT", "SIGINT", "SIGINT"]);
  expect(effects).toEqual(["jobs.signal", "jobs.cancel", "detach"]);
});

it("cancels on the first Ctrl-C if another run could start", async () => {
  const rolling = sampleJob([sampleRun("pi-a"), sampleRun("pi-b", { state: "waiting" })]);
  for (const options of [{ job: rolling }, { job: sampleJob([], { state: "waiting" }) }, { retries: 2 }]) {
    expect((await send(["SIGINT"], options)).effects).toEqual(["jobs.cancel"]);
  }
});

it.each<[Unreachable, string]>([
  [
    [{ id: "id-pi-a", name: "pi-a", reason: "not responding" }],
    "pi-a did not respond, and may still be running the job\n",
  ],
  [[], "No run received the signal\n"],
])("does not cancel a job automatically if the signal did not reach it (%#)", async (unreachable, note) => {
  expect(await send(["SIGINT"], { signalled: 0, unreachable })).toEqual({
    effects: ["jobs.signal"],
    notes: ["Interrupting the job. Press Ctrl-C again to cancel it\n", note],
  });
});

it("cancels the job on SIGTERM, but only detaches on SIGHUP", async () => {
  expect((await send(["SIGTERM"])).effects).toEqual(["jobs.cancel"]);
  expect((await send(["SIGHUP"])).effects).toEqual(["detach"]);
});
