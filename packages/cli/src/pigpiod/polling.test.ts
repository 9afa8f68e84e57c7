import { errorCode } from "@pi-controller/hardware/pigpio-wire";
import { describe, expect, it } from "vitest";
import { eventually, startTestBridge } from "./testing/test-bridge.ts";

/** A program that has just read GPIO4 as low. The clock stands still, so it is polling until the test lets time pass. */
async function polling() {
  const started = await startTestBridge();
  const program = await started.program();
  const { clock, node } = started;
  const read = () => program.send("READ", 4);
  expect(await read()).toBe(0);
  node.reads = 0;

  /** Reads once a millisecond. @returns the levels */
  async function poll(durationMs: number) {
    const levels = [];
    for (let count = 0; count < durationMs; count++) {
      await clock.advance(1);
      levels.push(await read());
    }
    return levels;
  }

  /** Holds back the responses to reads. @returns a function that delivers them */
  function silenceLink(): () => void {
    const { promise, resolve } = Promise.withResolvers<void>();
    node.readDelay = promise;
    return () => resolve();
  }

  return { ...started, ...program, read, poll, silenceLink };
}

describe("a polled input", () => {
  it("is read without a request for each read", async () => {
    const { node, read } = await polling();
    expect([await read(), await read(), await read(), node.reads]).toEqual([0, 0, 0, 0]);
  });

  it("shows a change with the next sample", async () => {
    const { node, poll } = await polling();
    node.edge(4, "high", 1);
    expect(await poll(2)).toEqual([0, 1]);
  });

  it("causes no requests and no edges once the polling stops", async () => {
    const { node, clock, poll } = await polling();
    await poll(3);
    await clock.advance(5_000);
    expect(node.reads).toBe(3);
    expect(node.modeOf(4)).toMatchObject({ edges: "none" });
  });

  it("is read from the node after a pause, even while another program polls it", async () => {
    const { node, program, poll } = await polling();
    const other = await program();
    await other.send("READ", 4);
    await poll(2);
    node.edge(4, "high", 1);
    expect(await other.send("READ", 4)).toBe(1);
  });

  it("shows a write to a wired pin by another connection", async () => {
    const { node, pigs, read } = await polling();
    node.jumpers.set("GPIO4", "GPIO17");
    await pigs("WRITE", 17, 1);
    expect(await read()).toBe(1);
  });

  it("shows that a wired output has gone safe with its program", async () => {
    const { node, program, read } = await polling();
    node.jumpers.set("GPIO4", "GPIO17");
    const writer = await program();
    await writer.send("WRITE", 17, 1);
    expect(await read()).toBe(1);
    await writer.end();
    await eventually(() => expect(node.reserved).toEqual(["GPIO4"]));
    expect(await read()).toBe(0);
  });

  it("shows a new pull", async () => {
    const { pigs, read } = await polling();
    await pigs("PUD", 4, 2);
    expect(await read()).toBe(1);
  });

  it("shows the effect of a bus transaction, such as a cleared interrupt line", async () => {
    const { node, send, read } = await polling();
    const device = Number(await send("I2CO", 1, 0x48, 0));
    node.edge(4, "high", 1);
    await send("I2CRB", device, 0);
    expect(await read()).toBe(1);
  });

  it("ignores a sample that was taken before a write and arrives after it", async () => {
    const { node, clock, send, read, poll, silenceLink } = await polling();
    node.jumpers.set("GPIO4", "GPIO17");
    const deliver = silenceLink();
    await poll(1);
    await send("WRITE", 17, 1);
    deliver();
    await clock.advance(0);
    expect(await read()).toBe(1);
  });

  it("is not older than a reported edge of another pin", async () => {
    const { node, send, handle, read } = await polling();
    await send("NB", handle, 1 << 17);
    await read();
    node.edge(4, "high", 1);
    node.edge(17, "high", 2);
    expect(await read()).toBe(1);
  });

  it("is answered for no more than 20 ms on a silent link", async () => {
    const { node, clock, read, poll, silenceLink } = await polling();
    const deliver = silenceLink();
    await poll(20);
    expect(node.reads).toBe(1);
    node.edge(4, "high", 1);
    await clock.advance(1);
    const answer = read();
    await eventually(() => expect(node.reads).toBe(2));
    deliver();
    expect(await answer).toBe(1);
  });

  it("is not answered once the connection has closed", async () => {
    const { node, read, finish } = await polling();
    node.disconnect();
    const answer = read();
    await eventually(() => expect(node.reads).toBe(1));
    expect(await finish(answer)).toBe(errorCode.SOCK_READ_FAILED);
  });

  it("is not answered once a sample has failed", async () => {
    const { node, read, poll } = await polling();
    node.faulty.add("GPIO4");
    await poll(1);
    expect(await read()).toBe(errorCode.SOCK_READ_FAILED);
  });

  it("is not answered once somebody else has taken it", async () => {
    const { node, read } = await polling();
    node.endLeases("ABORTED");
    node.taken.add("GPIO4");
    expect(await read()).toBeLessThan(0);
  });
});

it("a polled output shows an emergency stop at once", async () => {
  const { node, send } = await polling();
  await send("WRITE", 17, 1);
  expect(await send("READ", 17)).toBe(1);
  node.stop();
  expect(await send("READ", 17)).toBe(0);
});

describe("a bank read", () => {
  async function readingBank() {
    const { node, clock, program } = await startTestBridge({ pins: [4, 17, 18] });
    const { send } = await program();
    await send("PUD", 17, 2);
    await send("BR1");
    await clock.advance(2);
    node.reads = 0;
    return { node, send };
  }

  it("is fetched in one request, and an immediate second read sends none", async () => {
    const { node, send } = await readingBank();
    expect([await send("BR1"), await send("BR1"), node.reads]).toEqual([1 << 17, 1 << 17, 1]);
  });

  it("has the levels of the other pins if one is faulty", async () => {
    const { node, send } = await readingBank();
    node.faulty.add("GPIO4");
    expect(await send("BR1")).toBe(1 << 17);
  });
});
