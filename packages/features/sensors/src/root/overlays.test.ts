import { directClient, type RootAccess } from "@pi-controller/hosts";
import { expect, it } from "vitest";
import { type SensorRoot, sensorActions } from "./index.ts";

const LOADED = "Overlays (in load order):\n0:  dht11  gpiopin=17\n1:  mcp3008  spi0-1-present=true\n";

/** dtoverlay needs a Pi's device tree, so these tests only see the commands. */
function recordingRoot(exitCode = 0): { root: SensorRoot; commands: string[] } {
  const commands: string[] = [];
  const run: RootAccess["run"] = async (program, args) => {
    if (args[0] === "-l") return { exitCode: 0, stdout: LOADED, stderr: "" };
    if (program !== "udevadm") commands.push([program, ...args].join(" "));
    return { exitCode, stdout: "", stderr: "" };
  };
  return { root: directClient(sensorActions, { run } as RootAccess), commands };
}

it("loads an overlay only if it is missing, and removes it only if it is loaded", async () => {
  const { commands, root } = recordingRoot();
  await root.loadSensorOverlay({ name: "dht11", gpio: 17 });
  await root.loadSensorOverlay({ name: "dht11", gpio: 1 });
  await root.removeSensorOverlay({ name: "mcp3008", bus: 0, chipSelect: 0 });
  await root.removeSensorOverlay({ name: "mcp3008", bus: 0, chipSelect: 1 });
  expect(commands).toEqual(["dtoverlay dht11 gpiopin=1", "dtoverlay -r 1"]);
});

it("reports an overlay that cannot be loaded", async () => {
  await expect(recordingRoot(1).root.loadSensorOverlay({ name: "w1-gpio", gpio: 4 })).rejects.toThrow(
    "could not load w1-gpio",
  );
});

it("refuses other overlays, chips and addresses before it runs anything", async () => {
  const { commands, root } = recordingRoot();
  for (const call of [
    () => root.loadSensorOverlay({ name: "gpio-poweroff" as "dht11", gpio: 4 }),
    () => root.loadSensorOverlay({ name: "dht11", gpio: 42 }),
    () => root.bindI2cSensor({ chip: "24c02", bus: 1, address: 0x50 }),
    () => root.unbindI2cSensor({ chip: "bme280", bus: 1, address: 0x68 }),
  ]) {
    await expect(call()).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
  }
  expect(commands).toEqual([]);
});
