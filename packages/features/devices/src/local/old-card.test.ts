import type { NewerCopy } from "@pi-controller/feature/old-card";
import { isProblem } from "@pi-controller/feature/problems";
import { refusal } from "@pi-controller/feature/testing";
import { describe, expect, it } from "vitest";
import { type DeviceSettings, deleteDevice, getDevice } from "../contract/index.ts";
import { devicesCollection, valuesCollection } from "../records.ts";
import { DeviceMesh } from "../testing/device-mesh.ts";
import { heating, virtualSwitch } from "../testing/samples.ts";

const rule = { type: "rule", name: "evening" } as const;

/** Copies the card, makes a change, and starts from the copy. */
async function onOldCard(
  devices: Record<string, DeviceSettings>,
  change: (home: DeviceMesh) => Promise<unknown>,
): Promise<DeviceMesh> {
  const home = await DeviceMesh.start({ lamp: virtualSwitch, ...devices });
  await home.set("lamp", "on");
  const { definitionsFile, statesFile } = home.machine();
  const card = [definitionsFile.text, statesFile.text];
  await change(home);
  await home.run();
  const { own } = home.mesh.node("a").documents;
  const [records, values] = [own.collection(devicesCollection).all(), own.collection(valuesCollection).all()];
  const copy = { all: ({ name }: { name: string }) => (name === devicesCollection.name ? records : values) };
  [definitionsFile.text, statesFile.text] = card;
  await home.crash();
  await home.feature().oldCardPart?.applyNewerCopy?.(copy as unknown as NewerCopy);
  await home.run();
  return home;
}

function problemTitles(home: DeviceMesh): string[] {
  const findings = home.feature().problems?.current?.() ?? [];
  return findings.filter(isProblem).map(({ title }) => title);
}

it("switches off an output that only the card had on, but lets rules use it", async () => {
  const home = await onOldCard({}, (newer) => newer.update("lamp", { room: "Hall" }));
  expect(home.state("lamp")).toMatchObject({
    values: { on: 0 },
    reason: { source: "restart", text: "its node started from a copy of its card" },
  });
  await home.crash();
  expect(home.state("lamp").values).toEqual({ on: 0 });
  expect((await home.directory().operate("lamp", { value: "on" }, rule)).values).toEqual({ on: 1 });
});

it.each([true, false])(
  "keeps an output on after a change of card only if a person has operated it since: %s",
  async (isOperated) => {
    const home = await DeviceMesh.start({ lamp: virtualSwitch });
    await home.set("lamp", "on");
    if (!isOperated) await home.crash();
    await home.feature().oldCardPart?.applyChangedCard?.();
    await home.run();
    expect(home.state("lamp").values).toEqual({ on: Number(isOperated) });
  },
);

describe("an output whose settings are outdated", () => {
  const start = () => onOldCard({}, (newer) => newer.update("lamp", { maxOnSeconds: 60 }));

  it("is a problem until it is operated", async () => {
    const home = await start();
    expect(problemTitles(home)).toEqual(["lamp on a is waiting for someone to operate it"]);
    await home.set("lamp", "off");
    expect(problemTitles(home)).toEqual([]);
  });

  it("stays off for rules, also after a restart", async () => {
    const home = await start();
    await home.crash();
    await home.demand("lamp", "dusk", { type: "standing", value: "on" });
    await expect(home.directory().operate("lamp", { value: "on" }, rule)).rejects.toThrow(
      refusal("FAILED_PRECONDITION", "lamp stays off: its node started"),
    );
    expect((await home.directory().operate("lamp", { value: "off" }, rule)).reason).toEqual({
      source: "old-card",
      text: expect.any(String),
    });
  });

  it.each(["operated", "edited"])("follows rules again once it is %s", async (how) => {
    const home = await start();
    await (how === "operated" ? home.set("lamp", "off") : home.update("lamp", { maxOnSeconds: 60 }));
    await home.crash();
    expect((await home.directory().operate("lamp", { value: "on" }, rule)).values).toEqual({ on: 1 });
  });
});

it("withholds an outdated number from rules until a person sets it", async () => {
  const home = await onOldCard({ limit: { kind: "number" } }, (newer) => newer.set("limit", 5));
  expect(home.state("limit")).toMatchObject({
    status: "unknown",
    problem: expect.stringContaining("old copy"),
  });
  await expect(home.directory().operate("limit", { value: 1 }, rule)).rejects.toThrow(
    refusal("FAILED_PRECONDITION", "limit cannot be set"),
  );
  expect((await home.set("limit", 6)).values).toEqual({ value: 6 });
});

it("goes on using numbers and thermostats that have not changed", async () => {
  const home = await onOldCard(
    { ...heating, low: { kind: "number", min: 3 }, high: { kind: "number", initial: 7 } },
    (newer) => newer.set("climate", 25, 60),
  );
  expect(["climate", "low", "high"].map((name) => home.state(name).status)).toEqual(["ok", "ok", "ok"]);
});

it.each([
  ["clear", "lost-rule"],
  ["holds", "block"],
] as const)("trips an output whose newer block (%s) the card lacks", async (state, cause) => {
  const home = await onOldCard({}, async (newer) =>
    newer
      .directory()
      .blocks.set("dry", { targets: [{ device: "lamp" }], state, text: "rule dry", latches: true }),
  );
  expect(home.state("lamp").protection?.trip).toMatchObject({
    cause,
    text: expect.stringContaining("rule dry"),
  });
});

describe("a device that the card lacks", () => {
  const start = () =>
    onOldCard({}, async (newer) => [
      await newer.add("fan", virtualSwitch),
      await newer.add("pump", virtualSwitch),
    ]);

  it("is listed but does not run, also after a restart", async () => {
    const home = await start();
    await home.crash();
    expect(await home.mesh.call(getDevice, { name: "fan" })).toMatchObject({
      missing: true,
      state: { problem: expect.stringContaining("lacks this device") },
    });
    await expect(home.set("fan", "on")).rejects.toThrow(
      refusal("FAILED_PRECONDITION", "Restore or delete it"),
    );
    await expect(home.update("fan", { room: "Hall" })).rejects.toThrow("Restore or delete it");
  });

  it("is a problem until it is created again or deleted", async () => {
    const home = await start();
    expect(problemTitles(home).sort()).toEqual(["fan on a is missing", "pump on a is missing"]);
    await home.add("fan", virtualSwitch);
    await home.mesh.call(deleteDevice, { name: "pump" });
    expect(problemTitles(home)).toEqual([]);
  });

  it("can be created again", async () => {
    const home = await start();
    await home.add("fan", virtualSwitch);
    expect(await home.mesh.call(getDevice, { name: "fan" })).not.toHaveProperty("duplicates");
    expect((await home.set("fan", "on")).values).toEqual({ on: 1 });
  });

  it("can be deleted", async () => {
    const home = await start();
    await home.mesh.call(deleteDevice, { name: "pump" });
    expect(await home.names()).toEqual(["fan", "lamp"]);
    expect(home.eventsOf("deleted")).toEqual([{ name: "pump", by: "ada" }]);
  });

  it("is forgotten when the warning is dismissed", async () => {
    const home = await start();
    await home.feature().oldCardPart?.dismiss?.();
    expect(home.mesh.node("a").documents.own.collection(devicesCollection).all()).toMatchObject([
      { name: "lamp" },
    ]);
  });
});
