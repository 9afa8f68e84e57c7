import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { codeOf, EPOCH, LEASES, OwnerFixture, originOf, wanted } from "../../testing/owner.fixture.ts";

describe("pin leases", () => {
  let machine: OwnerFixture;
  beforeEach(async () => {
    machine = new OwnerFixture();
    await machine.begin();
  });
  afterEach(() => machine.cleanUp());

  it("give one holder exclusive use of a pin", async () => {
    const held = await machine.reserve({ resource: "18", mode: { initial: "high" } });
    expect(held).toMatchObject({
      gpio: 18,
      record: { resource: "GPIO18", state: "granted", token: `${EPOCH}.1` },
    });
    expect(machine.level(18)).toBe("high");
    expect(await codeOf(machine.reserve({ resource: "header:12" }, originOf("bob")))).toBe("ALREADY_EXISTS");
    expect(await machine.write(held, "low")).toBe("ok");
    expect(machine.level(18)).toBe("low");
    expect(machine.told("gpio.reservation.granted")).toMatchObject([{ resource: "GPIO18", holder: "ada" }]);
  });

  it("allow writes only by the holder, with the grant's token", async () => {
    const held = await machine.reserve({ resource: "GPIO18" });
    expect(await machine.write(held, "high", originOf("bob"))).toBe("PERMISSION_DENIED");
    const { record } = held;
    expect(await machine.write({ ...held, record: { ...record, token: "1.0" } }, "high")).toBe("ABORTED");
    expect(
      await machine.write({ ...held, record: { ...record, id: `${record.id.slice(0, -1)}0` } }, "high"),
    ).toBe("NOT_FOUND");
    expect(machine.level(18)).toBe("low");
  });

  it("put the pin into its safe state at expiry, and reject the holder afterwards", async () => {
    const held = await machine.reserve({ resource: "GPIO18", ttlMs: 1_000, onExpire: "high" });
    await machine.run(999);
    expect(machine.level(18)).toBe("low");
    await machine.run(1);
    expect(machine.level(18)).toBe("high");
    expect(await machine.write(held, "low")).toBe("ABORTED");
    expect(machine.level(18)).toBe("high");
    expect(machine.told("gpio.reservation.ended")).toMatchObject([{ resource: "GPIO18", reason: "expired" }]);
    expect(await machine.list()).toEqual([]);
    const next = await machine.reserve({ resource: "GPIO18" }, originOf("bob"));
    expect(next.record.token).toMatch(/^\d+\.2$/);
  });

  it("reject a holder after expiry, even before the timer has fired", async () => {
    const held = await machine.reserve({ resource: "GPIO18", ttlMs: 1_000, onExpire: "low" });
    // Time passes on the machine while this process does not run.
    const uptimeMs = machine.uptimeMs.bind(machine);
    machine.uptimeMs = () => uptimeMs() + 1_500;
    const { id, token } = held.record;
    const [result] = await machine.owner.write(
      [{ id, token: token ?? "", value: { level: "high" } }],
      originOf(),
    );
    expect(result).toMatchObject({ error: { code: "ABORTED" } });
    expect(machine.level(18)).toBe("low");
  });

  it("are extended by a renewal, without a write to the document", async () => {
    const { record } = await machine.reserve({ resource: "GPIO18", ttlMs: 1_000 });
    const before = machine.documents.status().nodeBytes;
    for (let time = 0; time < 5; time++) {
      await machine.run(900);
      const renewal = { token: record.token ?? "" };
      expect(await machine.finish(machine.owner.renew(record.id, renewal, originOf()))).toMatchObject({
        remainingMs: 1_000,
      });
    }
    expect(machine.documents.status().nodeBytes).toBe(before);
    const longer = { token: record.token ?? "", ttlMs: 5_000 };
    await machine.finish(machine.owner.renew(record.id, longer, originOf()));
    await machine.run(4_999);
    expect(await machine.list()).toHaveLength(1);
    await machine.run(1);
    expect(await machine.list()).toEqual([]);
  });

  it("end when the holder does not write within the watchdog timeout", async () => {
    const held = await machine.reserve({
      resource: "GPIO18",
      ttlMs: 60_000,
      watchdogMs: 500,
      onExpire: "low",
    });
    await machine.write(held, "high");
    await machine.run(400);
    await machine.write(held, "high");
    await machine.run(400);
    expect(machine.level(18)).toBe("high");
    await machine.run(100);
    expect(machine.level(18)).toBe("low");
    expect(machine.told("gpio.reservation.ended")).toMatchObject([{ reason: "watchdog" }]);
  });

  it.each([
    ["low", "low"],
    ["high", "high"],
    ["hold", "high"],
    ["input", "low"],
  ] as const)("leave the pin as %s on release", async (onExpire, level) => {
    const held = await machine.reserve({ resource: "GPIO18", onExpire });
    await machine.write(held, "high");
    await machine.release(held);
    expect(machine.level(18)).toBe(level);
    // The pin was released: as an input, it can be driven externally.
    machine.simulation.pins.set(18, "high");
    if (onExpire === "input") expect(machine.level(18)).toBe("high");
  });

  it("can be released twice, with only one event", async () => {
    const held = await machine.reserve({ resource: "GPIO18" });
    await machine.release(held);
    await machine.release(held);
    expect(machine.told("gpio.reservation.ended")).toHaveLength(1);
    expect(await codeOf(machine.reserve({ resource: "GPIO18" }))).toBe("ok");
  });

  it("can be released by force only with the required right", async () => {
    const held = await machine.reserve({ resource: "GPIO18" });
    const force = { token: undefined, force: true };
    const mayNot = {
      ...originOf("bob"),
      requester: {
        userName: "bob",
        userId: "b",
        refusal: ({ verb }: { verb: string }) => (verb === "revoke" ? "no" : undefined),
      },
    };
    expect(await codeOf(machine.owner.release(held.record.id, force, mayNot))).toBe("PERMISSION_DENIED");
    expect(await codeOf(machine.owner.release(held.record.id, { ...force, force: false }, originOf()))).toBe(
      "INVALID_ARGUMENT",
    );
    await machine.finish(machine.owner.release(held.record.id, force, originOf("bob")));
    expect(machine.told("gpio.reservation.ended")).toMatchObject([{ reason: "forced", by: "bob" }]);
  });

  it("can be transferred, with a new token and an unchanged pin", async () => {
    const held = await machine.reserve({ resource: "GPIO18" });
    await machine.write(held, "high");
    const { id, token } = held.record;
    const unknown = { token: token ?? "", to: "nobody" };
    expect(await codeOf(machine.owner.transfer(id, unknown, originOf()))).toBe("INVALID_ARGUMENT");
    const handed = await machine.finish(
      machine.owner.transfer(id, { token: token ?? "", to: "bob", purpose: "night" }, originOf()),
    );
    expect(handed.record).toMatchObject({
      token: `${EPOCH}.2`,
      purpose: "night",
      holder: { userName: "bob" },
    });
    expect(machine.level(18)).toBe("high");
    expect(await machine.write(held, "low")).toBe("ABORTED");
    expect(await machine.write(handed, "low", originOf())).toBe("PERMISSION_DENIED");
    expect(await machine.write(handed, "low", originOf("bob"))).toBe("ok");
    expect(machine.told("gpio.reservation.transferred")).toMatchObject([{ from: "ada", holder: "bob" }]);
  });

  it("are unavailable before the owner starts and after it stops", async () => {
    await machine.end();
    expect(await codeOf(machine.owner.list(undefined, originOf()))).toBe("UNAVAILABLE");
    expect(await codeOf(machine.reserve({ resource: "GPIO18" }))).toBe("UNAVAILABLE");
  });
});

