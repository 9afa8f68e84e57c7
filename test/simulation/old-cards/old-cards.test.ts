import { dismissOldCard, listOldCards, restoreOldCard } from "@pi-controller/backups/contract";
import {
  deleteDevice,
  getDevice,
  listDevices,
  resetDevice,
  updateDevice,
} from "@pi-controller/devices/contract";
import {
  clearStop,
  clearStopOfAll,
  listReservations,
  listStops,
  releasePin,
  stopAllPins,
  stopPins,
  writePin,
} from "@pi-controller/pins/contract";
import { contextOf } from "@pi-controller/pins/testing";
import { createRule, deleteRule, enableRule, getRule, ruleSpecSchema } from "@pi-controller/rules/contract";
import { encodePage } from "@pi-controller/runtime";
import { describe, expect, it } from "vitest";
import { deleteAtNode, disableAtNode } from "../../../packages/features/rules/src/messages.ts";
import { signText } from "../../../packages/features/rules/src/migrations/text-signatures.fixture.ts";
import { rulesOn } from "../outputs/home-features.ts";
import { House } from "./house.ts";

const [FROST, STEADY, SAW, VALVE, PUMP, SAUNA, FAN, LAMP, SIREN] = [12, 16, 17, 18, 20, 21, 22, 23, 24];
/** The outputs that are on both in the image and afterwards. */
const AGREED = [FROST, STEADY];

/** Changes rules only on their node, so that no signed change in the mesh repeats that. */
const WITHOUT_RECORDS = { leavesRecords: false };

/** Copies the card of a running home, and then switches off, releases, deletes and adds something of each kind. */
async function changedHouse({ leavesRecords } = { leavesRecords: true }) {
  const house = await House.start();
  await house.reserve(STEADY);
  const saw = await house.reserve(SAW);
  const valve = await house.reserve(VALVE, { keep: true });
  await house.addThermostat("frost", FROST);
  await house.addThermostat("sauna", SAUNA);
  await house.addSwitch("pump", PUMP, { afterRestart: "last" });
  await house.addSwitch("fan", FAN, { afterRestart: "on" });
  await house.addSwitch("siren", SIREN);
  const when = { type: "reading", device: "frost-air", below: 10 } as const;
  await house.call(createRule, {
    name: "cold",
    when,
    actions: [{ type: "set", device: "siren", value: "on" }],
  });
  await house.set("pump", "on");
  await house.run(3_000);
  const image = house.pi.image();

  await house.call(releasePin, saw);
  await house.call(writePin, { ...valve, value: { level: "low" } });
  await house.set("pump", "off");
  await house.call(updateDevice, { name: "fan", afterRestart: "off" });
  const node = house.pi.id;
  for (const name of ["sauna", "cold"])
    await (leavesRecords ? house.call(deleteRule, { name }) : house.call(deleteAtNode, { name, node }));
  await house.addSwitch("lamp", LAMP);
  const evening = ruleSpecSchema.parse({
    name: "evening",
    when: { type: "time", at: "19:00", timeZone: "UTC" },
    actions: [{ type: "set", device: "lamp", value: "on" }],
  });
  if (leavesRecords) await house.call(createRule, evening);
  else {
    const { signature, text } = await signText(evening, node, contextOf("ada"));
    const stamp = { author: "ada", revision: "first", updatedAt: new Date(0).toISOString() };
    const rules = [...rulesOn(house.pi), { ...stamp, spec: evening, signature, text, jobGrants: {} }];
    house.pi.disk.writeFile("rules.json", encodePage(JSON.stringify({ rules })));
    house.pi.disk.files.sync("rules.json");
    await house.reboot();
  }
  return { house, image };
}

async function restoredHouse(options?: typeof WITHOUT_RECORDS): Promise<House> {
  const { house, image } = await changedHouse(options);
  await house.reboot({ from: image });
  return house;
}

