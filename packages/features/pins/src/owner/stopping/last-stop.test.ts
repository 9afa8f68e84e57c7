import { expect, it, onTestFinished } from "vitest";
import { OwnerFixture, originOf } from "../../testing/owner.fixture.ts";

it("remembers the time of the latest emergency stop, even after a restart", async () => {
  const machine = new OwnerFixture();
  onTestFinished(() => machine.cleanUp());
  await machine.begin();
  const lastStopAt = async () => (await machine.owner.describe()).lastStopAt;
  async function stopAndClear(): Promise<number> {
    await machine.finish(machine.owner.stop({ reason: "" }, originOf()));
    await machine.finish(machine.owner.clear(undefined, originOf()));
    return Date.parse((await lastStopAt()) ?? "");
  }
  expect(await lastStopAt()).toBeUndefined();
  const firstMs = await stopAndClear();
  // The clock has not moved.
  const secondMs = await stopAndClear();
  expect(secondMs).toBeGreaterThan(firstMs);
  await machine.restart();
  expect(await lastStopAt()).toBe(new Date(secondMs).toISOString());
});
