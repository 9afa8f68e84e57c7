import { reservationRecordSchema, type SafeTransaction } from "@pi-controller/hardware/schemas";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { reservationsCollection } from "../../collections.ts";
import {
  author,
  codeOf,
  OwnerFixture,
  originOf,
  testSeal,
  type Wanted,
} from "../../testing/owner.fixture.ts";
import type { OwnedReservation } from "../pin-owner.ts";
import { SealedCollection } from "../records/sealing.ts";

const ON = 0xff;
const OFF = 0x00;
const set = (value: number) => [{ op: "write-register" as const, register: 1, bytes: [value] }];
const relays = { resource: "i2c-1:0x20", mode: { kind: "i2c" }, ttlMs: null } as const;
const safeTransaction: SafeTransaction = { operations: set(OFF) };

let machine: OwnerFixture;
/** The values that the relay board has received. */
let received: number[];

function plug(): void {
  machine.simulation.i2c.plug(1, 0x20, {
    write: ([, value = -1]) => void received.push(value),
    read: () => [0],
  });
}
const unplug = () => machine.simulation.i2c.plug(1, 0x20, null);
const stop = () => machine.finish(machine.owner.stop({ reason: "smoke" }, originOf()));
const clear = () => machine.finish(machine.owner.clear(undefined, originOf()));
const switchOn = ({ record: { id, token } }: OwnedReservation) =>
  machine.owner.i2c(id, { token: token ?? "", operations: set(ON) }, originOf());

async function switchedOn(terms: Partial<Wanted> = {}): Promise<OwnedReservation> {
  const held = await machine.reserve({ ...relays, safeTransaction, ...terms });
  await machine.finish(switchOn(held));
  expect(received).toEqual([ON]);
  return held;
}

/** Holds the bus's answers back until the returned function is called. */
function stallBus(): () => void {
  const { i2c } = machine.hardware;
  const transact = i2c.transact.bind(i2c);
  const stalled = Promise.withResolvers<void>();
  vi.spyOn(i2c, "transact").mockImplementation((...args) => stalled.promise.then(() => transact(...args)));
  return () => stalled.resolve();
}

beforeEach(async () => {
  machine = new OwnerFixture();
  received = [];
  await machine.begin();
  plug();
});
afterEach(() => machine.cleanUp());

describe("a safe transaction is sent", () => {
  it.each<[string, Partial<Wanted>, (held: OwnedReservation) => Promise<unknown>]>([
    ["at an emergency stop", {}, stop],
    ["at the end of the lease", { ttlMs: 1_000 }, () => machine.run(1_000)],
    ["when the watchdog expires", { watchdogMs: 200 }, () => machine.run(200)],
    ["at a release", {}, (held) => machine.release(held)],
    [
      "at a preemption",
      { preemptible: true },
      () => machine.reserve({ ...relays, priority: 1, preempt: true }),
    ],
    ["at a pause", {}, () => machine.finish(machine.service.pause("Rebooting"))],
    ["at a shutdown", {}, () => machine.end()],
    ["at a shutdown for a restart", {}, () => machine.end({ comesBack: true })],
  ])("%s", async (_when, terms, act) => {
    await act(await switchedOn(terms));
    expect(received).toEqual([ON, OFF]);
  });

  it("at a stop after a restart, and not at the restart itself", async () => {
    await switchedOn();
    await machine.restart();
    expect(received).toEqual([ON]);
    await stop();
    expect(received).toEqual([ON, OFF]);
  });

  it("at a start that finds the lease expired", async () => {
    await switchedOn({ ttlMs: 1_000 });
    await machine.kill();
    await machine.run(1_000);
    await machine.begin();
    expect(received).toEqual([ON, OFF]);
  });

  it("at a start that finds a stop, because the device may have been reset too", async () => {
    await switchedOn();
    await stop();
    await machine.restart();
    expect(received).toEqual([ON, OFF, OFF]);
  });

  it("at a start that learns of a stop from other nodes", async () => {
    await switchedOn();
    const since = new Date(machine.clock.now()).toISOString();
    machine.catchUp = async () => {
      await machine.settings.putStop({ id: "all", cause: "user", by: "ada", reason: "", since }, author());
      return true;
    };
    await machine.restart();
    expect(received).toEqual([ON, OFF]);
  });

  it("at the start of a suspended node", async () => {
    await switchedOn();
    await machine.kill();
    await machine.begin({ isSuspended: true });
    expect(received).toEqual([ON, OFF]);
  });

  it("to an SPI device, with its own bus settings", async () => {
    const transact = vi.spyOn(machine.hardware.spi, "transact");
    const safeTransaction: SafeTransaction = { mode: 3, transfers: [{ bytes: [0x40, 0x12, 0] }] };
    await machine.reserve({ resource: "spi-0.1", mode: { kind: "spi" }, safeTransaction });
    await stop();
    expect(transact.mock.calls).toEqual([
      ["0.1", { mode: 3, speedHz: 500_000, bitsPerWord: 8 }, [[0x40, 0x12, 0]]],
    ]);
  });
});

