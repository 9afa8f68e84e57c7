import type { NewerCopy } from "@pi-controller/feature/old-card";
import { DEVICE_HOLDER, type EmergencyStop, type ReservationRecord } from "@pi-controller/hardware/schemas";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { stopsCollection } from "../../collections.ts";
import { OwnerFixture, originOf, user } from "../../testing/owner.fixture.ts";
import type { OwnedReservation } from "../pin-owner.ts";

const stop: EmergencyStop = {
  id: "later",
  cause: "user",
  by: "bob",
  reason: "",
  since: new Date(0).toISOString(),
};

let machine: OwnerFixture;
/** On the card, it is high. */
let held: OwnedReservation;

beforeEach(async () => {
  machine = new OwnerFixture();
  await machine.begin();
  held = await machine.reserve({
    resource: "GPIO18",
    onExpire: "low",
    mode: { initial: "high" },
    keep: false,
  });
});
afterEach(() => machine.cleanUp());

function copyWith(records: readonly ReservationRecord[], stops: readonly EmergencyStop[] = []): NewerCopy {
  return {
    all: ({ name }: { name: string }) => (name === stopsCollection.name ? stops : records),
  } as unknown as NewerCopy;
}

const settle = (copy?: NewerCopy) => machine.finish(machine.service.settleOldCard(copy));

describe.each(["before", "after"])("a newer copy that arrives %s the start", (when) => {
  it.each<[string, Partial<ReservationRecord> | undefined, string, number]>([
    ["keeps an output that it confirms", {}, "high", 1],
    ["makes an output safe that was stopped since", { stopped: true }, "low", 1],
    ["makes an output safe that was written since", { desired: { level: "low" } }, "low", 1],
    ["ends a reservation that was handed over", { token: "9.9" }, "low", 0],
    ["ends a reservation that it lacks", undefined, "low", 0],
  ])("%s, for good", async (_claim, change, level, reservations) => {
    const { card } = machine;
    const newerCopy = copyWith(change === undefined ? [] : [{ ...held.record, ...change }]);
    if (when === "before") machine.card = { ...card, newerCopy };
    await machine.restart();
    await settle(when === "after" ? newerCopy : undefined);
    expect(machine.level(18)).toBe(level);
    expect(machine.told("gpio.reservation.ended")).toMatchObject(
      reservations === 0 ? [{ reason: "old card", by: "owner" }] : [],
    );
    machine.card = card;
    await machine.restart();
    expect([machine.level(18), (await machine.list()).length]).toEqual([level, reservations]);
  });
});

it("keeps a value that was written since the start", async () => {
  await machine.restart();
  await machine.write(held, "high");
  await settle(copyWith([{ ...held.record, stopped: true }]));
  expect(machine.level(18)).toBe("high");
});

it("keeps the pins of devices, and those that were granted, handed over or saved since the start", async () => {
  await machine.reserve(
    { resource: "GPIO17" },
    { ...originOf(), requester: { ...user(DEVICE_HOLDER), userId: null } },
  );
  const kept = await machine.reserve({ resource: "GPIO23", keep: true });
  await machine.restart();
  await machine.write(kept, "high");
  await machine.reserve({ resource: "GPIO22" });
  await machine.finish(
    machine.owner.transfer(held.record.id, { token: held.record.token ?? "", to: "bob" }, originOf()),
  );
  await settle(copyWith([]));
  expect(await machine.list()).toHaveLength(4);
});

it("takes over a stop that the card lacks, but not again once it is cleared", async () => {
  await settle(copyWith([], [stop]));
  expect(await machine.write(held, "high")).toBe("FAILED_PRECONDITION");
  await machine.finish(machine.owner.clear([stop.id], originOf()));
  await settle(copyWith([], [stop]));
  expect(await machine.write(held, "high")).toBe("ok");
});

it("retries an outdated output that does not go safe", async () => {
  await machine.restart();
  const repair = machine.breakGpio();
  await settle(copyWith([{ ...held.record, stopped: true }]));
  repair();
  await machine.run(2_000);
  expect(machine.level(18)).toBe("low");
});

it.each([true, false])(
  "stops a copied card that no other node has checked (it has an output: %s)",
  async (hasOutput) => {
    if (!hasOutput) await machine.release(held);
    machine.card = { isUnconfirmedCopy: true, newerCopy: undefined };
    await machine.restart();
    expect(machine.level(18)).toBe("low");
    expect((await machine.owner.describe()).stops).toMatchObject([
      { cause: "user", by: "card check", reason: "This card is a copy" },
    ]);
  },
);
