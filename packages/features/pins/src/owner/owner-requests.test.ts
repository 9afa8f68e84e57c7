import { refusal } from "@pi-controller/feature/testing";
import type { LineFault } from "@pi-controller/hardware";
import { DEVICE_HOLDER } from "@pi-controller/hardware/schemas";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { stopsCollection } from "../collections.ts";
import { modeOf } from "../testing/ledger.fixture.ts";
import { NODE, OwnerFixture, originOf, user, type Wanted, wanted } from "../testing/owner.fixture.ts";

const pin = { resource: "GPIO18", onExpire: "low" } as const;
const without = (right: string) => ({
  ...originOf(),
  requester: user("ada", ({ resource, verb }) => `${verb} ${resource}` === right),
});

let machine: OwnerFixture;
beforeEach(async () => {
  machine = new OwnerFixture();
  await machine.begin();
});
afterEach(() => machine.cleanUp());

async function reserve(wants: Partial<Wanted> = {}, by = originOf()): Promise<{ id: string; token: string }> {
  const { id, token } = (await machine.reserve({ ...pin, ...wants }, by)).record;
  return { id, token: token ?? "" };
}

it("reads the named pins that are free, and leaves an output driven that an ended lease has left", async () => {
  const { id, token } = await reserve({ onExpire: "high" });
  await machine.owner.release(id, { token, force: false }, originOf());
  await reserve({ resource: "GPIO23" });
  const levelsOf = async (lines: number[]) =>
    (await machine.owner.describe(lines)).header.flatMap(({ gpio, level }) => (level ? [[gpio, level]] : []));
  expect(await levelsOf([2, 17, 18, 23, 99])).toEqual([
    [17, "low"],
    [18, "high"],
  ]);
  expect(await levelsOf([18])).toEqual([[18, "high"]]);
});

it("refuses every request once it has stopped", async () => {
  const [{ id, token }, { owner }, ada] = [await reserve(), machine, originOf()];
  await machine.end();
  const results = await Promise.allSettled([
    owner.describe(),
    owner.list(undefined, ada),
    owner.reserve(wanted(pin), ada),
    owner.renew(id, { token }, ada),
    owner.setMode(id, { token, mode: modeOf({ kind: "input" }) }, ada),
    owner.transfer(id, { token, to: "bob" }, ada),
    owner.release(id, { token, force: false }, ada),
    owner.read([id], ada),
    owner.write([], ada),
    owner.scan(1, ada),
    owner.clear(undefined, ada),
  ]);
  expect(results).toEqual(
    results.map(() => ({ status: "rejected", reason: refusal("UNAVAILABLE", "not ready") })),
  );
});

it("checks the right of each request", async () => {
  const [{ id, token }, { owner }] = [await reserve(), machine];
  await expect(owner.reserve(wanted(pin), without("create gpio"))).rejects.toThrow("may not create");
  await expect(owner.scan(1, without("create gpio"))).rejects.toThrow("may not create");
  await expect(owner.read([id], without("get gpio"))).rejects.toThrow("may not get");
  await expect(owner.renew(id, { token }, without("update gpio"))).rejects.toThrow("may not update");
  await expect(owner.release(id, { token, force: false }, without("delete gpio"))).rejects.toThrow(
    "may not delete",
  );
});