describe("a restart", () => {
  let machine: OwnerFixture;
  beforeEach(async () => {
    machine = new OwnerFixture();
    await machine.begin();
  });
  afterEach(() => machine.cleanUp());

  it("restores active grants with the same tokens", async () => {
    const held = await machine.reserve({ resource: "GPIO18", ttlMs: 10_000, mode: { initial: "high" } });
    await machine.write(held, "low");
    await machine.restart();
    expect(await machine.list()).toMatchObject([
      { record: { id: held.record.id, token: held.record.token } },
    ]);
    expect(machine.level(18)).toBe("high");
    expect(await machine.write(held, "low")).toBe("ok");
    expect((await machine.reserve({ resource: "GPIO17" })).record.token).toMatch(`${EPOCH + 1}.`);
    await machine.run(10_000);
    expect(await machine.write(held, "low")).toBe("ABORTED");
  });

  it("preserves renewals that are not in any document", async () => {
    const { record } = await machine.reserve({ resource: "GPIO18", ttlMs: 1_000 });
    await machine.run(900);
    await machine.finish(machine.owner.renew(record.id, { token: record.token ?? "" }, originOf()));
    await machine.run(500);
    await machine.restart();
    const [restored] = await machine.list();
    expect(restored).toMatchObject({ record: { id: record.id }, remainingMs: 500 });
  });

  it("ends leases that expired in the meantime, and makes their pins safe", async () => {
    const held = await machine.reserve({ resource: "GPIO18", ttlMs: 1_000, onExpire: "high" });
    await machine.kill();
    await machine.run(1_000);
    await machine.begin();
    expect(machine.level(18)).toBe("high");
    expect(await machine.list()).toEqual([]);
    expect(await machine.write(held, "low")).toBe("ABORTED");
    expect(machine.told("gpio.reservation.ended")).toMatchObject([{ reason: "expired" }]);
    await machine.restart();
    expect(machine.told("gpio.reservation.ended")).toHaveLength(1);
  });

  it("uses the wall clock after a reboot, capped at one term", async () => {
    const held = await machine.reserve({ resource: "GPIO18", ttlMs: 10_000 });
    await machine.kill();
    machine.reboot();
    await machine.run(4_000);
    await machine.begin();
    expect(await machine.list()).toMatchObject([{ remainingMs: 6_000, record: { id: held.record.id } }]);
    await machine.kill();
    machine.reboot();
    // The clock was set back, so the elapsed time is unknown.
    const now = machine.trustedNow;
    machine.trustedNow = () => now() - 3_600_000;
    await machine.begin();
    expect(await machine.list()).toEqual([]);
  });

  it("restores a grant that is tied to one boot, but a reboot makes its pin safe", async () => {
    const request = wanted({ resource: "GPIO18", ttlMs: null, mode: { initial: "high" }, onExpire: "low" });
    await machine.finish(machine.owner.reserve({ ...request, endsAtReboot: true }, originOf()));
    await machine.kill();
    await machine.begin();
    expect(machine.drives(18)).toBe("high");
    await machine.kill();
    machine.reboot();
    await machine.begin();
    expect(machine.drives(18)).toBe("low");
    expect(await machine.list()).toEqual([]);
  });

  it("falls back to the grants when the lease file is torn", async () => {
    await machine.reserve({ resource: "GPIO18", ttlMs: 10_000 });
    await machine.reserve({ resource: "GPIO17", ttlMs: 1_000 });
    await machine.kill();
    machine.disk.files.write(LEASES, Buffer.from('00000000 17\n{"bootId":'));
    await machine.run(2_000);
    await machine.begin();
    expect(await machine.list()).toMatchObject([{ remainingMs: 8_000, record: { resource: "GPIO18" } }]);
  });

  it("keeps a reservation without a lease, and its last value", async () => {
    const held = await machine.reserve({ resource: "GPIO18", ttlMs: null });
    await machine.write(held, "high");
    await machine.kill();
    machine.reboot();
    await machine.run(40 * 24 * 3_600_000);
    await machine.begin();
    expect(machine.level(18)).toBe("high");
    expect(await machine.write(held, "low")).toBe("ok");
  });

  it("restores outputs that a clean shutdown left safe", async () => {
    const kept = await machine.reserve({ resource: "GPIO18", ttlMs: null, onExpire: "low" });
    const left = await machine.reserve({ resource: "GPIO17", ttlMs: null, onExpire: "hold" });
    await machine.write(kept, "high");
    await machine.write(left, "high");
    await machine.end();
    expect([machine.level(18), machine.level(17)]).toEqual(["low", "high"]);
    await machine.begin();
    expect([machine.level(18), machine.level(17)]).toEqual(["high", "high"]);
    expect(machine.told("gpio.reservation.ended")).toEqual([]);
  });

  it("leaves kept outputs unchanged, and makes all others safe", async () => {
    const wants = { onExpire: "low", mode: { initial: "high" } } as const;
    const stay = [
      await machine.reserve({ ...wants, resource: "GPIO17", ttlMs: null }),
      await machine.reserve({ ...wants, resource: "GPIO18", ttlMs: 3_600_000, keep: true }),
    ];
    await machine.reserve({ ...wants, resource: "GPIO22", ttlMs: 3_600_000 });
    // This lease would expire, making the pin safe, before the peer is back.
    await machine.reserve({ ...wants, resource: "GPIO23", ttlMs: 10_000, keep: true });
    await machine.reserve({ ...wants, resource: "GPIO24", ttlMs: null, watchdogMs: 60_000 });
    const levels = () => [17, 18, 22, 23, 24].map((line) => machine.level(line));
    await machine.end({ comesBack: true });
    expect(levels()).toEqual(["high", "high", "low", "low", "low"]);
    await machine.begin();
    expect(levels()).toEqual(["high", "high", "high", "high", "high"]);
    for (const held of stay) expect(await machine.write(held, "low")).toBe("ok");

    await machine.finish(machine.owner.stop({ reason: "smoke" }, originOf()));
    await machine.end({ comesBack: true });
    await machine.begin();
    expect(levels()).toEqual(["low", "low", "low", "low", "low"]);
  });

  it("of a suspended node puts outputs into their safe states instead of restoring them", async () => {
    const relay = await machine.reserve({ resource: "GPIO18", ttlMs: null, keep: true, onExpire: "high" });
    const pump = await machine.reserve({ resource: "GPIO17", ttlMs: null, keep: true, onExpire: "low" });
    expect([await machine.write(relay, "low"), await machine.write(pump, "high")]).toEqual(["ok", "ok"]);
    await machine.run(60_000);
    await machine.end();
    machine.reboot();
    for (const line of [17, 18]) await machine.hardware.gpio.release(line, "input");
    await machine.begin({ isSuspended: true });
    expect([machine.drives(18), machine.drives(17)]).toEqual(["high", "low"]);
    await machine.end();
    await machine.begin();
    expect([machine.drives(18), machine.drives(17)]).toEqual(["low", "high"]);
  });

  it("limits how often a kept value changes, to spare the memory card", async () => {
    const held = await machine.reserve({ resource: "GPIO18", ttlMs: null });
    for (let time = 0; time < 20; time++) {
      expect(await machine.write(held, time % 2 ? "low" : "high")).toBe("ok");
    }
    expect(await machine.write(held, "high")).toBe("RESOURCE_EXHAUSTED");
    // Writing the current value again costs nothing.
    expect(await machine.write(held, "low")).toBe("ok");
    await machine.run(500);
    expect(await machine.write(held, "high")).toBe("ok");
    const fast = await machine.reserve({ resource: "GPIO17", ttlMs: null, keep: false });
    for (let time = 0; time < 30; time++) {
      expect(await machine.write(fast, time % 2 ? "low" : "high")).toBe("ok");
    }
  });
});