const everHigh = (house: House) => [...house.everHigh].sort((one, other) => one - other);
const notices = async (house: House) => (await house.call(listOldCards, {})).items.map(({ node }) => node);
const deviceNames = async (house: House) => (await house.call(listDevices, {})).items.map(({ name }) => name);
const stopReasons = async (house: House) =>
  (await house.call(listStops, {})).nodes.flatMap(({ stops }) => stops.map(({ reason }) => reason));

describe("a protected output on an old card", () => {
  async function restoredAfter(change: (house: House) => Promise<unknown>): Promise<House> {
    const house = await House.start();
    await house.addSwitch("pump", PUMP, { class: "pump", afterRestart: "on", maxOnSeconds: 5 });
    await house.addSwitch("empty", LAMP);
    const image = house.pi.image();
    await change(house);
    await house.reboot({ from: image });
    return house;
  }
  const block = (house: House) =>
    house.call(createRule, { name: "quiet", while: { device: "empty", is: "on" }, block: ["pump"] });

  it("stays off if it has tripped since the copy", async () => {
    const house = await restoredAfter((each) => each.set("pump", "on").then(() => each.run(6_000)));
    expect(everHigh(house)).toEqual([]);
  });

  it("stays off until a reset if the card lacks its block", async () => {
    const house = await restoredAfter(block);
    expect(everHigh(house)).toEqual([]);
    await house.call(resetDevice, { name: "pump" });
    await house.reboot();
    expect(everHigh(house)).toEqual([PUMP]);
  });
});

