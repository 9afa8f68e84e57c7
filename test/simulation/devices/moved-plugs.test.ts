// A plug feeds the same load after a move, so it must neither run unwatched nor be left off without a word.
import {
  cancelDeviceChange,
  type Device,
  type DeviceSettings,
  updateDevice,
} from "@pi-controller/devices/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";
import { GONE_MS, move } from "./moves.ts";

const LEFT_OFF = [expect.stringMatching(/^load .*Switch it on if it should run/)];

async function homeWithRunningPlug(settings: Partial<DeviceSettings> = {}) {
  const home = await Home.start(2);
  const plug = home.broker.addPlug("plug", home.clock);
  await home.add("load", { kind: "switch", mqtt: { tasmota: "plug" }, ...settings });
  await home.set("load", "on");
  return { home, plug };
}

async function homeWithBlockablePlug() {
  const { home, plug } = await homeWithRunningPlug();
  await home.add("flood", { kind: "switch", virtual: true });
  await home.addRule("dry", { while: { device: "flood", is: "on" }, block: ["load"] });
  await home.set("load", "on");
  await home.run(2_000);
  return { home, plug };
}

async function moveToDeadNode(home: Home): Promise<Device> {
  home.kill(1);
  await home.run(GONE_MS);
  const moved = await home.call(updateDevice, { name: "load", node: nodeIdOf(1), allowPending: true });
  await home.run(2_000);
  return moved;
}

describe("a move to a node that is off", () => {
  it.each<[string, Partial<DeviceSettings>, boolean]>([
    ["switches off a heater's plug", { class: "heater" }, false],
    [
      "switches off a heater's plug that has no timer",
      { class: "heater", mqtt: { tasmota: "plug", timer: false } },
      false,
    ],
    ["leaves a freezer's plug on", { unattendedSeconds: "forever" }, true],
  ])("%s", async (_claim, settings, isOn) => {
    const { home, plug } = await homeWithRunningPlug(settings);
    await moveToDeadNode(home);
    expect(plug.isOn).toBe(isOn);
  });

  it("says that a plug with a block has to be switched on again", async () => {
    const { home, plug } = await homeWithBlockablePlug();
    const { warnings } = await moveToDeadNode(home);
    expect([plug.isOn, warnings]).toEqual([false, LEFT_OFF]);
  });

  it("says that a plug with a block is still off when the move is cancelled", async () => {
    const { home, plug } = await homeWithBlockablePlug();
    await moveToDeadNode(home);
    const cancelled = await home.call(cancelDeviceChange, { name: "load" });
    await home.run(GONE_MS);
    expect([plug.isOn, cancelled]).toEqual([false, { warnings: LEFT_OFF }]);
  });
});

it("moving the input of a block does not leave the plug off", async () => {
  const { home, plug } = await homeWithBlockablePlug();
  const { warnings } = await move(home, "flood", 1);
  await home.run(GONE_MS);
  expect([plug.isOn, warnings]).toEqual([true, undefined]);
});
