import { multiaddrConnectionPair } from "@libp2p/utils";
import { describe, expect, it, vi } from "vitest";
import { skipUnheardEvents } from "./request-stream.ts";

describe("skipUnheardEvents", () => {
  it("dispatches no event for a write", () => {
    const [stream] = multiaddrConnectionPair({ delay: 0 });
    skipUnheardEvents(stream);
    const dispatch = vi.spyOn(stream, "dispatchEvent");
    stream.send(new Uint8Array(1));
    expect(dispatch).not.toHaveBeenCalled();
  });

  it("still tells a listener that the stream is idle", () => {
    const [stream] = multiaddrConnectionPair({ delay: 0 });
    skipUnheardEvents(stream);
    const onIdle = vi.fn();
    stream.addEventListener("idle", onIdle);
    stream.send(new Uint8Array(1));
    expect(onIdle).toHaveBeenCalledOnce();
  });
});
