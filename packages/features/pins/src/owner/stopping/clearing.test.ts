import { gpioModeSchema } from "@pi-controller/hardware/schemas";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { desiredCollection, desiredDigest } from "../../collections.ts";
import { settingDigest, settingsCollection } from "../../settings/setting.ts";
import { codeOf, NODE, OwnerFixture, originOf, user, wanted } from "../../testing/owner.fixture.ts";
import type { OwnedReservation } from "../pin-owner.ts";

const pin = { resource: "GPIO17", ttlMs: null, onExpire: "low" } as const;
const startsHigh = { ...pin, mode: { initial: "high" } };

let machine: OwnerFixture;
let held: OwnedReservation;

const stop = () => machine.finish(machine.owner.stop({ reason: "smoke" }, originOf()));
const wait = () => machine.reserve({ ...startsHigh, waitMs: 600_000 }, originOf("bob"));

async function clear(): Promise<void> {
  await machine.finish(machine.owner.clear(undefined, originOf()));
  await machine.settle();
}

/** Blocks the queue of changes with a grant whose pin does not answer, until the returned function is called. */
async function blockChanges(): Promise<() => Promise<void>> {
  const { gpio } = machine.hardware;
  const configure = gpio.configure.bind(gpio);
  const blocked = Promise.withResolvers<void>();
  vi.spyOn(gpio, "configure").mockImplementationOnce((lines) => blocked.promise.then(() => configure(lines)));
  const granted = machine.owner.reserve(wanted({ resource: "GPIO5", mode: { kind: "input" } }), originOf());
  await machine.settle();
  return async () => {
    blocked.resolve();
    await machine.finish(granted);
  };
}

beforeEach(async () => {
  machine = new OwnerFixture();
  await machine.begin();
  held = await machine.reserve(pin);
});
afterEach(() => machine.cleanUp());

describe("a request that waited for a pin during a stop", () => {
  it("is granted without its initial level, and can be written", async () => {
    await wait();
    await stop();
    await machine.release(held);
    await clear();
    const [granted = held] = await machine.list();
    expect(granted).toMatchObject({ record: { state: "granted" }, observed: { stopped: true } });
    expect(machine.drives(17)).toBe("low");
    expect(await machine.write(granted, "high", originOf("bob"))).toBe("ok");
    expect(machine.drives(17)).toBe("high");
  });

  it.each(["high", "input"] as const)(
    "does not change the pin when the stop is cleared, with onExpire %s",
    async (onExpire) => {
      await machine.reserve({ ...startsHigh, onExpire, waitMs: 600_000 }, originOf("bob"));
      await stop();
      await machine.release(held);
      await clear();
      expect(await machine.list()).toMatchObject([
        { record: { state: "granted" }, observed: { stopped: true } },
      ]);
      expect(machine.drives(17)).toBe("low");
    },
  );

  it("applies its own safe state if the pin becomes free after the stop is cleared", async () => {
    await wait();
    await stop();
    await clear();
    await machine.write(held, "high");
    await machine.release(held);
    expect(await machine.list()).toMatchObject([{ observed: { level: "low", stopped: true } }]);
  });

  it("stays safe across restarts before and after its grant", async () => {
    await wait();
    await stop();
    await clear();
    await machine.restart();
    await machine.release(held);
    expect(machine.drives(17)).toBe("low");
    await machine.restart();
    expect(machine.drives(17)).toBe("low");
  });

  it("stays safe if the stop was set and cleared while the node was off", async () => {
    await wait();
    const since = new Date(machine.clock.now()).toISOString();
    machine.catchUp = async () => {
      const value = { id: "all", cause: "user", by: "ada", reason: "", since, clearedBy: "ada" };
      const setting = { id: "stop/all", version: 1, value };
      const signed = { ...setting, signature: `ada/${settingDigest(setting)}`, witness: null };
      await machine.documents.mesh.collection(settingsCollection).put(setting.id, signed);
      return true;
    };
    await machine.restart();
    await machine.release(held);
    expect(machine.drives(17)).toBe("low");
  });

  it("stays safe at the end of a pause too", async () => {
    await wait();
    await machine.finish(machine.service.pause("Rebooting"));
    await machine.release(held);
    machine.service.resume();
    await machine.settle();
    expect(await machine.list()).toMatchObject([{ record: { state: "granted" } }]);
    expect(machine.drives(17)).toBe("low");
  });
});

describe("after a stop is cleared", () => {
  it("a new request that has to wait starts at its initial level", async () => {
    await stop();
    await clear();
    await wait();
    await machine.release(held);
    expect(machine.drives(17)).toBe("high");
  });

  it("a reservation that was delayed since before the stop is granted in its safe state", async () => {
    const unblock = await blockChanges();
    const granted = machine.owner.reserve(wanted({ ...startsHigh, resource: "GPIO27" }), originOf());
    await stop();
    await clear();
    await unblock();
    await machine.finish(granted);
    expect(machine.drives(27)).toBe("low");
  });

  it("a mode change that was delayed since before the stop is refused", async () => {
    const { id, token } = held.record;
    const change = { token: token ?? "", mode: gpioModeSchema.parse({ kind: "output", initial: "high" }) };
    const unblock = await blockChanges();
    const changed = codeOf(machine.owner.setMode(id, change, originOf()));
    await stop();
    await clear();
    await unblock();
    expect(await machine.finish(changed)).toBe("FAILED_PRECONDITION");
    expect(machine.drives(17)).toBe("low");
  });

  it("a pin that failed to stop is still made safe", async () => {
    await machine.write(held, "high");
    const repair = machine.breakGpio([17]);
    await stop();
    await clear();
    repair();
    await machine.run(15_000);
    expect(machine.drives(17)).toBe("low");
  });

  it.each([
    ["before", 0],
    ["during", 2_000],
  ])("a deferred value from %s a stop of the node is discarded", async (_when, afterMs) => {
    const writtenMs = machine.clock.now() + afterMs;
    await machine.run(1_000);
    await stop();
    await machine.run(2_000);
    await clear();
    const desired = {
      id: held.record.id,
      node: NODE,
      token: held.record.token ?? "",
      value: { level: "high" as const },
      writtenAt: new Date(writtenMs).toISOString(),
      applyBefore: new Date(writtenMs + 60_000).toISOString(),
    };
    machine.verifyIntent = async () => user("ada");
    const signed = { ...desired, signature: desiredDigest(desired) };
    await machine.finish(machine.documents.mesh.collection(desiredCollection).put(desired.id, signed));
    await machine.run(1_000);
    expect(machine.told("gpio.desired.discarded")).toMatchObject([
      { reason: "older than an emergency stop" },
    ]);
    expect(machine.drives(17)).toBe("low");
  });
});
