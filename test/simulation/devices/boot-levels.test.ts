import { type DeviceUpdate, deleteDevice, getDevice, updateDevice } from "@pi-controller/devices/contract";
import { expect, it } from "vitest";
import { Home } from "./home.ts";

const diskFull = () => Promise.reject(new Error("The disk is full"));

async function homeWithPump(): Promise<Home> {
  const home = await Home.start();
  await home.add("pump", { kind: "switch", gpio: 17 });
  return home;
}

function levelsIn(home: Home): unknown {
  return JSON.parse(home.machine().bootLevelsFile.text ?? "[]");
}

const rewirings: [Omit<DeviceUpdate, "name">, object[]][] = [
  [{ activeLow: true }, [{ gpio: 17, level: "high" }]],
  [{ gpio: 22 }, [{ gpio: 22, level: "low" }]],
  [{ kind: "contact" }, []],
  [{ virtual: true }, []],
];

it.each(rewirings)("updates the boot levels after the change %o", async (change, levels) => {
  const home = await homeWithPump();
  await home.call(updateDevice, { name: "pump", ...change });
  expect(levelsIn(home)).toEqual(levels);
});

it.each(rewirings)("withdraws the old boot level before it saves the change %o", async (change) => {
  const home = await homeWithPump();
  const atSave: unknown[] = [];
  home.machine().definitionsFile.beforeWrite = async () => void atSave.push(levelsIn(home));
  await home.call(updateDevice, { name: "pump", ...change });
  expect(atSave).toEqual([[]]);
});

it("keeps a device whose boot level cannot be removed", async () => {
  const home = await homeWithPump();
  home.machine().bootLevelsFile.beforeWrite = diskFull;
  await expect(home.call(deleteDevice, { name: "pump" })).rejects.toThrow(/config.txt: The disk is full/);
  expect((await home.call(getDevice, { name: "pump" })).state.status).toBe("ok");
});

it("restores the boot level of a device whose change has failed", async () => {
  const home = await homeWithPump();
  home.machine().definitionsFile.beforeWrite = diskFull;
  await expect(home.call(updateDevice, { name: "pump", gpio: 22 })).rejects.toThrow(
    "could not save devices.json",
  );
  expect(levelsIn(home)).toEqual([{ gpio: 17, level: "low" }]);
});

it("adds a new output's boot level once config.txt is writable again", async () => {
  const home = await Home.start();
  home.machine().bootLevelsFile.beforeWrite = diskFull;
  await home.add("pump", { kind: "switch", gpio: 17 });
  home.machine().bootLevelsFile.beforeWrite = async () => {};
  await home.run(10_000);
  expect(levelsIn(home)).toEqual([{ gpio: 17, level: "low" }]);
});

it("corrects stale boot levels at a start", async () => {
  const home = await homeWithPump();
  home.machine().bootLevelsFile.text = JSON.stringify([{ gpio: 4, level: "high" }]);
  await home.crash();
  expect(levelsIn(home)).toEqual([{ gpio: 17, level: "low" }]);
});
