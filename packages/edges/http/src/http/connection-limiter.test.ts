import { Socket } from "node:net";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import { ConnectionLimiter, type ConnectionLimits } from "./connection-limiter.ts";

const limits: ConnectionLimits = {
  maxConnections: 10,
  maxConnectionsPerAddress: 4,
  connectionsPerSecond: 1,
  connectionBurst: 6,
  maxRateLimitedAddresses: 100,
  maxHandshakes: 3,
  handshakeTimeoutMs: 1_000,
};

function start(change: Partial<ConnectionLimits> = {}) {
  const clock = new VirtualClock();
  const limiter = new ConnectionLimiter({ clock }, { ...limits, ...change });
  /** An unconnected socket; only the time at which it is closed matters. */
  const arrive = (client: string | undefined) => {
    const socket = new Socket();
    return { socket, taken: limiter.add(socket, client) };
  };
  return { clock, limiter, arrive };
}

const closing = () => new Promise((resolve) => setImmediate(resolve));

describe("ConnectionLimiter", () => {
  it("limits connections in total and per remote client", async () => {
    const { limiter, arrive } = start();
    const ofOne = Array.from({ length: 5 }, () => arrive("10.0.0.1"));
    expect(ofOne.map(({ taken }) => taken)).toEqual([true, true, true, true, false]);
    for (let count = 0; count < 6; count++) expect(arrive(undefined).taken).toBe(true);
    expect(arrive("10.0.0.2").taken).toBe(false);
    for (const { socket } of ofOne) socket.destroy();
    await closing();
    expect(arrive("10.0.0.1").taken).toBe(true);
    limiter.closeAll();
    await closing();
    expect([limiter.size, limiter.pending]).toEqual([0, 0]);
  });

  it("limits the rate of new connections per client", async () => {
    const { arrive, clock } = start();
    const come = async () => {
      const { socket, taken } = arrive("10.0.0.1");
      socket.destroy();
      await closing();
      return taken;
    };
    for (let count = 0; count < 6; count++) expect(await come()).toBe(true);
    expect(await come()).toBe(false);
    expect(arrive("10.0.0.2").taken).toBe(true);
    await clock.advance(1_000);
    expect(await come()).toBe(true);
  });

  it("closes the oldest pending connection when there are too many", () => {
    const { limiter, arrive } = start();
    const [first, second, third] = [arrive(undefined), arrive(undefined), arrive(undefined)];
    limiter.settle(second.socket);
    const fourth = arrive(undefined);
    const fifth = arrive(undefined);
    const destroyed = [first, second, third, fourth, fifth].map(({ socket }) => socket.destroyed);
    expect(destroyed).toEqual([true, false, false, false, false]);
  });

  it("closes only connections that are still pending after the timeout", async () => {
    const { limiter, arrive, clock } = start();
    const [silent, shown] = [arrive(undefined), arrive(undefined)];
    limiter.settle(shown.socket);
    await clock.advance(1_000);
    expect([silent.socket.destroyed, shown.socket.destroyed]).toEqual([true, false]);
  });
});
