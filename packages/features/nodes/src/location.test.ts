import { TestMesh } from "@pi-controller/feature/testing";
import { describeFormer, describeKind } from "@pi-controller/feature/testing/kind-contract";
import { manifest } from "@pi-controller/roster/manifest";
import { expect, it } from "vitest";
import { clearLocation, getLocation, meshLocation, setLocation } from "./contract/index.ts";
import { locationFeature } from "./location.ts";
import { checkLocation } from "./location-check.ts";
import { cityIn } from "./principal-city.ts";

const berlin = { latitude: 52.52, longitude: 13.41 };

async function startMesh() {
  const observed: unknown[] = [];
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context, { node }) {
      const place = locationFeature(context);
      if (node.name === "b") place.observe(() => observed.push(place.current()));
      return { place };
    },
  });
  await mesh.add("a", "b");
  const locationAt = async (at: string) => {
    await mesh.clock.advance(1_000);
    return (await mesh.call(getLocation, {}, { at })).location;
  };
  return { mesh, locationAt, observed };
}

describeKind(meshLocation, async () => ({
  mesh: (await startMesh()).mesh,
  specs: [{ location: "52.52, 13.41" }, { location: "48.14, 11.58" }, { location: "-33.87, 151.21" }],
}));

it("rounds a location", async () => {
  const { mesh, locationAt } = await startMesh();
  await mesh.call(setLocation, { location: "52.5213, 13.4094" }, { at: "a" });
  expect(await locationAt("b")).toEqual(berlin);
});

it("tells observers on other nodes when the location is set and cleared", async () => {
  const { mesh, locationAt, observed } = await startMesh();
  await mesh.call(setLocation, { location: "52.52, 13.41" }, { at: "a" });
  await locationAt("b");
  await mesh.call(clearLocation, {}, { at: "a" });
  expect(await locationAt("b")).toBeNull();
  expect(observed).toEqual([berlin, undefined]);
});

it("refuses text that is not a location", async () => {
  const { mesh } = await startMesh();
  await expect(mesh.call(setLocation, { location: "Berlin" })).rejects.toThrow("must be a latitude");
});

describeFormer(meshLocation, async () => ({
  mesh: (await startMesh()).mesh,
  record: { location: berlin },
  signed: '{"kind":"location","location":{"latitude":52.52,"longitude":13.41}}',
  forged: { location: { latitude: 1, longitude: 1 } },
  spec: { location: "52.52, 13.41" },
  backup: berlin,
}));

it("suggests the principal city of a time zone", () => {
  const table = "# Comment\nUS\t+404251-0740023\tAmerica/New_York\tEastern\n";
  expect(cityIn(table, "America/New_York")).toEqual({
    city: "New York",
    location: { latitude: 40.7, longitude: -74 },
  });
  expect(cityIn(table, "UTC")).toBeNull();
});

it.each([
  ["America/New_York", 74, true],
  ["America/New_York", -74, false],
  ["Pacific/Kiritimati", -157, false],
  ["Asia/Shanghai", 76, false],
])("in %s, warns about longitude %d: %s", (timeZone, longitude, warns) => {
  expect(checkLocation({ latitude: 40, longitude }, timeZone, Date.UTC(2026, 6, 1)).warning !== null).toBe(
    warns,
  );
});
