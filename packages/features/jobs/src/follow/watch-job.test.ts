import { MeshError } from "@pi-controller/schema";
import { expect, it, onTestFinished, vi } from "vitest";
import type { JobProgress } from "../contract/index.ts";
import { sampleJob, sampleRun } from "../testing/sample-views.ts";
import { type JobCaller, watchJob } from "./watch-job.ts";

const run = sampleRun("pi-a");

function page(text: string, isDone = false): JobProgress {
  const chunks = [{ run: run.id, stream: "stdout", base64: btoa(text) } as const];
  return { job: sampleJob([run]), runs: [run], chunks, unreachable: [], cursor: `after ${text}`, isDone };
}

/** Follows a job whose peer gives these answers, and then repeats the last. */
async function follow(...answers: readonly (JobProgress | MeshError)[]) {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const requests: unknown[] = [];
  const call = async (_definition: unknown, input: unknown) => {
    const answer = answers[requests.push(input) - 1] ?? answers.at(-1);
    if (answer instanceof MeshError) throw answer;
    return answer;
  };
  const read = async () => {
    let text = "";
    let runCount = 0;
    for await (const { output, runs } of watchJob({ call } as JobCaller, "uptime")) {
      text += output.map(({ bytes }) => Buffer.from(bytes)).join("");
      runCount += runs.length;
    }
    return { requests, runCount, text };
  };
  const [result] = await Promise.all([read(), vi.runAllTimersAsync()]);
  return result;
}

it("continues with the job's id and the last cursor", async () => {
  expect(await follow(page("one "), page("two", true))).toMatchObject({
    text: "one two",
    requests: [{ id: "uptime" }, { id: "job-1", cursor: "after one " }],
  });
});

it("does not repeat output after a peer restart invalidates the cursor", async () => {
  const outage = [new MeshError("UNAVAILABLE", "Down"), new MeshError("OUT_OF_RANGE", "Expired")];
  const result = await follow(
    page("one two "),
    ...outage,
    page("one "),
    page("two three "),
    page("four", true),
  );
  expect(result).toMatchObject({ text: "one two three four", runCount: 1 });
});

it.each(["UNAVAILABLE", "OUT_OF_RANGE", "PERMISSION_DENIED"] as const)(
  "gives up if %s persists",
  async (code) => {
    await expect(follow(page("one"), new MeshError(code, "No"))).rejects.toMatchObject({ code });
  },
);
