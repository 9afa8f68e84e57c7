import { describe, expect, it, onTestFinished, vi } from "vitest";
import { createClient } from "./create-client.ts";
import { meshMethods } from "./procedures.ts";

const changes = (id: string, ...items: unknown[]) =>
  `data: ${JSON.stringify({ kind: "changes", changes: items, coalesced: 0 })}\nid: ${id}\n\n`;

/** A peer that gives these answers in turn. A text is a stream that arrives byte by byte, and then ends. */
function meshAnswering(...answers: (string | Error)[]) {
  vi.useFakeTimers();
  vi.setTimerTickMode("nextTimerAsync");
  onTestFinished(() => void vi.useRealTimers());
  const queries: string[] = [];
  const client = createClient({
    baseUrl: "http://127.0.0.1",
    async fetch(url, { signal }) {
      signal?.throwIfAborted();
      queries.push(url.search);
      const answer = answers.shift() ?? new Error("Connection refused");
      if (answer instanceof Error) throw answer;
      const bytes = [...new TextEncoder().encode(answer)].map((byte) => Uint8Array.of(byte));
      return new Response(
        new ReadableStream({
          pull: (stream) => (bytes.length > 0 ? stream.enqueue(bytes.shift()) : stream.close()),
        }),
      );
    },
  });
  return { mesh: meshMethods(client), queries };
}

async function take(stream: AsyncIterable<unknown>, count: number): Promise<unknown[]> {
  const items: unknown[] = [];
  for await (const item of stream) if (items.push(item) === count) break;
  return items;
}

describe("a watched stream", () => {
  it("resumes after an outage from the last whole message", async () => {
    const cut = changes("a", "20 °C") + changes("b", "21 °C").slice(0, -1);
    const { mesh, queries } = meshAnswering(cut, new Error("Down"), changes("b", "21 °C"));
    const onInterruption = vi.fn();
    expect(await take(mesh.devices.watch({}, { onInterruption }), 2)).toEqual(["20 °C", "21 °C"]);
    expect(queries).toEqual(["", "?lastEventId=a", "?lastEventId=a"]);
    expect(onInterruption.mock.calls.map(([isInterrupted]) => isInterrupted)).toEqual([true, false]);
  });

  it("reports a position only when the loop has handled its changes", async () => {
    const { mesh } = meshAnswering(changes("a", 1) + changes("b", 2, 3));
    const onPosition = vi.fn();
    await take(mesh.devices.watch({}, { onPosition }), 2);
    expect(onPosition.mock.calls).toEqual([["a"]]);
  });

  it("reports a gap, and skips a message of a newer kind", async () => {
    const { mesh } = meshAnswering(`data: {"kind":"gap"}\n\ndata: {"kind":"newer"}\n\n${changes("a", 1)}`);
    const onGap = vi.fn();
    expect(await take(mesh.devices.watch({}, { onGap }), 1)).toEqual([1]);
    expect(onGap).toHaveBeenCalledOnce();
  });

  it("fails when its token is revoked", async () => {
    const { mesh } = meshAnswering('data: {"kind":"error","code":"UNAUTHENTICATED","detail":"Revoked"}\n\n');
    await expect(take(mesh.events.watch(), 1)).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
  });

  it("fails if it has never connected", async () => {
    await expect(take(meshAnswering().mesh.events.watch(), 1)).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });

  it("can be cancelled during an outage", async () => {
    const cancel = new AbortController();
    const options = { signal: cancel.signal, onInterruption: () => cancel.abort() };
    const stream = meshAnswering(changes("a")).mesh.events.watch({}, options);
    await expect(take(stream, 1)).rejects.toMatchObject({ code: "CANCELLED" });
  });

  it("does not take the page of a proxy for a stream", async () => {
    const { mesh } = meshAnswering("<p>Log in</p>\n\n", changes("a", 1));
    await expect(take(mesh.events.watch(), 1)).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });
});
