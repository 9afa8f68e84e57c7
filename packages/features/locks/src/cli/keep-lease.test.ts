import { sleep } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { keepLease } from "./keep-lease.ts";

const TTL_MS = 12_000;

/** Keeps a lease for a minute. @returns the ends of its renewals, and when and why it was given up */
async function keep(renew: (clock: VirtualClock) => Promise<number>) {
  const clock = new VirtualClock();
  const result: { ends: number[]; lost?: { atMs: number; reason: string } } = { ends: [] };
  void keepLease(
    { clock, renew: () => renew(clock), onRenewed: (untilMs) => result.ends.push(untilMs) },
    { ttlMs: TTL_MS, validUntilMs: TTL_MS },
    new AbortController().signal,
  ).then((reason) => Object.assign(result, { lost: { atMs: clock.monotonic(), reason } }));
  await clock.advance(60_000);
  return result;
}

it("measures a renewed lease from when the request was sent", async () => {
  const { ends, lost } = await keep((clock) => sleep(clock, 1_000).then(() => TTL_MS));
  expect(ends.slice(0, 2)).toEqual([15_000, 18_000]);
  expect(lost).toBeUndefined();
});

it("keeps the lease through a short outage", async () => {
  const { lost } = await keep(async (clock) => {
    if (clock.monotonic() < 8_000) throw new MeshError("UNAVAILABLE", "No majority");
    return TTL_MS;
  });
  expect(lost).toBeUndefined();
});

it.each([
  ["the lease has ended", () => Promise.reject(new MeshError("ABORTED", "Revoked")), 3_000, "Revoked"],
  ["renewals fail", () => Promise.reject(new MeshError("UNAVAILABLE", "No majority")), 9_000, "No majority"],
  ["a renewal hangs", () => new Promise<number>(() => {}), 9_000, "The node did not respond in time"],
])("gives up in time if %s", async (_, renew, atMs, reason) => {
  expect((await keep(renew)).lost).toEqual({ atMs, reason });
});
