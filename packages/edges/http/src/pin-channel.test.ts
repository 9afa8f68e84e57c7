import { once } from "node:events";
import { createClient } from "@pi-controller/client";
import { openPinChannel, type PinRequest } from "@pi-controller/pins/contract";
import { reservationId, TOKEN } from "@pi-controller/pins/testing";
import { type ChannelAnswer, errorAnswer, implement } from "@pi-controller/procedures";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import { bearerOf, type UserName } from "./testing/memory-security.ts";
import { nodeId } from "./testing/samples.ts";
import { asUser, startApi } from "./testing/start-api.ts";

const pin = { id: reservationId(1), token: TOKEN };
const state = { level: "high", dutyCycle: null, frequencyHz: null, stopped: false, fault: null };
const PATIENCE = { timeout: 20_000 };

/** An edge on a virtual clock, whose owner answers everything with one pin's state. */
async function started() {
  const clock = new VirtualClock();
  const answer = vi.fn<(request: PinRequest) => Promise<ChannelAnswer>>(async () => ({
    kind: "result",
    result: [state],
  }));
  const owner = implement(openPinChannel, ({ requests }) =>
    Promise.all(requests.map((request) => answer(request as PinRequest))),
  );
  const api = await startApi({ clock, more: [owner] });
  const sockets: WebSocket[] = [];
  class KnownSocket extends WebSocket {
    constructor(url: URL, options: object) {
      super(url, options);
      sockets.push(this.on("error", () => undefined));
    }
  }
  const clientClock = new VirtualClock();
  function connect(user: UserName = "ada") {
    const client = createClient({
      baseUrl: api.url,
      credentials: { bearer: bearerOf(user) },
      clock: clientClock,
      WebSocket: KnownSocket as unknown as typeof globalThis.WebSocket,
    });
    const pins = client.gpio.connect(nodeId(0));
    onTestFinished(() => pins.close());
    return pins;
  }
  return { ...api, answer, clientClock, clock, connect, sockets };
}

describe("the pin channel", () => {
  it("is exempt from the user's rate limit, and aggregates writes in the audit log", async () => {
    const { connect, gateway, security } = await started();
    const pins = connect();
    const writes = Array.from({ length: 600 }, () => pins.write(pin, { level: "high" }));
    expect(await Promise.all([...writes, pins.read(pin)])).toEqual(Array.from({ length: 601 }, () => state));
    await gateway.stop();
    expect(security.records).toMatchObject([
      { actor: "ada", action: "pins.write", target: nodeId(0), outcome: "allowed" },
      { action: "pins.write", detail: expect.stringContaining("599 more times") },
    ]);
  });

  it("fails each request separately, and audits a denial", async () => {
    const { answer, connect, security } = await started();
    const pins = connect();
    answer.mockResolvedValueOnce(errorAnswer(new MeshError("PERMISSION_DENIED", "Not yours")));
    await expect(pins.servo(pin, 1_500)).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
    expect(answer).toHaveBeenCalledWith({
      op: "write",
      writes: [{ ...pin, value: { frequencyHz: 50, dutyCycle: 0.075 } }],
    });
    const transfers = Array.from({ length: 9 }, () => ({ bytes: Array<number>(4_096).fill(0) }));
    await expect(pins.spi(pin, { transfers })).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    expect(await pins.read(pin)).toEqual(state);
    expect(security.records).toMatchObject([{ action: "pins.write", outcome: "denied" }]);
  });

  it("is denied without the right, and closes when the login ends", async () => {
    const { answer, clock, connect, security, url } = await started();
    const stranger = createClient({ baseUrl: url, credentials: { bearer: bearerOf("nemo") } });
    await expect(stranger.gpio.connect(nodeId(0)).read(pin)).rejects.toMatchObject({
      code: "PERMISSION_DENIED",
    });
    const pins = connect();
    await pins.read(pin);
    security.shutOut.add("ada");
    await clock.advance(100);
    await expect(pins.read(pin)).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
    expect([pins.status.state, answer.mock.calls.length]).toEqual(["closed", 1]);
  });

  it("reconnects, but never sends a request twice", async () => {
    const { answer, clientClock, connect, sockets } = await started();
    const pins = connect();
    answer.mockImplementationOnce(() => {
      sockets[0]?.terminate();
      return new Promise(() => {});
    });
    await expect(pins.write(pin, { level: "high" })).rejects.toMatchObject({ code: "UNAVAILABLE" });
    const reading = pins.read(pin);
    await clientClock.advance(500);
    expect(await reading).toEqual(state);
    expect(answer.mock.calls.map(([{ op }]) => op)).toEqual(["write", "read"]);
    pins.close();
    await expect(pins.read(pin)).rejects.toMatchObject({ code: "CANCELLED" });
  });

  it("fails a request if it cannot reconnect in time", async () => {
    const { api, clientClock, connect } = await started();
    const pins = connect();
    await pins.read(pin);
    await api.stop();
    await vi.waitUntil(() => pins.status.state === "waiting", PATIENCE);
    const reading = pins.read(pin).catch((error: unknown) => error);
    await clientClock.advance(10_000);
    expect(await reading).toMatchObject({ code: "UNAVAILABLE" });
  });

  it("limits the request size and the number of channels per user", async () => {
    const { url } = await started();
    function open(): WebSocket {
      const socket = new WebSocket(`${url.replace("http", "ws")}/api/v2/pins/channel`, {
        headers: asUser("ada"),
      });
      onTestFinished(() => socket.terminate());
      return socket;
    }
    const first = open();
    await Promise.all([first, ...Array.from({ length: 15 }, open)].map((each) => once(each, "message")));
    expect((await once(open(), "close"))[0]).toBe(1013);
    first.send("x".repeat(64 * 1024 + 1));
    expect((await once(first, "close"))[0]).toBe(1009);
  });
});
