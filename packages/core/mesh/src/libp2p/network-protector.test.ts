import type { MessageStream } from "@libp2p/interface";
import { byteStream, multiaddrConnectionPair } from "@libp2p/utils";
import { type Random, seededRandom, silentLogger, systemClock } from "@pi-controller/runtime";
import { describe, expect, it } from "vitest";
import { networkProtector } from "./network-protector.ts";

const FIRST_MESSAGE = Buffer.from("\x13/multistream/1.0.0\n");

function protectorOf(byte: number) {
  const networkKey = new Uint8Array(32).fill(byte);
  return networkProtector({ networkKey, clock: systemClock(), logger: silentLogger });
}

const protector = protectorOf(1);

/** Both ends of a protected connection, on which the dialler's first message has been read. */
async function connect([outbound, inbound] = multiaddrConnectionPair({ delay: 0 }), dialling = protector) {
  const accepting = protector.protect(inbound);
  const dialler = await dialling.protect(outbound);
  dialler.send(FIRST_MESSAGE);
  const bytes = byteStream(await accepting);
  const first = await bytes.read({ bytes: FIRST_MESSAGE.byteLength });
  expect(Buffer.from(first.subarray())).toEqual(FIRST_MESSAGE);
  return { dialler, listener: bytes.unwrap() };
}

function randomBytes(random: Random, length: number): Uint8Array {
  return Uint8Array.from({ length }, () => Math.floor(random.next() * 256));
}

/** Sends bytes in chunks of arbitrary size, and reads the same number from the other side. */
async function exchange(
  from: MessageStream,
  to: MessageStream,
  sent: Uint8Array,
  random: Random,
): Promise<Uint8Array> {
  const received = byteStream(to).read({ bytes: sent.byteLength, signal: AbortSignal.timeout(60_000) });
  for (let start = 0; start < sent.byteLength;) {
    const end = start + 1 + Math.floor(random.next() * 200);
    from.send(sent.subarray(start, end));
    start = end;
  }
  return (await received).subarray();
}

describe("networkProtector", () => {
  it.each([1, 2, 3, 4])("carries bytes both ways regardless of chunk sizes (seed %i)", async (seed) => {
    const random = seededRandom(seed);
    const pieces = () => ({ maxMessageSize: 1 + Math.floor(random.next() * 90) });
    const { dialler, listener } = await connect(
      multiaddrConnectionPair({ outbound: pieces(), inbound: pieces() }),
    );
    const [there, back] = [randomBytes(random, 1_500), randomBytes(random, 1_500)];
    const arrived = await Promise.all([
      exchange(dialler, listener, there, random),
      exchange(listener, dialler, back, random),
    ]);
    expect(arrived).toEqual([there, back]);
  });

  it("rejects a dialler with another key", async () => {
    await expect(connect(undefined, protectorOf(2))).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  });

  // The two tests below fail without the patch of xsalsa20.
  it("keeps a connection working while 3,000 others come and go", async () => {
    const { dialler, listener } = await connect();
    const bytes = byteStream(listener);
    for (let round = 0; round < 60; round++) {
      const others = await Promise.all(Array.from({ length: 50 }, () => connect()));
      for (const other of others) other.dialler.abort(new Error("done"));
      dialler.send(Uint8Array.of(round));
      expect((await bytes.read({ bytes: 1 })).get(0)).toBe(round);
    }
  }, 120_000);

  it("carries large writes on several connections", async () => {
    const connections = await Promise.all([connect(), connect()]);
    const sent = Buffer.alloc(2 ** 20 + 1, "0123456789a");
    for (let round = 0; round < 20; round++) {
      for (const { dialler, listener } of connections) {
        const bytes = byteStream(listener);
        dialler.send(sent);
        expect(sent.equals((await bytes.read({ bytes: sent.byteLength })).subarray())).toBe(true);
        bytes.unwrap();
      }
    }
  }, 120_000);
});