it("says why a reservation cannot be used", async () => {
  const [{ id, token }, waiting, { owner }, ada] = [
    await reserve({ ttlMs: null }),
    await reserve({ waitMs: 5_000 }),
    machine,
    originOf(),
  ];
  const invalid = (field: string) => ({
    message: expect.stringMatching(`^Invalid .*${field}: must`),
    details: { fields: [{ field }] },
  });
  await expect(owner.renew(id, { token, ttlMs: 5_000 }, ada)).rejects.toMatchObject(invalid("ttlMs"));
  await expect(owner.transfer(id, { token, to: "nemo" }, ada)).rejects.toMatchObject(invalid("to"));
  await expect(owner.release(id, { token: undefined, force: false }, ada)).rejects.toMatchObject(
    invalid("token"),
  );
  await expect(owner.i2c(id, { token, operations: [] }, ada)).rejects.toMatchObject(invalid("id"));
  await expect(owner.release(id, { token: "1.1", force: false }, ada)).rejects.toThrow(
    refusal("ABORTED", "not valid any more"),
  );
  await expect(owner.renew(id, { token }, originOf("bob"))).rejects.toThrow(
    refusal("PERMISSION_DENIED", "reserved by ada"),
  );
  await expect(owner.read([waiting.id], ada)).rejects.toThrow(refusal("ABORTED", "still in the queue"));
  await expect(owner.read(["unknown"], ada)).rejects.toThrow(refusal("NOT_FOUND", "unknown not found"));
  expect(await owner.renew(id, { token }, ada)).toEqual({ id, token, remainingMs: null });
  await machine.run(5_000);
  await expect(owner.read([waiting.id], ada)).rejects.toThrow(
    refusal("ABORTED", "has ended: gave up waiting"),
  );
});

it("does not take a new user with the holder's name for the holder", async () => {
  const { id, token } = await reserve();
  await expect(
    machine.owner.renew(id, { token }, { ...originOf(), requester: { ...user("ada"), userId: "new" } }),
  ).rejects.toThrow("reserved by");
});

it("needs a device's own rights to take its pin, or the right to lift all blocks before it has started", async () => {
  const { id } = await reserve(
    { name: "pump" },
    { ...originOf(), requester: { ...user(DEVICE_HOLDER), userId: null } },
  );
  const take = (lacking: string) =>
    machine.finish(machine.owner.release(id, { token: undefined, force: true }, without(lacking)));
  await expect(take("update device-blocks")).rejects.toThrow("may not update device-blocks");
  machine.service.outputs.rightsToTake = (name) => [{ verb: "update", resource: `${name}` }];
  await expect(take("update pump")).rejects.toThrow("may not update pump");
  await take("update device-blocks");
});

describe("an idempotency key from before a restart", () => {
  const pwm = { mode: { kind: "pwm", frequencyHz: 50 } };

  it("finds its grant only for the same request", async () => {
    const first = await reserve(pwm, originOf("ada", "key"));
    await machine.restart();
    for (const change of [
      { purpose: "other" },
      { keep: true },
      { mode: { ...pwm.mode, method: "software" } },
    ])
      await expect(reserve({ ...pwm, ...change }, originOf("ada", "key"))).rejects.toMatchObject({
        code: "INVALID_ARGUMENT",
      });
    expect(await reserve(pwm, originOf("ada", "key"))).toEqual(first);
  });

  it("finds its transfer only for the same request", async () => {
    const { id, token } = await reserve({ ttlMs: 10_000, purpose: "Fan" });
    const transfer = (to: string, key?: string) =>
      machine.finish(machine.owner.transfer(id, { token, to }, originOf("ada", key)));
    await machine.run(5_000);
    const first = await transfer("bob", "key");
    expect(first).toMatchObject({
      remainingMs: 10_000,
      record: { purpose: "Fan", expiresAt: new Date(machine.clock.now() + 10_000).toISOString() },
    });
    await machine.restart();
    await expect(transfer("eve", "key")).rejects.toThrow("not valid any more");
    await expect(transfer("bob", "other")).rejects.toThrow("not valid any more");
    expect((await transfer("bob", "key")).record).toEqual(first.record);
  });
});

