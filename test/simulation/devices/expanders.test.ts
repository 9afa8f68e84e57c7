import { type DeviceSettings, deleteDevice, getDevice, updateDevice } from "@pi-controller/devices/contract";
import type { BackupPart } from "@pi-controller/feature/backup";
import { expanderLine } from "@pi-controller/hardware/schemas";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

const BOARD = { chip: "mcp23017", bus: 1, address: 0x20 } as const;
const relay: DeviceSettings = { kind: "switch", expander: "mcp23017", gpio: 3, activeLow: true };

async function start() {
  const home = await Home.start();
  const { hardware, simulation } = home.mesh.peer(0);
  // Loads the expanders' code, which takes real time.
  await hardware.gpio.release(expanderLine({ ...BOARD, pin: 0 }), "as-is");
  return { home, board: simulation.expander(BOARD) };
}

describe("devices on an I/O expander", () => {
  it("do not collide with the header's pin of the same number", async () => {
    const { home, board } = await start();
    await home.add("valve", { ...relay, gpio: 5 });
    await home.add("lamp", { kind: "switch", gpio: 5 });
    await home.set("valve", "on");
    expect([board.level(5), home.pins().level(5)]).toEqual(["low", "low"]);
  });

  it("are driven off after a crash", async () => {
    const { home } = await start();
    await home.add("valve", relay);
    await home.set("valve", "on");
    await home.crash();
    await home.run(1_000);
    // A restarted peer has new simulated hardware.
    const board = home.mesh.peer(0).simulation.expander(BOARD);
    expect([board.takeDriven("high"), board.takeDriven("low")]).toEqual([[3], []]);
  });

  it("keep an interlocked header pin off while their unplugged relay may be on", async () => {
    const { home, board } = await start();
    await home.add("up", { ...relay, interlock: "shutter" });
    await home.add("down", { kind: "switch", gpio: 17, interlock: "shutter" });
    await home.run(500);
    await home.set("up", "on");
    board.plug(false);
    await home.run(2_000);
    expect(await home.state("up")).toMatchObject({ status: "failed" });
    await expect(home.set("down", "on")).rejects.toThrow("up");
    expect(home.pins().level(17)).toBe("low");
    board.plug(true);
    await home.run(60_000);
    await home.set("down", "on");
    expect([board.level(3), home.pins().level(17)]).toEqual(["high", "high"]);
  });

  it("show a contact as failed until its board is back", async () => {
    const { home, board } = await start();
    await home.add("door", { kind: "contact", expander: "mcp23017", gpio: 8 });
    board.plug(false);
    await home.run(100);
    expect(await home.state("door")).toMatchObject({ status: "failed" });
    board.drive(8, "low");
    const seen: unknown[] = [];
    home.directory().watch(["door"], (_, { values }) => seen.push(values["closed"]));
    board.plug(true);
    await home.run(2_000);
    expect(await home.state("door")).toMatchObject({ status: "ok", values: { closed: 1 } });
    expect(seen).not.toContain(0);
  });

  it("keep their pin when they are moved through another node", async () => {
    const home = await Home.start(2);
    for (const index of [0, 1])
      await home.mesh.peer(index).hardware.gpio.release(expanderLine({ ...BOARD, pin: 0 }), "as-is");
    await home.add("valve", relay);
    await home.run(1_000);
    const moved = await home.call(updateDevice, { name: "valve", node: nodeIdOf(1) }, { at: 1 });
    expect(moved.settings).toEqual(relay);
  });

  it("keep their pin when they are restored from a backup", async () => {
    const { home } = await start();
    await home.add("valve", relay);
    const part = home.feature().backupParts?.[0] as Required<BackupPart>;
    const saved = part.schema.parse(await part.save());
    await home.call(deleteDevice, { name: "valve" });
    for (const task of await part.takeOver(saved)) await home.finish(task.run());
    expect((await home.call(getDevice, { name: "valve" })).settings).toEqual(relay);
  });

  it.each([{ unset: ["expander" as const] }, { kind: "dimmer" as const }])(
    "do not move to the header after the update %j",
    async (update) => {
      const { home } = await start();
      await home.add("valve", { ...relay, gpio: 5 });
      await expect(home.call(updateDevice, { name: "valve", ...update })).rejects.toThrow("is required");
    },
  );

  it.each<[DeviceSettings, string]>([
    [{ ...relay, gpio: 16 }, "must be from 0 to 15"],
    [{ ...relay, address: 0x48 }, "must be from 0x20 to 0x27"],
    [{ ...relay, expander: "pcf8574", address: 0x21, activeLow: false }, "only sinks current"],
    [{ ...relay, expander: "mcp23008", gpio: 4 }, "i2c-1:0x20 is used by the device valve"],
    [relay, "mcp23017@1-20:3 is used by the device valve"],
    [{ kind: "counter", expander: "mcp23017", gpio: 4 }, "does not apply to a counter"],
    [{ kind: "button", expander: "mcp23017", gpio: 4, pull: "down" }, "has no pull-down resistors"],
    [{ kind: "switch", address: 0x20, gpio: 4 }, "without an expander"],
  ])("refuse %j", async (settings, message) => {
    const { home } = await start();
    await home.add("valve", relay);
    await expect(home.add("other", settings)).rejects.toThrow(message);
  });
});