describe("a node that starts from an old copy while another node is on", () => {
  it("never drives what has changed since the copy, and shows why", async () => {
    const house = await restoredHouse();
    expect([everHigh(house), house.high]).toEqual([AGREED, AGREED]);
    expect(await house.rules()).toEqual({ evening: "active", frost: "active" });
    expect((await house.state("fan")).reason?.source).toBe("old-card");
    expect((await house.state("pump")).reason?.text).toBe("its node started from a copy of its card");
    const { items } = await house.call(listReservations, { namespace: "default" });
    expect(items.map(({ resource }) => resource).sort()).toEqual([`GPIO${STEADY}`, `GPIO${VALVE}`]);
    expect(await notices(house)).toEqual([house.pi.id]);
  });

  it("keeps it off after a dismissal and a restart on its own", async () => {
    const house = await restoredHouse();
    await house.call(dismissOldCard, { node: house.pi.id });
    await house.reboot({ alone: true });
    expect(everHigh(house)).toEqual(AGREED);
    expect(await notices(house)).toEqual([]);
    expect(await deviceNames(house)).not.toContain("lamp");
  });

  it("keeps it off if the power fails as soon as the copy is stored", async () => {
    const { house, image } = await changedHouse();
    await house.reboot({ from: image, runMs: 0 });
    const { disk } = house.pi;
    const writeFile = disk.writeFile.bind(disk);
    let crashed = image;
    // The image with nothing but the first note of the guard, as if no feature had written yet.
    disk.writeFile = (name, bytes) => {
      writeFile(name, bytes);
      if (name === "card.json" && crashed === image)
        crashed = { ...image, disk: { ...image.disk, files: new Map([...image.disk.files, [name, bytes]]) } };
    };
    await house.run(5_000);
    await house.reboot({ from: crashed, alone: true });
    expect(everHigh(house)).toEqual(AGREED);
  });

  it("keeps what users resume across a restart", async () => {
    const house = await restoredHouse(WITHOUT_RECORDS);
    expect(await house.rules()).toEqual({ cold: "suspended", frost: "active", sauna: "suspended" });
    await house.call(enableRule, { name: "sauna" });
    for (const name of ["pump", "fan"]) await house.set(name, "on");
    await house.reserve(SAW);
    await house.reboot();
    expect(house.high).toEqual([...AGREED, SAW, PUMP, SAUNA, FAN]);
  });

  it("does not let a rule release a held output", async () => {
    const house = await restoredHouse();
    const when = { type: "reading", device: "frost-air", below: 10 } as const;
    await house.call(createRule, {
      name: "air",
      when,
      actions: [{ type: "set", device: "fan", value: "on" }],
    });
    await house.run(5_000);
    expect(everHigh(house)).toEqual(AGREED);
    expect(await house.rules()).toMatchObject({ air: "failing" });
  });

  it("lists a newer device without running it, until it is restored", async () => {
    const house = await restoredHouse(WITHOUT_RECORDS);
    const node = house.pi.id;
    await house.reboot();
    expect(await house.state("lamp")).toMatchObject({
      status: "unknown",
      problem: expect.stringContaining("old copy"),
    });
    await expect(house.set("lamp", "on")).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    expect(await house.call(getDevice, { name: "lamp" })).toMatchObject({ missing: true });
    const restore = async (dryRun: boolean) =>
      (await house.call(restoreOldCard, { node, dryRun })).changes.map(
        ({ name, state }) => `${name} ${state}`,
      );
    expect(await restore(true)).toEqual(["fan planned", "lamp planned", "evening planned"]);
    expect(await restore(false)).toEqual(["fan done", "lamp done", "evening done"]);
    expect(await restore(true)).toEqual([]);
    expect((await house.state("fan")).reason?.source).not.toBe("old-card");
    await house.set("lamp", "on");
    expect(house.high).toEqual([...AGREED, LAMP]);
    expect(await house.rules()).toMatchObject({ evening: "active" });
  });

  it("restores nothing for an unknown name or part, or without permission", async () => {
    const house = await restoredHouse();
    const node = house.pi.id;
    const refusals = [
      [{ node, names: ["lamp", "nothing"] }, "ada", "INVALID_ARGUMENT"],
      [{ node, part: "users" }, "ada", "INVALID_ARGUMENT"],
      [{ node: house.other.id }, "ada", "NOT_FOUND"],
      [{ node }, "mona", "PERMISSION_DENIED"],
    ] as const;
    for (const [input, user, code] of refusals)
      await expect(house.call(restoreOldCard, structuredClone(input) as never, user)).rejects.toMatchObject({
        code,
      });
    expect((await house.state("lamp")).status).toBe("unknown");
    await house.call(deleteDevice, { name: "lamp" });
    expect(await deviceNames(house)).not.toContain("lamp");
  });

  it("adopts an emergency stop that only the newer copy has", async () => {
    const house = await House.start();
    await house.reserve(STEADY);
    const image = house.pi.image();
    await house.call(stopPins, { id: house.pi.id, reason: "smoke" });
    await house.reboot({ from: image });
    expect([everHigh(house), await stopReasons(house)]).toEqual([[], ["smoke"]]);
    await house.call(clearStop, { id: house.pi.id });
    await house.reboot();
    expect(await stopReasons(house)).toEqual([]);
  });

  it("does not resume a deleted thermostat when it learns that a stop on the card was cleared", async () => {
    const house = await House.start();
    await house.addThermostat("sauna", SAUNA);
    await house.call(stopAllPins, { reason: "copying the card" });
    await house.run(1_000);
    const image = house.pi.image();
    await house.call(clearStopOfAll, {});
    await house.call(deleteRule, { name: "sauna" });
    await house.reboot({ from: image });
    expect(everHigh(house)).toEqual([]);
  });
});

describe("a node that starts from an old copy while the other node is off", () => {
  it("switches the changed outputs off as soon as the other node is back", async () => {
    const { house, image } = await changedHouse();
    await house.reboot({ from: image, alone: true });
    expect(house.high).toEqual([...AGREED, SAW, VALVE, PUMP, SAUNA, FAN, SIREN]);
    await house.startOther();
    expect(house.high).toEqual(AGREED);
    expect(await house.rules()).toEqual({ evening: "active", frost: "active" });
    expect(await deviceNames(house)).toContain("lamp");
  });

  it("leaves alone what users have changed in the meantime", async () => {
    const { house, image } = await changedHouse(WITHOUT_RECORDS);
    await house.reboot({ from: image, alone: true });
    await house.call(enableRule, { name: "sauna" });
    for (const name of ["pump", "fan"]) await house.set(name, "on");
    await house.reserve(27);
    await house.startOther();
    expect(house.high).toEqual([...AGREED, PUMP, SAUNA, FAN, 27]);
  });

  it("stops a deleted thermostat that a user has enabled without knowing of the deletion", async () => {
    const { house, image } = await changedHouse();
    await house.reboot({ from: image, alone: true });
    await house.call(enableRule, { name: "sauna" });
    await house.startOther();
    expect(house.high).toEqual(AGREED);
  });
});