describe("with a broken driver", () => {
  it("grants a queued pin, and sets it up once the driver works", async () => {
    const first = await machine.reserve(pin);
    const { id } = await reserve({ waitMs: 60_000, onExpire: "input", mode: { kind: "input", pull: "up" } });
    let calls = 0;
    machine.wire.interfere = () => (++calls > 2 ? Promise.reject(new Error("Broken")) : undefined);
    await machine.release(first);
    await machine.run(5_000);
    machine.wire.interfere = () => undefined;
    await machine.run(12_000);
    expect(await machine.owner.read([id], originOf())).toMatchObject([{ level: "high", fault: null }]);
  });

  it("does not grant a preempted pin that is not safe", async () => {
    await reserve({ preemptible: true });
    machine.breakGpio();
    await expect(reserve({ preempt: true, priority: 5 })).rejects.toThrow(
      refusal("UNAVAILABLE", "taken from its holder, but is not safe"),
    );
  });

  it("retries a pause until the output is safe", async () => {
    await reserve({ mode: { initial: "high" } });
    const repair = machine.breakGpio();
    await expect(machine.service.pause("Rebooting")).rejects.toThrow(
      refusal("FAILED_PRECONDITION", "GPIO18"),
    );
    await machine.run(5_000);
    repair();
    await machine.run(12_000);
    expect(machine.level(18)).toBe("low");
  });
});

it.each([
  [false, "low"],
  [true, "high"],
] as const)("as its peer begins to stop (comes back: %s), an output is %s", async (comesBack, level) => {
  const held = await machine.reserve({ ...pin, mode: { initial: "high" } });
  await reserve({ resource: "GPIO17", onExpire: "hold", mode: { initial: "high" } });
  machine.service.beforeStop({ comesBack });
  await machine.write(held, "high");
  expect([machine.drives(18), machine.drives(17)]).toEqual([level, "high"]);
});

it("reports each change with its reservation and time", async () => {
  const held = await machine.reserve({ ...pin, name: "fan" });
  const cursor = machine.service.changes.cursor();
  await machine.write(held, "high");
  await machine.run(1_000);
  await machine.write(held, "low");
  expect(machine.service.changes.read(cursor, 9).changes[1]).toStrictEqual({
    type: "gpio.state.changed",
    node: NODE,
    reservation: held.record.id,
    namespace: "default",
    name: "fan",
    gpio: 18,
    timestamp: new Date(machine.clock.now()).toISOString(),
    cause: "write",
    level: "low",
    dutyCycle: null,
    kernelTimestampNs: null,
  });
});

it("does not take the release of another pin for a repeated request", async () => {
  const [first, second] = [await machine.reserve(pin), await machine.reserve({ resource: "GPIO17" })];
  await machine.release(first, originOf("ada", "key"));
  await expect(machine.release(second, originOf("ada", "key"))).rejects.toThrow(/idempotency.key/i);
});

it("reports that an output is driven again once its line has recovered", async () => {
  let report = (_fault: LineFault): void => {};
  machine.hardware.gpio.observeFaults = (listener) => {
    report = listener;
    return () => {};
  };
  await machine.restart();
  await reserve();
  const cursor = machine.service.changes.cursor();
  report({ lines: [18], problem: null });
  expect(machine.service.changes.read(cursor, 9).changes).toMatchObject([{ gpio: 18, cause: "write" }]);
});

describe("an emergency stop that its document lacks", () => {
  const stop = () => machine.finish(machine.owner.stop({ reason: "" }, originOf()));
  const stored = () => machine.documents.own.collection(stopsCollection);

  it("survives a restart beside one that is stored", async () => {
    await stop();
    const transact = vi.spyOn(machine.documents.own, "transact").mockRejectedValue(new Error("Full"));
    await Promise.allSettled([machine.finish(machine.owner.stop({ reason: "smoke" }, originOf("bob")))]);
    await machine.settle();
    await machine.restart();
    expect(transact).toHaveBeenCalled();
    expect(await machine.finish(machine.owner.clear([], originOf()))).toHaveLength(2);
  });

  it("is logged if it cannot be put back", async () => {
    await stop();
    const id = (await machine.finish(machine.owner.clear([], originOf())))[0]?.id ?? "";
    const deleted = stored().delete(id);
    vi.spyOn(machine.documents.own, "transact").mockRejectedValue(new Error("Full"));
    await machine.finish(deleted);
    await machine.settle();
    expect(machine.log).toContainEqual(expect.stringContaining("this node's emergency stops"));
  });
});
