import type { MessageStream, Stream, StreamMuxer } from "@libp2p/interface";
import { multiaddrConnectionPair } from "@libp2p/utils";
import { yamux } from "@libp2p/yamux";
import { describe, expect, it, vi } from "vitest";
import { until } from "../testing/libp2p-peer.ts";
import { batchWindowUpdates } from "./yamux-window-updates.ts";

const WINDOW_BYTES = 256 * 1024;

type Kind = "batching" | "stock";

function muxerOn(connection: MessageStream, kind: Kind): StreamMuxer {
  const muxer = yamux({ enableKeepAlive: false })().createStreamMuxer(connection);
  if (kind === "batching") batchWindowUpdates(muxer);
  return muxer;
}

/** Opens a stream, and counts the frames that each end sends from then on. */
async function openStream(opener: Kind, acceptor: Kind) {
  const [outbound, inbound] = multiaddrConnectionPair({ delay: 0 });
  const accepted = new Promise<Stream>((resolve) => {
    muxerOn(inbound, acceptor).addEventListener("stream", ({ detail }) => resolve(detail));
  });
  const opened = await muxerOn(outbound, opener).createStream();
  return { opener: endOf(opened, outbound), acceptor: endOf(await accepted, inbound) };
}

function endOf(stream: Stream, connection: MessageStream) {
  const end = { stream, receivedBytes: 0, sendFrame: vi.spyOn(connection, "send") };
  stream.addEventListener("message", ({ data }) => {
    end.receivedBytes += data.byteLength;
  });
  return end;
}

describe("batchWindowUpdates", () => {
  it("acknowledges a new stream, and then sends no updates for small messages", async () => {
    const { opener, acceptor } = await openStream("batching", "batching");
    for (let count = 0; count < 20; count++) opener.stream.send(new Uint8Array(100));
    await until(() => acceptor.receivedBytes === 2_000);
    expect(acceptor.sendFrame).toHaveBeenCalledTimes(1);

    opener.sendFrame.mockClear();
    for (let count = 0; count < 20; count++) acceptor.stream.send(new Uint8Array(100));
    await until(() => opener.receivedBytes === 2_000);
    expect(opener.sendFrame).not.toHaveBeenCalled();
  });

  it.each<Kind>(["batching", "stock"])(
    "transfers several windows of data to and from a %s peer",
    async (kind) => {
      const { opener, acceptor } = await openStream("batching", kind);
      const sizes = [WINDOW_BYTES / 2 - 1, WINDOW_BYTES, 1, 5 * WINDOW_BYTES, 11];
      const totalBytes = sizes.reduce((sum, bytes) => sum + bytes);
      for (const { stream } of [opener, acceptor]) {
        for (const bytes of sizes) stream.send(new Uint8Array(bytes));
      }
      await until(() => opener.receivedBytes === totalBytes && acceptor.receivedBytes === totalBytes);
      expect([opener.stream.status, acceptor.stream.status]).toEqual(["open", "open"]);
    },
  );

  it("applies backpressure while the reader is paused", async () => {
    const { opener, acceptor } = await openStream("batching", "batching");
    acceptor.stream.pause();
    opener.stream.send(new Uint8Array(3 * WINDOW_BYTES));
    await until(() => acceptor.stream.readBufferLength === WINDOW_BYTES);
    expect(acceptor.sendFrame).not.toHaveBeenCalled();

    acceptor.stream.resume();
    await until(() => acceptor.receivedBytes === 3 * WINDOW_BYTES);
  });
});