describe("a rule that was saved after the copy", () => {
  async function savedSince() {
    const house = await House.start();
    await house.addThermostat("sauna", SAUNA);
    const { thermostat } = await house.call(getRule, { name: "sauna" });
    await house.call(deleteRule, { name: "sauna" });
    await house.run(3_000);
    const image = house.pi.image();
    await house.call(createRule, { name: "sauna", thermostat });
    return { house, image };
  }

  it.each([
    ["deleted", false],
    ["disabled", false],
    ["deleted", true],
  ])("stays off if it was then %s without a record (starting alone: %s)", async (how, alone) => {
    const { house, image } = await savedSince();
    const target = { name: "sauna", node: house.pi.id };
    await (how === "deleted" ? house.call(deleteAtNode, target) : house.call(disableAtNode, target));
    await house.reboot({ from: image, alone });
    if (alone) await house.startOther();
    await house.reboot();
    expect([house.high, await house.rules()]).toEqual([[], { sauna: "suspended" }]);
  });

  it("never drives its output if it was then deleted without a record", async () => {
    const { house, image } = await savedSince();
    await house.call(deleteAtNode, { name: "sauna", node: house.pi.id });
    await house.reboot({ from: image });
    expect(everHigh(house)).toEqual([]);
  });

  it("runs if nothing has stopped it", async () => {
    const { house, image } = await savedSince();
    await house.reboot({ from: image });
    expect(await house.rules()).toEqual({ sauna: "active" });
  });
});

describe("a changed card", () => {
  async function houseWithPump(members: number): Promise<House> {
    const house = await House.start(members);
    await house.reserve(STEADY);
    await house.addSwitch("pump", PUMP, { afterRestart: "last" });
    await house.set("pump", "on");
    return house;
  }

  it("discards only the last values if another node responds", async () => {
    const house = await houseWithPump(2);
    house.pi.cardSerial = "second card";
    await house.reboot();
    expect([everHigh(house), await stopReasons(house), await notices(house)]).toEqual([[STEADY], [], []]);
    await house.set("pump", "on");
    await house.reboot();
    expect(house.high).toEqual([STEADY, PUMP]);
  });

  it.each([1, 2])(
    "triggers one emergency stop if no other node responds in a mesh of %i",
    async (members) => {
      const house = await houseWithPump(members);
      house.pi.cardSerial = "second card";
      await house.reboot({ alone: true });
      expect([everHigh(house), await stopReasons(house)]).toEqual([[], ["This card is a copy"]]);
      await house.call(clearStop, { id: house.pi.id, stops: "changed-card" });
      await house.reboot();
      expect([everHigh(house), await stopReasons(house)]).toEqual([[], []]);
    },
  );

  it("is not assumed if the disk has no serial number, or none was recorded", async () => {
    const house = await houseWithPump(1);
    house.pi.cardSerial = null;
    await house.reboot();
    expect(house.high).toEqual([STEADY, PUMP]);
    const image = house.pi.image();
    const files = new Map([...image.disk.files].filter(([name]) => name !== "card.json"));
    house.pi.cardSerial = "second card";
    await house.reboot({ from: { ...image, disk: { ...image.disk, files } } });
    expect(house.high).toEqual([STEADY, PUMP]);
  });
});

it("treats an ordinary restart as usual, and does not rewrite card.json", async () => {
  const { house } = await changedHouse();
  const note = house.pi.disk.files.read("card.json");
  await house.set("pump", "on");
  await house.reboot();
  expect([house.high, await notices(house)]).toEqual([[...AGREED, PUMP], []]);
  expect(house.pi.disk.files.read("card.json")).toEqual(note);
});
