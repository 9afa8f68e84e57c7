import { TestMesh } from "@pi-controller/feature/testing";
import { describeResourceContract, type Variant } from "@pi-controller/feature/testing/resource-contract";
import type { CallContext } from "@pi-controller/procedures";
import { manifest } from "@pi-controller/roster/manifest";
import type { TimePolicy } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { clockFeature } from "./clock.ts";
import { clearLocation, getTimeZone, setClockPolicy, setLocation, setTimeZone } from "./contract/index.ts";
import { locationFeature } from "./location.ts";
import { timeZoneFeature } from "./time-zone.ts";

async function start() {
  const followerCalls: CallContext[] = [];
  const follower = { followTimeZone: async (_: string, call: CallContext) => void followerCalls.push(call) };
  const ownTime = { status: () => ({ isOverdue: false, source: null }), confirm: async () => {} };
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({
      clock: clockFeature(context, ownTime),
      place: locationFeature(context),
      zone: timeZoneFeature(context, { features: () => [follower], zonedItems: async () => [] }),
    }),
  });
  await mesh.add("a", "b", "c");
  type Name = "clock" | "place" | "zone";
  const recordOf = async (name: Name, at: string) => {
    const records = (await mesh.peer(at).features[name].signedRecords?.[0]?.list()) ?? [];
    return records.find(({ isInEffect }) => isInEffect);
  };
  return {
    followerCalls,
    mesh,
    recordOf,
    conflictsOf: (name: Name) => async (at: string) =>
      (await mesh.peer(at).features[name].conflicts?.()) ?? [],
    /** The time zone and the clock policy are removed through the list of signatures. */
    remove: async (name: Name, at: string) => (await recordOf(name, at))?.remove?.(mesh.caller({ at })),
  };
}

describeResourceContract("the location", async () => {
  const { conflictsOf, mesh } = await start();
  return {
    mesh,
    save: (at, variant) =>
      variant === undefined
        ? mesh.call(clearLocation, {}, { at })
        : mesh.call(setLocation, { location: `${variant}, 13.41` }, { at }),
    read: async (at) => mesh.peer(at).features.place.current()?.latitude as Variant,
    conflicts: conflictsOf("place"),
  };
});

describeResourceContract("the time zone", async () => {
  const { conflictsOf, mesh, remove } = await start();
  const zones = [undefined, "Asia/Tokyo", "Europe/Berlin", "Europe/London", "America/Chicago"];
  return {
    mesh,
    save: (at, variant) =>
      variant === undefined
        ? remove("zone", at)
        : mesh.call(setTimeZone, { timeZone: zones[variant] ?? "" }, { at }),
    read: async (at) => (zones.indexOf(mesh.peer(at).features.zone.current()) || undefined) as Variant,
    conflicts: conflictsOf("zone"),
  };
});

describeResourceContract("the clock policy", async () => {
  const { conflictsOf, mesh, recordOf, remove } = await start();
  // There are only three policies, so one stands for the variant that was last saved with it.
  const policies = { 1: "auto", 2: "wait", 3: "continue", 4: "auto" } as const;
  const variants = new Map<TimePolicy, Variant>();
  return {
    mesh,
    save(at, variant) {
      if (variant === undefined) return remove("clock", at);
      variants.set(policies[variant], variant);
      return mesh.call(setClockPolicy, { afterBoot: policies[variant] }, { at });
    },
    read: async (at) => (await recordOf("clock", at)) && variants.get(mesh.peer(at).features.clock.policy()),
    conflicts: conflictsOf("clock"),
  };
});

it("waiting for the time wins against a later choice on the other side of a split", async () => {
  const { mesh } = await start();
  mesh.partition(["b"]);
  await mesh.call(setClockPolicy, { afterBoot: "wait" }, { at: "a" });
  await mesh.clock.advance(1_000);
  await mesh.call(setClockPolicy, { afterBoot: "continue" }, { at: "b" });
  mesh.heal();
  await mesh.clock.advance(1_000);
  expect(mesh.peer("b").features.clock.policy()).toBe("wait");
});

it("the time zone's revision allows one save, and is not applied to the schedules that follow", async () => {
  const { followerCalls, mesh } = await start();
  const ifMatch: string[] = [];
  await mesh.call(getTimeZone, {}, { context: { tell: ({ revision = "" }) => ifMatch.push(revision) } });
  const save = (timeZone: string) => mesh.call(setTimeZone, { timeZone }, { context: { ifMatch } });
  await save("Asia/Tokyo");
  await expect(save("UTC")).rejects.toThrow("The time zone has changed since you read it");
  expect(followerCalls.map((call) => call.ifMatch)).toEqual([undefined]);
});