describe("a device with a safe transaction", () => {
  it("is sent nothing when a stop is cleared", async () => {
    await switchedOn();
    await stop();
    await clear();
    await machine.run(30_000);
    expect(received).toEqual([ON, OFF]);
    expect(await machine.list()).toMatchObject([{ observed: { stopped: true } }]);
  });

  it("is left alone by a restart once its holder has written to it after a stop", async () => {
    const held = await switchedOn();
    await stop();
    await clear();
    await machine.finish(switchOn(held));
    await machine.settle();
    await machine.restart();
    expect(received).toEqual([ON, OFF, ON]);
  });

  it.each([
    ["a stop", stop],
    ["a shutdown", () => machine.end()],
  ])("receives none of its holder's queued writes after %s", async (_what, act) => {
    const held = await switchedOn();
    const recover = stallBus();
    const writes = [switchOn(held), switchOn(held)].map(codeOf);
    await machine.settle();
    const acted = act();
    await machine.settle();
    recover();
    await acted;
    expect((await Promise.all(writes))[1]).not.toBe("ok");
    expect(received).toEqual([ON, ON, OFF]);
  });

  it("keeps its lease during a stop while its holder tries to write", async () => {
    const held = await switchedOn({ watchdogMs: 200 });
    await stop();
    for (let round = 0; round < 3; round++) {
      await machine.run(150);
      expect(await codeOf(machine.finish(switchOn(held)))).toBe("FAILED_PRECONDITION");
    }
  });

  it("is not sent the safe transaction of a request that leaves the queue", async () => {
    await switchedOn();
    await machine.reserve({ ...relays, safeTransaction, waitMs: 1_000 }, originOf("bob"));
    await machine.run(1_000);
    expect(received).toEqual([ON]);
  });

  it("has a record that a reader without this field can still verify", async () => {
    const { record } = await switchedOn();
    const schema = reservationRecordSchema.omit({ safeTransaction: true });
    const earlier = new SealedCollection(testSeal, { name: reservationsCollection.name, schema });
    const { safeTransaction: _, ...known } = record;
    expect(earlier.in(machine.documents.own).get(record.id)?.record).toEqual(known);
  });
});

