import { repeat } from "@pi-controller/runtime";
import { describe, expect, it } from "vitest";
import { testBandwidth } from "../contract/index.ts";
import { id, type LinksMesh, startMesh } from "./mesh.fixture.ts";
import { acceptTest, PING_METHOD, TRANSFER_METHOD } from "./protocol.ts";

const MEGABIT = 125_000;
const pair = (from: number, to: number) => ({ from: id(from), to: id(to) });
const short = (from: number, to: number) => ({ ...pair(from, to), durationMs: 200 });
const link = { bytesPerSecond: 10 * MEGABIT };

/** Sends a chunk from one peer to peer 1, asking for `wanted` bytes in return. */
function sendChunk(mesh: LinksMesh, from: number, wanted: number): Promise<Uint8Array> {
  const payload = Buffer.alloc(4);
  payload.writeUInt32BE(wanted);
  return mesh.run(mesh.peer(id(from)).network.request(id(1), TRANSFER_METHOD, payload, { timeoutMs: 1_000 }));
}

describe("a bandwidth test", () => {
  it.each([1, 20])(
    "measures both directions of a link with %i ms of latency, within the time limit",
    async (latencyMs) => {
      const mesh = await startMesh(3, { link: { bytesPerSecond: 20 * MEGABIT, latencyMs } });
      mesh.network.links.except({ from: id(2), to: id(1) }, { bytesPerSecond: 5 * MEGABIT });
      const { backward, forward } = await mesh.call(testBandwidth, pair(1, 2));
      for (const [{ bitsPerSecond, durationMs }, actual] of [
        [forward, 20e6],
        [backward, 5e6],
      ] as const) {
        expect(bitsPerSecond / actual).toBeGreaterThan(0.8);
        expect(bitsPerSecond / actual).toBeLessThanOrEqual(1);
        expect(durationMs).toBeLessThan(2_200);
      }
    },
  );

  it("stops at its byte limit", async () => {
    const mesh = await startMesh(2, { link });
    const result = await mesh.call(testBandwidth, { ...pair(0, 1), maxBytes: 100_001 });
    expect([result.forward.bytes, result.backward.bytes]).toEqual([100_001, 100_001]);
  });

  it.each([0.5, 10, 100])(
    "at %d Mbit/s barely delays other requests, and causes no suspicion",
    async (megabits) => {
      const mesh = await startMesh(3, {
        link: { bytesPerSecond: megabits * MEGABIT },
        hasMembership: true,
      });
      const changes: string[] = [];
      for (const index of [0, 1, 2])
        mesh.peer(id(index)).features.core.membership?.observe(({ member }) => changes.push(member.state));
      const delays: number[] = [];
      async function ping(): Promise<void> {
        const sentMs = mesh.clock.monotonic();
        await mesh.peer(id(0)).network.request(id(1), PING_METHOD, new Uint8Array(), { timeoutMs: 5_000 });
        delays.push(mesh.clock.monotonic() - sentMs);
      }
      repeat(mesh.clock, 50, ping, () => delays.push(Infinity));
      await mesh.call(testBandwidth, pair(0, 1));
      expect(delays.length).toBeGreaterThan(20);
      expect(Math.max(...delays)).toBeLessThan(megabits < 1 ? 150 : 60);
      expect(changes).toEqual([]);
    },
  );

  it("is rejected while either node is in another test, but allowed for other nodes", async () => {
    const mesh = await startMesh(4, { link });
    const first = mesh.begin(testBandwidth, pair(0, 1));
    await mesh.clock.advance(100);
    for (const [from, to, busy] of [
      [0, 2, 0],
      [2, 0, 0],
      [1, 2, 1],
      [2, 1, 1],
    ] as const) {
      await expect(mesh.call(testBandwidth, pair(from, to), { at: id(3) })).rejects.toMatchObject({
        code: "RESOURCE_EXHAUSTED",
        message: expect.stringContaining(`pi-00${busy} is busy with another bandwidth test`),
      });
    }
    await mesh.call(testBandwidth, short(3, 2));
    await mesh.run(first);
    await mesh.call(testBandwidth, short(1, 0));
  });

  it("fails when the link is cut, and leaves both nodes free", async () => {
    const mesh = await startMesh(3, { link });
    const test = mesh.begin(testBandwidth, pair(1, 2));
    await mesh.clock.advance(500);
    mesh.network.cut(id(1), id(2));
    await expect(mesh.run(test)).rejects.toThrow("The test from pi-001 to pi-002 failed");
    await mesh.call(testBandwidth, short(0, 1));
    await mesh.call(testBandwidth, short(0, 2));
  });

  it("frees a node if its coordinator never returns", async () => {
    const mesh = await startMesh(2, { link });
    await mesh.call(acceptTest, { ...short(0, 1), id: "abandoned" });
    await expect(mesh.call(testBandwidth, short(0, 1))).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
    await mesh.clock.advance(6_400);
    await mesh.call(testBandwidth, short(0, 1));
  });

  it("serves only the accepted peer, and only up to the accepted size", async () => {
    const mesh = await startMesh(3);
    await expect(sendChunk(mesh, 0, 1)).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    await mesh.call(acceptTest, { ...pair(0, 1), maxBytes: 500, id: "test" });
    await expect(sendChunk(mesh, 2, 1)).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    await expect(sendChunk(mesh, 0, 2 ** 32 - 1)).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    expect(await sendChunk(mesh, 0, 1_000)).toHaveLength(1_000);
    await expect(sendChunk(mesh, 0, 1)).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
  });

  it("does not count bytes that the other node never sent", async () => {
    const mesh = await startMesh(2, { link, withoutFeature: [1] });
    const { dispatcher, network } = mesh.peer(id(1));
    dispatcher.add([{ definition: acceptTest, run: async () => null }]);
    for (const method of [PING_METHOD, TRANSFER_METHOD]) network.handle(method, async () => new Uint8Array());
    await expect(mesh.call(testBandwidth, short(0, 1))).rejects.toThrow("it sent 0 bytes instead of 1024");
  });
});
