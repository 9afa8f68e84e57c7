import { TestMesh } from "@pi-controller/feature/testing";
import { describeFormer, describeKind } from "@pi-controller/feature/testing/kind-contract";
import type { CallContext } from "@pi-controller/procedures";
import { manifest } from "@pi-controller/roster/manifest";
import { describe, expect, it } from "vitest";
import { getTimeZone, meshTimeZone, setTimeZone, type ZonedItem } from "./contract/index.ts";
import { timeZoneFeature } from "./time-zone.ts";

const items: readonly ZonedItem[] = [
  { kind: "job", name: "report", timeZone: "UTC" },
  { kind: "rule", name: "porch", timeZone: "Europe/Berlin" },
];

async function startMesh() {
  const changes: string[] = [];
  const followerCalls: CallContext[] = [];
  const follower = {
    async followTimeZone(change: string, call: CallContext) {
      changes.push(change);
      followerCalls.push(call);
    },
  };
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({
      zone: timeZoneFeature(context, { features: () => [follower], zonedItems: async () => items }),
    }),
  });
  await mesh.add("a", "b");
  const zoneAt = async (at: string) => {
    await mesh.clock.advance(1_000);
    return (await mesh.call(getTimeZone, {}, { at })).timeZone;
  };
  return { changes, followerCalls, mesh, zoneAt };
}

describeKind(meshTimeZone, async () => ({
  mesh: (await startMesh()).mesh,
  specs: [{ timeZone: "Asia/Tokyo" }, { timeZone: "Europe/Berlin" }, { timeZone: "America/Chicago" }],
}));

describeFormer(meshTimeZone, async () => ({
  mesh: (await startMesh()).mesh,
  record: { timeZone: "Asia/Tokyo" },
  signed: '{"kind":"time zone","timeZone":"Asia/Tokyo"}',
  forged: { timeZone: "UTC" },
  spec: { timeZone: "Asia/Tokyo" },
  backup: "Asia/Tokyo",
}));

describe("the mesh's time zone", () => {
  it("is stored in its standard spelling", async () => {
    const { mesh, zoneAt } = await startMesh();
    expect(await zoneAt("b")).toBeNull();
    await mesh.call(setTimeZone, { timeZone: "europe/berlin" }, { at: "a" });
    expect(await zoneAt("b")).toBe("Europe/Berlin");
  });

  it("lists the items in other zones when it is set", async () => {
    const { mesh } = await startMesh();
    expect((await mesh.call(setTimeZone, { timeZone: "Europe/Berlin" })).inOtherZones).toEqual([items[0]]);
  });

  it("tells the features of the zone even if it is unchanged, so that schedules can catch up", async () => {
    const { changes, mesh } = await startMesh();
    for (const timeZone of ["Asia/Tokyo", "Asia/Tokyo", "Europe/Berlin"])
      await mesh.call(setTimeZone, { timeZone });
    expect(changes).toEqual(["Asia/Tokyo", "Asia/Tokyo", "Europe/Berlin"]);
  });

  it("causes an event only when it changes", async () => {
    const { mesh } = await startMesh();
    for (const timeZone of ["Asia/Tokyo", "Asia/Tokyo"]) await mesh.call(setTimeZone, { timeZone });
    expect(mesh.events.filter(({ type }) => type === "mesh.time-zone.changed")).toHaveLength(1);
  });

  it("is asked for in the list of problems until it is set", async () => {
    const { mesh } = await startMesh();
    const { problems } = mesh.peer("a").features.zone;
    expect(problems?.current?.()).toMatchObject([{ key: "time zone", severity: "info" }]);
    await mesh.call(setTimeZone, { timeZone: "UTC" }, { at: "a" });
    expect(problems?.current?.()).toEqual([]);
  });

  it("refuses an unknown zone", async () => {
    const { mesh } = await startMesh();
    await expect(mesh.call(setTimeZone, { timeZone: "Berlin" })).rejects.toThrow("must be an IANA time zone");
  });

  it("moves the schedules back when it is undone", async () => {
    const { changes, mesh } = await startMesh();
    for (const timeZone of ["Asia/Tokyo", "Europe/Berlin"]) await mesh.call(setTimeZone, { timeZone });
    await mesh.call(meshTimeZone.procedures.undo, {});
    expect(changes.at(-1)).toBe("Asia/Tokyo");
  });

  it("does not apply its revision to the schedules that follow it", async () => {
    const { followerCalls, mesh } = await startMesh();
    await mesh.call(setTimeZone, { timeZone: "Asia/Tokyo" }, { context: { ifMatch: ["none"] } });
    expect(followerCalls.map((call) => call.ifMatch)).toEqual([undefined]);
  });
});