describe("a safe transaction that fails", () => {
  it("is reported once", async () => {
    await switchedOn();
    unplug();
    await stop();
    await machine.run(30_000);
    expect(machine.told("gpio.hardware.failed")).toMatchObject([{ resource: relays.resource }]);
    expect(await machine.list()).toMatchObject([{ observed: { stopped: false, fault: expect.any(String) } }]);
  });

  it("is retried until the device answers, even if the stop is cleared first", async () => {
    await switchedOn();
    unplug();
    await stop();
    await clear();
    await machine.run(30_000);
    plug();
    await machine.run(30_000);
    expect(received).toEqual([ON, OFF]);
    expect(await machine.list()).toMatchObject([{ observed: { stopped: true, fault: null } }]);
  });

  it("blocks the device for its next holder until it succeeds, even across a restart", async () => {
    const held = await switchedOn();
    unplug();
    expect(await codeOf(machine.release(held))).toBe("UNAVAILABLE");
    await machine.restart();
    expect(await codeOf(machine.reserve(relays, originOf("bob")))).not.toBe("ok");
    plug();
    await machine.run(15_000);
    expect(received).toEqual([ON, OFF]);
    expect(await codeOf(machine.reserve(relays, originOf("bob")))).toBe("ok");
  });

  it("does not pile up on a hung bus", async () => {
    await switchedOn();
    const recover = stallBus();
    const stopped = machine.owner.stop({ reason: "" }, originOf());
    await machine.run(120_000);
    recover();
    await stopped;
    await machine.settle();
    expect(received).toEqual([ON, OFF]);
  });

  it("can be abandoned by a forced release after a minute", async () => {
    const { record } = await switchedOn();
    const force = () =>
      codeOf(machine.finish(machine.owner.release(record.id, { token: undefined, force: true }, originOf())));
    unplug();
    expect([await force(), await force()]).toEqual(["UNAVAILABLE", "UNAVAILABLE"]);
    await machine.run(60_000);
    expect(await machine.owner.list([record.id], originOf())).toHaveLength(1);
    expect(await force()).toBe("ok");
    expect(await codeOf(machine.reserve(relays, originOf("bob")))).toBe("ok");
  });
});

describe("a request", () => {
  const spi = { resource: "spi-0.0", mode: { kind: "spi" } };
  const long = { op: "write" as const, bytes: Array.from({ length: 257 }, () => 0) };
  it.each<[string, string, Wanted]>([
    ["for a pin", "safeTransaction", { resource: "GPIO17", safeTransaction }],
    ["that is empty", "safeTransaction.operations", { ...relays, safeTransaction: {} }],
    ["for the other bus", "safeTransaction.operations", { ...spi, safeTransaction }],
    [
      "with SPI settings for I2C",
      "safeTransaction.mode",
      { ...relays, safeTransaction: { ...safeTransaction, mode: 1 } },
    ],
    [
      "that only reads",
      "safeTransaction.operations",
      { ...relays, safeTransaction: { operations: [{ op: "read", length: 1 }] } },
    ],
    [
      "that is too long",
      "safeTransaction.operations",
      { ...relays, safeTransaction: { operations: [long] } },
    ],
    [
      "with half a word",
      "safeTransaction.transfers",
      { ...spi, safeTransaction: { bitsPerWord: 16, transfers: [{ bytes: [0] }] } },
    ],
  ])("is refused with a safe transaction %s", async (_what, field, request) => {
    const error = {
      code: "INVALID_ARGUMENT",
      details: { fields: expect.arrayContaining([expect.objectContaining({ field })]) },
    };
    await expect(machine.reserve(request)).rejects.toMatchObject(error);
  });

  it("is refused if it repeats the key of one that had a safe transaction, after a restart", async () => {
    await machine.reserve({ ...relays, safeTransaction }, originOf("ada", "the-same-key"));
    await machine.restart();
    expect(await codeOf(machine.reserve(relays, originOf("ada", "the-same-key")))).toBe("INVALID_ARGUMENT");
  });
});

it("forgets the fault of a safe transaction once the holder has written to the device", async () => {
  const held = await switchedOn();
  unplug();
  await stop();
  await clear();
  expect(await machine.list()).toMatchObject([{ observed: { fault: expect.any(String) } }]);
  plug();
  await machine.finish(switchOn(held));
  expect(await machine.list()).toMatchObject([{ observed: { fault: null } }]);
});
