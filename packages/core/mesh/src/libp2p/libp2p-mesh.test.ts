import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import { setImmediate } from "node:timers/promises";
import { afterEach, describe, expect, it } from "vitest";
import { MAX_REQUEST_BYTES } from "../network.ts";
import { createTestPeer, type TestPeer, until } from "../testing/libp2p-peer.ts";
import { PROOF_TIMEOUT_MS, RETIRE_GRACE_MS } from "./peer-links.ts";

const started: TestPeer[] = [];

afterEach(async () => {
  await Promise.all(started.splice(0).map(({ network }) => network.stop()));
});

async function startPeer(options: Parameters<typeof createTestPeer>[0] = {}): Promise<TestPeer> {
  const peer = await createTestPeer(options);
  await peer.network.start(new AbortController().signal);
  started.push(peer);
  return peer;
}

async function startPair(): Promise<[TestPeer, TestPeer]> {
  const pair: [TestPeer, TestPeer] = [await startPeer(), await startPeer()];
  for (const { addressBook } of pair) {
    for (const { network } of pair) addressBook.add(network.self, network.status().addresses);
  }
  return pair;
}

function dial(from: TestPeer, to: TestPeer) {
  return from.network.dial({ peer: to.network.self }, 60_000);
}

describe("libp2pNetwork", () => {
  it("does not connect peers of different meshes", async () => {
    const one = await startPeer({ meshName: "kitchen" });
    const other = await startPeer({ meshName: "garage" });
    const result = await one.network.dial({ addresses: other.network.status().addresses }, 60_000);
    expect(result.outcome).toBe("unreachable");
    expect(result.reason).toContain("another mesh");
    expect(one.network.status().connections).toEqual([]);
  });

  it("names the port that another process uses", async () => {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const address = server.address();
    const port = typeof address === "object" ? address?.port : undefined;
    const peer = await createTestPeer({ listen: [`/ip4/127.0.0.1/tcp/${port}`] });
    await expect(peer.network.start(new AbortController().signal)).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
      message: `The mesh port ${port} on 127.0.0.1 is in use by another process`,
    });
    await peer.network.stop();
    await new Promise((resolve) => server.close(resolve));
  });

  it("reports a killed peer as disconnected, and a dial to it as refused", async () => {
    const peer = await startPeer();
    const child = spawn(
      process.execPath,
      ["--input-type=module", "-e", memberProgram(), peer.network.status().addresses[0] as string],
      { stdio: ["ignore", "pipe", "inherit"] },
    );
    let isDisconnected = false;
    peer.network.observe(({ kind }) => {
      if (kind === "disconnected") isDisconnected = true;
    });
    await until(() => peer.network.status().connections.length === 1);
    const other = peer.network.status().connections[0]?.peer as string;
    await until(() => peer.addressBook.addressesOf(other).length > 0);
    const exited = once(child, "exit");
    child.kill("SIGKILL");
    await until(() => isDisconnected);
    // The kernel closes a killed process's sockets one by one, so the listener may outlive the connection.
    await exited;
    const result = await peer.network.dial({ peer: other }, 60_000);
    expect(result.outcome, result.reason).toBe("refused");
  });

  it("does not let a large request delay a small one", async () => {
    const [one, other] = await startPair();
    other.network.handle("test.echo", async ({ payload }) => payload);
    await dial(one, other);
    const ask = (bytes: number) =>
      one.network.request(other.network.self, "test.echo", new Uint8Array(bytes), { timeoutMs: 100_000 });
    let largeDone = false;
    const large = Promise.all([ask(MAX_REQUEST_BYTES), ask(MAX_REQUEST_BYTES)]).then(() => {
      largeDone = true;
    });
    for (let probe = 0; probe < 5; probe++) await ask(10);
    expect(largeDone).toBe(false);
    await large;
  });

  it("measures the round trip", async () => {
    const [one, other] = await startPair();
    const startedMs = performance.now();
    await dial(one, other);
    await until(() => one.network.status().connections[0]?.roundTripMs !== null);
    expect(one.network.status().connections[0]?.roundTripMs).toBeLessThan(performance.now() - startedMs);
  });

  it("ends with one connection per pair when both sides dial at once", async () => {
    const pairs: [TestPeer, TestPeer][] = [];
    for (let count = 0; count < 12; count++) {
      const pair = await startPair();
      pairs.push(pair);
      await Promise.all([dial(...pair), dial(...(pair.toReversed() as typeof pair))]);
    }
    // The count must stay at one for a while, because it is also one before the second connection is registered.
    let sinceMs = performance.now();
    await until(() => {
      const settled = pairs.flat().every(({ network }) => network.status().connections.length === 1);
      if (!settled) sinceMs = performance.now();
      return performance.now() - sinceMs > 500;
    });
  });

  it("finishes a slow request on a duplicate connection before closing it", async () => {
    // Which connection carries the request is a race, so several pairs try.
    const pairs = await Promise.all(Array.from({ length: 8 }, startPair));
    const asking = pairs.map(async ([one, other]) => {
      other.network.handle("test.slow", async ({ payload }) => {
        const endMs = performance.now() + 2 * RETIRE_GRACE_MS;
        await until(() => performance.now() > endMs);
        return payload;
      });
      await Promise.all([dial(one, other), dial(other, one)]);
      return one.network.request(other.network.self, "test.slow", Uint8Array.of(7), { timeoutMs: 100_000 });
    });
    for (const answer of await Promise.all(asking)) expect([...answer]).toEqual([7]);
  });

  it("keeps the preferred one of two connections if the process stalls while it is checked", async () => {
    const [one, other] = await startPair();
    const countOf = ({ network }: TestPeer) => network.status().connections.length;
    const dialling = Promise.all([dial(one, other), dial(other, one)]);
    // In the turn that finds a duplicate, the answer to its ping cannot have been read yet.
    while (countOf(one) < 2) await setImmediate();
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PROOF_TIMEOUT_MS);
    await dialling;
    await until(() => countOf(one) < 2);
    const direction = one.network.self < other.network.self ? "outbound" : "inbound";
    expect(one.network.status().connections).toMatchObject([{ direction }]);
  });

  it("still gossips both ways after one of two connections was closed", async () => {
    const [one, other] = await startPair();
    const heard: string[] = [];
    one.gossip.subscribe("test.news", () => heard.push("one"));
    other.gossip.subscribe("test.news", () => heard.push("other"));
    await Promise.all([dial(one, other), dial(other, one)]);
    await until(() => [one, other].every(({ network }) => network.status().connections.length === 1));
    heard.length = 0;
    await until(() => {
      void one.gossip.publish("test.news", new Uint8Array([1]));
      void other.gossip.publish("test.news", new Uint8Array([2]));
      return heard.includes("one") && heard.includes("other");
    });
  });

  it("can start again after it has stopped", async () => {
    const [one, other] = await startPair();
    await one.network.stop();
    await one.network.start(new AbortController().signal);
    expect((await dial(one, other)).outcome).toBe("connected");
  });
});

/** A peer in its own process, which dials the given address. */
function memberProgram(): string {
  const testing = new URL("../testing/libp2p-peer.ts", import.meta.url).href;
  return `
    const { createTestPeer } = await import(${JSON.stringify(testing)});
    const { network } = await createTestPeer();
    await network.start(new AbortController().signal);
    const result = await network.dial({ addresses: [process.argv[1]] }, 5000);
    if (result.outcome !== "connected") throw new Error(result.reason);
  `;
}
