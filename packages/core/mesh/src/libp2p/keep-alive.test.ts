import type { Connection, Stream } from "@libp2p/interface";
import { StreamMessageEvent } from "@libp2p/interface";
import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import type { RequestOptions } from "../network.ts";
import { ByteBudget } from "./payload-assembler.ts";
import { KEEP_ALIVE_INTERVAL_MS, PeerLink } from "./peer-link.ts";
import { encodeFrame, type Frame, FrameReader } from "./request-frames.ts";

/** A link whose opening ping has been answered, and whose first interval has ended. */
async function openLink() {
  const clock = new VirtualClock();
  const packets: Frame[][] = [];
  const send = (bytes: Uint8Array) => packets.push([...new FrameReader().read(bytes)]) > 0;
  const stream = Object.assign(new EventTarget(), { send }) as unknown as Stream;
  const connection = { remotePeer: "other", newStream: async () => stream } as unknown as Connection;
  const link = new PeerLink(
    { budget: new ByteBudget(() => 1_000), clock, connection, logger: silentLogger },
    "test",
  );
  const caller = await link.caller();
  const peer = {
    clock,
    link,
    request: (options: RequestOptions = { timeoutMs: 60_000 }) =>
      void caller.request("test", new Uint8Array(), options).catch(() => undefined),
    /** The kinds of frames in each packet since the last call. */
    takePackets: () => packets.splice(0).map((frames) => frames.map(({ kind }) => kind)),
    answerPings: () => {
      for (const { id } of packets.flat().filter(({ kind }) => kind === "ping")) {
        stream.dispatchEvent(new StreamMessageEvent(encodeFrame({ kind: "pong", id })));
      }
    },
    endInterval: async () => {
      await clock.advance(KEEP_ALIVE_INTERVAL_MS);
      return link.tick();
    },
  };
  peer.answerPings();
  await peer.endInterval();
  peer.takePackets();
  return peer;
}

describe("the keep-alive of a link", () => {
  it("pings at the end of an interval without requests", async () => {
    const { endInterval, takePackets } = await openLink();
    await endInterval();
    await endInterval();
    expect(takePackets()).toEqual([["ping"], ["ping"]]);
  });

  it("piggybacks the ping on an interval's first request", async () => {
    const { endInterval, request, takePackets } = await openLink();
    for (let interval = 0; interval < 2; interval++) {
      request();
      request();
      await endInterval();
      expect(takePackets()).toEqual([["ping", "request"], ["request"]]);
    }
  });

  it("measures the round trip with a piggybacked ping", async () => {
    const { answerPings, clock, link, request } = await openLink();
    request();
    await clock.advance(7);
    answerPings();
    expect(link.roundTripMs).toBe(7);
  });

  it("reports silence only while a ping is overdue", async () => {
    const { answerPings, clock, endInterval, link } = await openLink();
    await endInterval();
    await clock.advance(KEEP_ALIVE_INTERVAL_MS / 2);
    expect(link.isSilent).toBe(false);
    await clock.advance(1);
    expect(link.isSilent).toBe(true);
    link.ping();
    expect(link.isSilent).toBe(true);
    answerPings();
    expect(link.isSilent).toBe(false);
  });

  it("reports silence as soon as a request times out on a quiet link, until the peer answers", async () => {
    const { answerPings, clock, link, request } = await openLink();
    request({ timeoutMs: 2_000 });
    await clock.advance(2_000);
    expect(link.isSilent).toBe(true);
    answerPings();
    expect(link.isSilent).toBe(false);
  });

  it("reports no silence for a request that times out while other frames arrive", async () => {
    const { answerPings, clock, link, request } = await openLink();
    request({ timeoutMs: 2_000 });
    await clock.advance(1_500);
    answerPings();
    await clock.advance(500);
    expect(link.isSilent).toBe(false);
  });

  it.each([0, 1])("gives up after three silent intervals with %i requests each", async (requests) => {
    const { endInterval, request } = await openLink();
    // Without a request, the first ping is sent only at the end of this interval, which must not count.
    if (requests === 0) await endInterval();
    const verdicts: string[] = [];
    while (verdicts.length < 3) {
      if (requests > 0) request();
      verdicts.push(await endInterval());
    }
    expect(verdicts).toEqual(["alive", "alive", "dead"]);
  });
});
