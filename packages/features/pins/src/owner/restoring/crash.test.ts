import { describe, expect, it } from "vitest";
import { compareTokens } from "../../ledger/token.ts";
import { OwnerFixture, originOf, wanted } from "../../testing/owner.fixture.ts";
import type { OwnedReservation } from "../pin-owner.ts";

/** More steps than any change has; a longer change would not be tested to its end. */
const MAX_STEPS = 40;

interface Scenario {
  /** Whether the change ends the first of the existing reservations. */
  readonly ends: boolean;
  /** Sets up the acknowledged reservations that exist before the change. */
  readonly before: (machine: OwnerFixture) => Promise<readonly OwnedReservation[]>;
  /** The change during which the process is killed. The identical request is repeated afterwards. */
  readonly change: (machine: OwnerFixture, before: readonly OwnedReservation[]) => Promise<unknown>;
  /** Checks the state after the change, whether it was made before the crash or by the retry. */
  readonly after: (
    machine: OwnerFixture,
    before: readonly OwnedReservation[],
    result: unknown,
  ) => Promise<void>;
}

const scenarios: Readonly<Record<string, Scenario>> = {
  "a grant": {
    ends: false,
    before: async () => [],
    change: (machine) =>
      machine.owner.reserve(
        wanted({ resource: "GPIO18", mode: { initial: "high" } }),
        originOf("ada", "reserve-0001"),
      ),
    after: async (machine, _, result) => {
      expect(result).toMatchObject({ record: { state: "granted", holder: { userName: "ada" } } });
      expect(machine.level(18)).toBe("high");
      expect(await machine.write(result as OwnedReservation, "low")).toBe("ok");
    },
  },
  "a release": {
    ends: true,
    before: async (machine) => {
      const held = await machine.reserve({ resource: "GPIO18", ttlMs: null, onExpire: "low" });
      await machine.write(held, "high");
      return [held];
    },
    change: async (machine, [held]) => {
      const { id, token } = (held as OwnedReservation).record;
      const options = { token: token ?? undefined, force: false };
      await machine.owner.release(id, options, originOf("ada", "release-0001"));
    },
    after: async (machine) => {
      expect(await machine.list()).toMatchObject([{ record: { resource: "GPIO27" } }]);
      expect(machine.level(18)).toBe("low");
    },
  },
  "a transfer": {
    ends: false,
    before: async (machine) => [await machine.reserve({ resource: "GPIO18", ttlMs: null })],
    change: async (machine, [held]) => {
      const { id, token } = (held as OwnedReservation).record;
      return machine.owner.transfer(id, { token: token ?? "", to: "bob" }, originOf("ada", "transfer-0001"));
    },
    after: async (machine, [held], result) => {
      expect(await machine.write(held as OwnedReservation, "high")).toBe("ABORTED");
      expect(await machine.write(result as OwnedReservation, "high", originOf("bob"))).toBe("ok");
    },
  },
  "a pre-emption": {
    ends: true,
    before: async (machine) => {
      const held = await machine.reserve({ resource: "GPIO18", preemptible: true, onExpire: "low" });
      await machine.write(held, "high");
      return [held];
    },
    change: (machine) => {
      const request = wanted({ resource: "GPIO18", priority: 1, preempt: true, ttlMs: null });
      return machine.owner.reserve(request, originOf("bob", "preempt-0001"));
    },
    after: async (machine, [held], result) => {
      expect(["ABORTED", "NOT_FOUND"]).toContain(await machine.write(held as OwnedReservation, "high"));
      expect(await machine.write(result as OwnedReservation, "high", originOf("bob"))).toBe("ok");
    },
  },
  "a release with a queued request": {
    ends: true,
    before: async (machine) => {
      const held = await machine.reserve({ resource: "GPIO18" });
      const waits = await machine.reserve({ resource: "GPIO18", waitMs: 60_000 }, originOf("bob"));
      expect(waits.record.state).toBe("waiting");
      return [held, waits];
    },
    change: async (machine, [held]) => {
      const { id, token } = (held as OwnedReservation).record;
      const options = { token: token ?? undefined, force: false };
      await machine.owner.release(id, options, originOf("ada", "release-0002"));
    },
    after: async (machine, [, waits]) => {
      const granted = (await machine.list()).find(({ record }) => record.resource === "GPIO18");
      expect(granted?.record).toMatchObject({ id: waits?.record.id, state: "granted" });
      expect(await machine.write(granted as OwnedReservation, "high", originOf("bob"))).toBe("ok");
    },
  },
  "saving a kept value": {
    ends: false,
    before: async (machine) => [await machine.reserve({ resource: "GPIO18", ttlMs: null })],
    change: async (machine, [held]) => {
      const { id, token } = (held as OwnedReservation).record;
      const write = { id, token: token ?? "", value: { level: "high" } } as const;
      return machine.owner.write([write], originOf("ada", "write-00001"));
    },
    after: async (machine, _, result) => {
      expect(result).toMatchObject([{ observed: { level: "high" } }]);
      expect(machine.level(18)).toBe("high");
    },
  },
};

