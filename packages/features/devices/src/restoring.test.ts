import type { BackupPart, PartComparison } from "@pi-controller/feature/backup";
import type { NewerCopy } from "@pi-controller/feature/old-card";
import { expect, it } from "vitest";
import { getDevice, operating, resetDevice } from "./contract/index.ts";
import type { BlockingRule } from "./ports.ts";
import { devicesCollection } from "./records.ts";
import type { SavedDevice } from "./saved-device.ts";
import { DeviceMesh } from "./testing/device-mesh.ts";
import { heating, recordOf, thermostat, virtualSwitch } from "./testing/samples.ts";

type Part = Required<BackupPart<SavedDevice[]>>;
type Request = Parameters<Part["compare"]>[1];

const lamp: SavedDevice = { name: "lamp", node: "node-id-a", nodeName: "a", settings: virtualSwitch };
const partOf = (home: DeviceMesh) => home.feature().backupParts?.[0] as unknown as Part;

async function restore(
  home: DeviceMesh,
  saved: SavedDevice[],
  request: Partial<Request> = {},
): Promise<PartComparison["differences"]> {
  const { differences } = await partOf(home).compare(saved, {
    calls: home.mesh.peer("a").dispatcher,
    context: home.mesh.caller(),
    origin: { meshId: "mesh", node: home.id() },
    successorOf: (node) => node,
    ...request,
  });
  for (const difference of differences) if ("apply" in difference) await home.mesh.run(difference.apply());
  return differences;
}

it("restores a thermostat after its sensor and output, with a person's target", async () => {
  const [old, home] = [await DeviceMesh.start(heating), await DeviceMesh.start()];
  await old.set("climate", 22);
  const saved = (await partOf(old).save()) ?? [];
  expect((await restore(home, saved)).at(-1)).toEqual({
    name: "climate",
    change: "Create the device on a",
    apply: expect.any(Function),
  });
  await home.crash();
  expect(home.state("climate").values["target"]).toBe(22);
  expect(await restore(home, saved)).toEqual([]);
});

it.each([
  [{ value: 1 }, "other", 1],
  [{ value: 1 }, "lamp", 0],
  [{ value: 0 }, "other", 0],
  [{ value: 1, until: new Date(0).toISOString() }, "other", 0],
])("restores a switch with %j, for a user who may not operate %s, as %i", async (values, forbidden, on) => {
  const home = await DeviceMesh.start();
  await restore(home, [{ ...lamp, values }], {
    context: home.mesh.caller({ user: home.userWithout(operating(forbidden)) }),
  });
  expect(home.state("lamp").values).toEqual({ on });
});

it("restores a protected switch off and waiting for its rule, and says so", async () => {
  const home = await DeviceMesh.start();
  expect(
    await restore(home, [{ ...lamp, values: { value: 1 }, protection: { rules: ["dry"] } }]),
  ).toMatchObject([{ change: expect.stringContaining("stays off") }]);
  expect(home.state("lamp")).toMatchObject({
    values: { on: 0 },
    protection: { trip: { cause: "lost-rule", awaits: ["dry"] } },
  });
});

it("keeps a replaced node's switch waiting for a block that the node never applied", async () => {
  const blocks: BlockingRule[] = [];
  const rules = {
    blocks: () => blocks,
    references: () => [],
    follow: async () => [],
    catchUp: async () => {},
  };
  const [old, home] = [await DeviceMesh.start({}, { nodes: 2, rules }), await DeviceMesh.start()];
  await old.add("pump", virtualSwitch, "b");
  await old.add("lamp", virtualSwitch, "b");
  await old.run(1_000);
  old.mesh.crash("b");
  blocks.push({ name: "dry", targets: ["pump"], needs: [] });
  const saved = await partOf(old).ofNode({ id: old.id("b"), name: "b" });
  await restore(home, saved, { occasion: "replacement", successorOf: () => home.id() });
  expect(home.state("pump").protection?.trip?.awaits).toEqual(["dry"]);
  expect(home.state("lamp").protection).toBeUndefined();
});

