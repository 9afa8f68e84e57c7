import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { codeOf, OwnerFixture, originOf, user } from "../../testing/owner.fixture.ts";
import type { OwnedReservation } from "../pin-owner.ts";
import { Pins } from "../writing/pins.ts";

let machine: OwnerFixture;
let held: OwnedReservation;

beforeEach(async () => {
  machine = new OwnerFixture();
  await machine.begin();
  held = await machine.reserve({ resource: "GPIO18", onExpire: "low", ttlMs: null }, originOf("eve"));
  await machine.write(held, "high", originOf("eve"));
});
afterEach(() => machine.cleanUp());

it("never drives a pin again whose holder's access was stolen while the node was off", async () => {
  await machine.kill();
  machine.reboot();
  machine.catchUp = async () => {
    machine.stolen.add("id-of-eve");
    return true;
  };
  const setUp = vi.spyOn(Pins.prototype, "setUp");
  await machine.begin();
  expect(setUp).not.toHaveBeenCalled();
  expect(machine.level(18)).toBe("low");
  expect(machine.told("gpio.reservation.ended")).toMatchObject([{ reason: "stolen" }]);
});

it("transfers another user's reservation only with the right to revoke it", async () => {
  const { id, token } = held.record;
  const by = { ...originOf(), requester: user("ada", ({ verb }) => verb === "revoke") };
  const transfer = machine.owner.transfer(id, { token: token ?? "", to: "ada", force: true }, by);
  expect(await codeOf(machine.finish(transfer))).toBe("PERMISSION_DENIED");
});
