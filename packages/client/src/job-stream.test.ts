import { expect, it } from "vitest";
import { createClient } from "./create-client.ts";
import { startJob } from "./procedures.ts";

const job = { id: "job-1" };

function page(text: string, isDone = false): object {
  const chunks = [{ run: "run-1", stream: "stdout", base64: btoa(text) }];
  return { job, runs: [{ id: "run-1" }], chunks, unreachable: [], cursor: text, isDone };
}

/** A response that arrives byte by byte. */
function lines(values: readonly object[], tail = ""): Response {
  const bytes = new TextEncoder().encode(values.map((value) => `${JSON.stringify(value)}\n`).join("") + tail);
  const body = new ReadableStream({
    start(controller) {
      for (const byte of bytes) controller.enqueue(Uint8Array.of(byte));
      controller.close();
    },
  });
  return new Response(body, { headers: { "content-type": "application/x-ndjson" } });
}

/** Runs a direct job on a peer that gives these responses. @returns its output, and the body or cursor of each request */
async function run(...responses: readonly Response[]): Promise<{ requests: unknown[]; text: string }> {
  const requests: unknown[] = [];
  const client = createClient({
    baseUrl: "http://peer.invalid",
    fetch: async (url, { body }) =>
      responses[requests.push(body ?? url.searchParams.get("cursor")) - 1] ?? Response.error(),
  });
  let text = "";
  for await (const { output } of (await startJob(client, { direct: true })).updates)
    text += output.map(({ bytes }) => new TextDecoder().decode(bytes)).join("");
  return { requests, text };
}

const SUBMISSION = '{"direct":true}';

it("submits and follows a short job with one request", async () => {
  expect(await run(lines([job, page("a"), page("b", true)]))).toEqual({ requests: [SUBMISSION], text: "ab" });
});

it.each([
  ["ends", ""],
  ["breaks off", '{"job":'],
])("continues from the last cursor when a response %s", async (_how, tail) => {
  expect(await run(lines([job, page("a")], tail), lines([page("b", true)]))).toEqual({
    requests: [SUBMISSION, "a"],
    text: "ab",
  });
});

it("does not submit again if the response breaks off before the job", async () => {
  await expect(run(lines([]), lines([job, page("a", true)]))).rejects.toMatchObject({ code: "UNAVAILABLE" });
});
