import type { ChannelAnswer } from "@pi-controller/procedures";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { OwnerFixture, user } from "../testing/owner.fixture.ts";
import { contextOf } from "../testing/test-users.ts";
import { channelProcedure } from "./channel-requests.ts";

let machine: OwnerFixture;
beforeEach(async () => {
  machine = new OwnerFixture();
  await machine.begin();
});
afterEach(() => machine.cleanUp());

/** @returns each result, or the code of its error */
async function ask(requests: readonly unknown[], requester = user("ada")): Promise<readonly unknown[]> {
  const procedure = channelProcedure(async () => machine.owner, machine.clock);
  const answers = await machine.finish(procedure.run({ requests }, contextOf("ada", { requester })));
  return (answers as ChannelAnswer[]).map((answer) =>
    answer.kind === "result" ? answer.result : answer.code,
  );
}

async function reserve(resource: string, kind: string) {
  const { record } = await machine.reserve({ resource, mode: { kind } });
  return { id: record.id, token: record.token };
}

const write = (grant: object, level: string) => ({ op: "write", writes: [{ ...grant, value: { level } }] });

describe("channel requests", () => {
  it("run in order, and an invalid one does not affect the others", async () => {
    const [led, button] = [await reserve("GPIO17", "output"), await reserve("GPIO27", "input")];
    const read = { op: "read", ids: [led.id, button.id] };
    machine.simulation.pins.set(27, "high");
    expect(
      await ask([
        read,
        null,
        { op: "read", ids: [] },
        write(led, "high"),
        read,
        { op: "mode", ...led, mode: { kind: "pwm", frequencyHz: 50, dutyCycle: 0.5 } },
        { op: "renew", ...led, ttlMs: 5_000 },
      ]),
    ).toMatchObject([
      [{ level: "low" }, { level: "high" }],
      "INVALID_ARGUMENT",
      "INVALID_ARGUMENT",
      [{ level: "high" }],
      [{ level: "high" }, { level: "high" }],
      { dutyCycle: 0.5 },
      { remainingMs: 5_000 },
    ]);
  });

  it("are each checked by the guard", async () => {
    const led = await reserve("GPIO17", "output");
    const read = { op: "read", ids: [led.id] };
    const stranger = user("eve", ({ namespace }) => namespace === "default");
    expect(await ask([write({ ...led, token: "0.1" }, "high")])).toEqual(["ABORTED"]);
    expect(await ask([write(led, "high"), read], user("bob"))).toMatchObject([
      "PERMISSION_DENIED",
      [{ level: "low" }],
    ]);
    expect(await ask([read], stranger)).toEqual(["PERMISSION_DENIED"]);
    await machine.finish(machine.owner.stop({ reason: "" }, contextOf("ada", { requester: user("ada") })));
    expect(await ask([write(led, "high")])).toEqual(["FAILED_PRECONDITION"]);
    await machine.run(60_000);
    expect(await ask([read])).toEqual(["ABORTED"]);
  });

  it("reach bus devices, and defer the rest to the next call after a large or slow transfer", async () => {
    const [sensor, converter] = [await reserve("i2c-1:0x48", "i2c"), await reserve("spi-0.0", "spi")];
    const spi = (bytes: readonly number[]) => ({ op: "spi", ...converter, transfers: [{ bytes }] });
    const i2c = { op: "i2c", ...sensor, operations: [{ op: "read", length: 1 }] };
    expect(await ask([spi([1, 2]), i2c])).toEqual([
      { results: [[1, 2]] },
      { results: [[expect.any(Number)]] },
    ]);
    expect(await ask(Array.from({ length: 10 }, () => spi(Array<number>(4_096).fill(0))))).toHaveLength(4);
    vi.spyOn(machine.hardware.i2c, "transact").mockImplementation(async () => {
      await machine.clock.advance(6);
      return [];
    });
    expect(await ask(Array.from({ length: 10 }, () => i2c))).toHaveLength(2);
  });
});
