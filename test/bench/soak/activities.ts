// What the users of a busy household mesh do. Names come from small fixed sets, so the live data is bounded.
import { createBackup, createKit, scheduleBackups } from "@pi-controller/backups/contract";
import { createDevice, setDevice } from "@pi-controller/devices/contract";
import { deleteFlag, getFlagValues, setFlag } from "@pi-controller/flags/contract";
import { getDeviceHistory, getNodeHistory } from "@pi-controller/history/contract";
import { acquireLock, releaseLock, renewLock } from "@pi-controller/locks/contract";
import { createRule } from "@pi-controller/rules/contract";
import { drive, reserveOutput, tokenOf } from "../../support/pins.ts";
import { waitFor } from "../../support/wait.ts";
import { browse, followStreams, scrape } from "./browsing.ts";
import type { Member, SoakMesh } from "./mesh.ts";
import type { Activity, Turn } from "./workload.ts";

const SECOND_MS = 1_000;
const MINUTE_MS = 60_000;
const LEASED_PINS = [5, 6, 12, 13, 19, 20, 21, 22, 23, 24];
const NAMES = 8;
const KEPT_BACKUPS = 2;

export const activities: readonly Activity[] = [
  { name: "lease", everyMs: 3 * SECOND_MS, run: leasePin },
  { name: "flag", everyMs: 10 * SECOND_MS, run: changeFlag },
  { name: "lock", everyMs: 5 * SECOND_MS, run: holdLock },
  { name: "switch", everyMs: 5 * SECOND_MS, run: toggleSwitch },
  { name: "history", everyMs: 30 * SECOND_MS, run: readHistory },
  { name: "streams", everyMs: 5 * SECOND_MS, run: followStreams },
  { name: "browser", everyMs: MINUTE_MS, run: browse },
  { name: "scrape", everyMs: 15 * SECOND_MS, run: scrape },
  {
    name: "backup",
    everyMs: 8 * MINUTE_MS,
    run: ({ anyMember }) => anyMember().client.call(createBackup, {}),
  },
  {
    name: "visitor",
    everyMs: 3 * MINUTE_MS,
    run: ({ mesh, number }) => mesh.toggleVisitor(number % 4 === 1 ? "SIGTERM" : "SIGKILL"),
  },
];

/** Gives each member a sensor, and a switch that a rule copies to a lamp on the next member. Turns backups on. */
export async function furnish({ access, members }: SoakMesh): Promise<void> {
  for (const { client, id: node, name } of members) {
    await client.call(createDevice, { name: `${name}-air`, node, kind: "sensor", chip: "bme280" });
    await client.call(createDevice, { name: `${name}-switch`, node, kind: "switch", gpio: 16 });
    await client.call(createDevice, { name: `${name}-lamp`, node, kind: "switch", gpio: 17 });
  }
  for (const [index, { client, name }] of members.entries()) {
    const lamp = `${members[(index + 1) % members.length]?.name}-lamp`;
    for (const value of ["on", "off"] as const) {
      // It is refused until this member has heard of the lamp.
      await waitFor(
        `${name} takes its rule`,
        () =>
          client.call(createRule, {
            name: `${name}-${value}`,
            when: { type: "change", device: `${name}-switch`, to: value },
            actions: [{ type: "set", device: lamp, value }],
          }),
        { withinMs: MINUTE_MS, everyMs: SECOND_MS },
      );
    }
  }
  const { client } = members[0] as Member;
  await client.call(createKit, { password: access.password });
  await client.call(scheduleBackups, { everyHours: 24, keep: KEPT_BACKUPS });
}

/** Every fifth lease is left to expire. */
async function leasePin({ anyMember, number, pause }: Turn): Promise<void> {
  const { client } = anyMember();
  const resource = `GPIO${LEASED_PINS[number % LEASED_PINS.length]}`;
  const held = await reserveOutput(client, anyMember().id, resource, { ttlMs: 10 * SECOND_MS });
  await drive(client, held, "high");
  await pause(SECOND_MS);
  await client.gpio.renew(held.id, { token: tokenOf(held) });
  await drive(client, held, "low");
  if (number % 5 > 0) await client.gpio.release(held.id, { token: tokenOf(held) });
}

async function changeFlag({ anyMember, number }: Turn): Promise<void> {
  const { client } = anyMember();
  const name = `setting-${number % NAMES}`;
  await client.call(setFlag, { name, value: number });
  await anyMember().client.call(getFlagValues, {});
  if (number % 7 === 0) await client.call(deleteFlag, { name });
}

/** Every fifth lock is left to expire. */
async function holdLock({ anyMember, number, pause }: Turn): Promise<void> {
  const { client } = anyMember();
  const name = `task-${number % NAMES}`;
  const { lease } = await client.call(acquireLock, { name, ttlMs: 10 * SECOND_MS, waitMs: 5 * SECOND_MS });
  await pause(SECOND_MS);
  await client.call(renewLock, { name, lease });
  if (number % 5 > 0) await client.call(releaseLock, { name, lease });
}

function toggleSwitch({ anyMember }: Turn): Promise<unknown> {
  return anyMember().client.call(setDevice, { name: `${anyMember().name}-switch`, value: "toggle" });
}

async function readHistory({ anyMember }: Turn): Promise<void> {
  const [{ client }, { id, name }] = [anyMember(), anyMember()];
  await client.call(getDeviceHistory, { name: `${name}-air`, range: "day" });
  await client.call(getNodeHistory, { node: id, range: "day" });
}