describe("an owner that is killed at any step", () => {
  it.each(Object.entries(scenarios))("of %s loses nothing and grants nothing twice", async (_, scenario) => {
    for (let steps = 0; steps < MAX_STEPS; steps++) {
      const machine = new OwnerFixture();
      try {
        if (await survives(machine, scenario, steps)) return;
      } catch (error) {
        throw new Error(`Killed after ${steps} steps`, { cause: error });
      } finally {
        await machine.cleanUp();
      }
    }
    expect.unreachable(`it takes more than ${MAX_STEPS} steps`);
  });
});

/** @returns whether the change completed before the kill */
async function survives(machine: OwnerFixture, scenario: Scenario, steps: number): Promise<boolean> {
  await machine.begin();
  const bystander = await machine.reserve({ resource: "GPIO27", ttlMs: null, mode: { initial: "high" } });
  const before = await scenario.before(machine);
  machine.wire.cutAfter(steps);
  const outcome = await machine.outcome(scenario.change(machine, before));
  const { isCut } = machine.wire;
  expect(outcome !== undefined || isCut, "neither answered nor cut").toBe(true);
  await machine.kill();
  await machine.begin();

  const standing = (await machine.list()).map(({ record }) => record);
  expect(standing, "somebody else's grant").toContainEqual(bystander.record);
  expect(machine.level(27)).toBe("high");
  const holders = standing.filter(({ resource, state }) => resource === "GPIO18" && state === "granted");
  expect(holders.length, "two holders").toBeLessThanOrEqual(1);
  const left = scenario.ends ? before.slice(1) : before;
  for (const { record } of left) {
    expect(
      standing.some(({ id }) => id === record.id),
      `${record.id} was lost`,
    ).toBe(true);
  }

  if (outcome !== undefined && scenario.ends) {
    // A reservation that was reported as ended must not come back.
    expect(standing.some(({ id }) => id === before[0]?.record.id)).toBe(false);
  }

  const again = await machine.finish(scenario.change(machine, before));
  if (outcome !== undefined) {
    expect(outcome).toHaveProperty("value");
    if (isOwned(again)) expect((outcome as { value: unknown }).value).toMatchObject({ record: again.record });
  }
  const [holder] = holders;
  const isNew = holder !== undefined && !before.some(({ record }) => record.token === holder.token);
  // The grant reached the disk but was never acknowledged, so a repeated request returns it.
  if (isNew && isOwned(again)) expect(again.record).toEqual(holder);
  await scenario.after(machine, before, again);

  const next = await machine.reserve({ resource: "GPIO17" });
  for (const { token } of [...standing, ...before.map(({ record }) => record)]) {
    if (token !== null) expect(compareTokens(next.record.token ?? "", token)).toBeGreaterThan(0);
  }
  return !isCut;
}

function isOwned(value: unknown): value is OwnedReservation {
  return typeof value === "object" && value !== null && "record" in value;
}