it("warns whoever resets a switch that is waiting for its rule", async () => {
  const home = await DeviceMesh.start();
  await restore(home, [{ ...lamp, protection: { rules: ["dry"] } }]);
  const { warning } = await home.mesh.call(resetDevice, { name: "lamp" });
  expect(warning).toBe("It can now run unprotected. Enable these rules, or add them again: dry");
});

it("keeps a switch waiting for its rule after the reset of an earlier trip", async () => {
  const home = await DeviceMesh.start();
  const trip = { cause: "time-limit", text: "tripped", since: new Date(0).toISOString() } as const;
  await restore(home, [{ ...lamp, protection: { rules: ["dry"], trip } }]);
  const { protection, warning } = await home.mesh.call(resetDevice, { name: "lamp" });
  expect([protection?.trip?.awaits, warning]).toEqual([["dry"], undefined]);
});

/** Shows the node a newer copy of its card, in which the lamp has these blocks and waits for `hot`. That rule then arrives. */
async function applyWaitingCopy(home: DeviceMesh, rules: readonly string[]): Promise<void> {
  const trip = { cause: "lost-rule", text: "tripped", since: new Date(0).toISOString(), awaits: ["hot"] };
  const [record] = home.mesh.node("a").documents.own.collection(devicesCollection).all();
  const newer = [{ ...record, protection: { rules, trip } }];
  const copy = { all: ({ name }: { name: string }) => (name === devicesCollection.name ? newer : []) };
  await home.feature().oldCardPart?.applyNewerCopy?.(copy as unknown as NewerCopy);
  const block = { targets: [{ device: "lamp" }], state: "clear", text: "rule hot", latches: false } as const;
  home.directory().blocks.set("hot", block);
  await home.run();
}

it("keeps a switch waiting for its rule when a newer copy of its card waits for another", async () => {
  const home = await DeviceMesh.start();
  await restore(home, [{ ...lamp, protection: { rules: ["dry"] } }]);
  await applyWaitingCopy(home, []);
  expect(home.state("lamp").protection?.trip?.awaits).toEqual(["dry", "hot"]);
});

it("keeps a switch tripped for a block that its old card lacks after the newer copy's wait has ended", async () => {
  const home = await DeviceMesh.start();
  await restore(home, [lamp]);
  await applyWaitingCopy(home, ["dry"]);
  expect(home.state("lamp").protection?.trip?.text).toBe(
    "tripped because its node started from an old card, on which the rule dry does not protect it",
  );
});

it("frees a switch once the blocking rule that its node's old card lacked has arrived", async () => {
  const home = await DeviceMesh.start();
  await restore(home, [lamp]);
  await applyWaitingCopy(home, ["hot"]);
  expect(home.state("lamp").protection?.trip).toBeUndefined();
});

it.each([true, undefined] as const)(
  "keeps whether an output trips by default: %s",
  async (tripsByDefault) => {
    const home = await DeviceMesh.start();
    await restore(home, [{ ...lamp, tripsByDefault }]);
    expect((await home.mesh.call(getDevice, { name: "lamp" })).tripsByDefault).toBe(tripsByDefault);
  },
);

it("removes settings that were added since the backup", async () => {
  const home = await DeviceMesh.start({ lamp: { ...virtualSwitch, room: "Hall" } });
  expect(await restore(home, [lamp])).toMatchObject([{ change: expect.stringContaining("Hall") }]);
  expect(home.directory().get("lamp")?.room).toBeUndefined();
});

it("does not move a device that has a command", async () => {
  const home = await DeviceMesh.start({}, { nodes: 2 });
  const sensor = { ...lamp, settings: { kind: "sensor", source: "command", command: "date" } } as const;
  await restore(home, [sensor]);
  expect(await restore(home, [{ ...sensor, node: home.id("b") }])).toMatchObject([
    { change: expect.stringContaining("node"), problem: expect.stringContaining("move it to b yourself") },
  ]);
});

/** Plans to restore switches by name and pin on a node that has the device `fan` on GPIO17. This mesh has no pins to apply that. */
async function planBesideFan(gpios: Record<string, number>, isTrial = false) {
  const home = await DeviceMesh.start({}, { nodes: 2 });
  const fan = recordOf({ kind: "switch", gpio: 17 }, { name: "fan", resource: "GPIO17" });
  await home.mesh.run(home.mesh.node("b").documents.own.collection(devicesCollection).put("fan", fan));
  await home.run(1_000);
  const saved = Object.entries(gpios).map(
    ([name, gpio]): SavedDevice => ({ ...lamp, name, settings: { kind: "switch", gpio } }),
  );
  const { differences } = await partOf(home).compare(saved, {
    successorOf: () => home.id("b"),
    isTrial,
  } as unknown as Request);
  return differences.map((each) => ("problem" in each ? each.problem : "possible"));
}

