import { TestMesh } from "@pi-controller/feature/testing";
import { manifest } from "@pi-controller/roster/manifest";
import { describe, expect, it } from "vitest";
import { getTimeZone, setTimeZone, type ZonedItem } from "./contract/index.ts";
import { timeZoneCollection, timeZoneFeature } from "./time-zone.ts";

const items: readonly ZonedItem[] = [
  { kind: "job", name: "report", timeZone: "UTC" },
  { kind: "rule", name: "porch", timeZone: "Europe/Berlin" },
];

async function startMesh() {
  const changes: string[] = [];
  const follower = { followTimeZone: async (change: string) => void changes.push(change) };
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
  return { changes, mesh, zoneAt };
}

describe("the mesh's time zone", () => {
  it("reaches the other nodes, and survives their restart", async () => {
    const { mesh, zoneAt } = await startMesh();
    expect(await zoneAt("b")).toBeNull();
    await mesh.call(setTimeZone, { timeZone: "europe/berlin" }, { at: "a" });
    expect(await zoneAt("b")).toBe("Europe/Berlin");
    await mesh.restart("b");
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

  it("ignores a record that no admin has signed", async () => {
    const { mesh, zoneAt } = await startMesh();
    const records = mesh.node("b").documents.mesh.collection(timeZoneCollection);
    await mesh.run(records.put("mesh", { timeZone: "Asia/Tokyo", signature: "none" }));
    expect(await zoneAt("a")).toBeNull();
  });
});
