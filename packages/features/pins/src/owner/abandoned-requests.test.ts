import { MeshError } from "@pi-controller/schema";
import { afterEach, beforeEach, expect, it } from "vitest";
import { OwnerFixture, originOf } from "../testing/owner.fixture.ts";

let machine: OwnerFixture;

beforeEach(async () => {
  machine = new OwnerFixture();
  await machine.begin();
});
afterEach(() => machine.cleanUp());

it("drops a bus transaction whose caller gives up while it waits for the bus", async () => {
  const received: number[] = [];
  let hasGivenUp = false;
  machine.simulation.i2c.plug(1, 0x20, {
    write([value = -1]) {
      received.push(value);
      hasGivenUp = true;
    },
    read: () => [0],
  });
  const { id, token } = (await machine.reserve({ resource: "i2c-1:0x20", mode: { kind: "i2c" } })).record;
  const beginChange = () => {
    if (hasGivenUp) throw new MeshError("CANCELLED", "The caller has left");
  };
  const send = (value: number) =>
    machine.owner.i2c(
      id,
      { token: token ?? "", operations: [{ op: "write", bytes: [value] }] },
      { ...originOf(), beginChange },
    );
  const results = await machine.finish(Promise.allSettled([send(1), send(2)]));
  expect(results).toMatchObject([{ status: "fulfilled" }, { reason: { code: "CANCELLED" } }]);
  expect(received).toEqual([1]);
});