it("says in the plan which pins the new node uses, now or after earlier steps", async () => {
  expect(await planBesideFan({ heater: 17, lamp: 18, pump: 18 })).toEqual([
    "On b, GPIO17 is used by the device fan. Move or delete that device first",
    "possible",
    "On b, GPIO18 is used by the device lamp. Move or delete that device first",
  ]);
});

it("sees no clash in a trial restore, which puts all nodes' devices on one peer", async () => {
  expect(await planBesideFan({ lamp: 18, pump: 18 }, true)).toEqual(["possible", "possible"]);
});

it("sees no clash with a pin that the restore frees", async () => {
  expect(await planBesideFan({ fan: 18, lamp: 17 })).toEqual(["possible", "possible"]);
});

it("summarizes a saved device", async () => {
  const part = partOf(await DeviceMesh.start());
  expect([part.summarize([lamp], "lamp"), part.summarize([lamp], "pump")]).toEqual([
    "switch on a",
    undefined,
  ]);
});

it("reads a newer copy of a node's document like a backup", async () => {
  const home = await DeviceMesh.start({ ...heating, limit: { kind: "number", initial: 4 } });
  const { own } = home.mesh.node("a").documents;
  const copied = partOf(home).fromNewerCopy({ all: (collection) => own.collection(collection).all() });
  expect(new Set(copied)).toEqual(new Set(await partOf(home).save()));
});

it("leaves a rule's thermostat in a newer copy to that rule", async () => {
  const records = [
    recordOf(thermostat, { definedByRule: "heat" }),
    recordOf(virtualSwitch, { name: "lamp" }),
  ];
  const copied = partOf(await DeviceMesh.start()).fromNewerCopy({
    all: ({ name }) => (name === devicesCollection.name ? records : []) as never[],
  });
  expect(copied).toMatchObject([{ name: "lamp" }]);
});

it("saves a node's devices with its earlier ones, unless those are on another node now", async () => {
  const home = await DeviceMesh.start({ fan: virtualSwitch }, { nodes: 2 });
  await home.add("moved", virtualSwitch, "b");
  await home.run(1_000);
  const node = { id: home.id(), name: "a" } as Parameters<Part["ofNode"]>[0];
  expect(await partOf(home).ofNode(node, [lamp, { ...lamp, name: "moved" }])).toMatchObject([
    { name: "fan" },
    lamp,
  ]);
});

it("restores a device under its id, and with its name in Home Assistant", async () => {
  const [old, home] = [
    await DeviceMesh.start({ fan: virtualSwitch }),
    await DeviceMesh.start({ other: virtualSwitch }),
  ];
  const saved = (await partOf(old).save()) ?? [];
  await restore(
    home,
    saved.map((device) => ({ ...device, id: "1".repeat(26), name: "vent", topicName: "fan" })),
  );
  expect(await partOf(home).save()).toContainEqual(
    expect.objectContaining({ id: "1".repeat(26), name: "vent", topicName: "fan" }),
  );
});

it("gives a restored device a new id if one of another name has the saved id", async () => {
  const home = await DeviceMesh.start({ fan: virtualSwitch });
  const saved = (await partOf(home).save()) ?? [];
  await restore(
    home,
    saved.map((device) => ({ ...device, name: "vent" })),
  );
  expect(new Set((await partOf(home).save())?.map(({ id }) => id)).size).toBe(2);
});

it("fetches a device's history from the node that is replaced", async () => {
  const home = await DeviceMesh.start();
  const saved = [{ ...lamp, node: "node-id-dead" }];
  await restore(home, saved, { occasion: "replacement", successorOf: () => home.id() });
  expect(home.feature().formerPlaces.list()).toMatchObject([
    { device: "lamp", place: { node: "node-id-dead", name: "lamp" } },
  ]);
});
