import type { ChannelAnswer } from "@pi-controller/procedures";
import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import { nodeId } from "../testing/samples.ts";
import { ChannelStream, type ChannelStreamComponents } from "./channel-stream.ts";

const echo = (requests: readonly unknown[]): ChannelAnswer[] =>
  requests.map((result) => ({ kind: "result", result }));
const numbers = (count: number) => Array.from({ length: count }, (_, index) => index);

function fixture(more: Partial<ChannelStreamComponents> = {}) {
  const clock = new VirtualClock();
  const sent: object[] = [];
  const socket = {
    isOpen: true,
    isPaused: false,
    unsentBytes: 0,
    send: (message: object) => void sent.push(message),
    pause: () => void Object.assign(socket, { isPaused: true }),
    resume: () => void Object.assign(socket, { isPaused: false }),
    close: () => void Object.assign(socket, { isOpen: false }),
    recheck: vi.fn<() => void>(),
  };
  const call = vi.fn<ChannelStreamComponents["call"]>(async (requests) => echo(requests));
  const components = { socket, call, admit: () => 0, audit() {}, onClosed() {}, clock, logger: silentLogger };
  const stream = new ChannelStream({ ...components, ...more }, { node: nodeId(1) });
  return {
    call,
    clock,
    socket,
    sent,
    stream,
    batchSizes: () => call.mock.calls.map(([requests]) => requests.length),
    ask: (requests: readonly unknown[]): void => {
      for (const request of requests) stream.receive(Buffer.from(JSON.stringify(request)));
    },
  };
}

async function settle(): Promise<void> {
  for (let turn = 0; turn < 30; turn++) await new Promise((resolve) => setImmediate(resolve));
}

describe("a channel", () => {
  it("answers in order, and batches what arrives during a call", async () => {
    const { ask, batchSizes, sent } = fixture();
    ask(numbers(100));
    await settle();
    expect(sent).toEqual(echo(numbers(100)));
    expect(batchSizes()).toEqual([1, 64, 35]);
  });

  it("delivers every request in small batches when only part of each is handled", async () => {
    const { ask, batchSizes, call, sent } = fixture();
    call.mockImplementation(async (requests) => echo(requests.slice(0, 1)));
    const requests = numbers(5).map((index) => String(index).repeat(30_000));
    ask(requests);
    await settle();
    expect(sent).toEqual(echo(requests));
    expect(batchSizes()).toEqual([1, 2, 2, 2, 1]);
  });

  it("fails the requests of a failed call without repeating them, and carries on", async () => {
    const { ask, call, sent } = fixture();
    call.mockRejectedValueOnce(new MeshError("UNAVAILABLE", "It is away"));
    ask(numbers(2));
    await settle();
    expect(sent).toEqual([
      { kind: "error", code: "UNAVAILABLE", reason: "UNAVAILABLE", detail: "It is away" },
      ...echo([1]),
    ]);
  });

  it("pauses while the client is not reading its responses", async () => {
    const { ask, call, socket, sent, stream } = fixture();
    socket.unsentBytes = 128 * 1024;
    ask(numbers(512));
    await settle();
    expect([call.mock.calls.length, socket.isPaused]).toEqual([0, true]);
    socket.unsentBytes = 0;
    stream.drained();
    await settle();
    expect([sent.length, socket.isPaused]).toEqual([512, false]);
  });

  it("waits for the rate limit instead of refusing", async () => {
    const { ask, clock, sent } = fixture({ admit: vi.fn(() => 0).mockReturnValueOnce(5) });
    ask(numbers(3));
    await settle();
    expect(sent).toEqual([]);
    await clock.advance(5);
    await settle();
    expect(sent).toEqual(echo(numbers(3)));
  });

  it("drops waiting requests when the client disconnects", async () => {
    const { ask, batchSizes, stream } = fixture();
    ask(numbers(10));
    stream.closed();
    await settle();
    expect(batchSizes()).toEqual([1]);
  });
});
