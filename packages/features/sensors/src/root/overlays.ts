// Loads device tree overlays at run time. Source: Linux for Raspberry Pi, arch/arm/boot/dts/overlays/README.
import type { RootAccess } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { LAST_HEADER_GPIO } from "../chips/describe.ts";
import { waitForDrivers } from "./udev.ts";

type Programs = Pick<RootAccess, "run">;

export const overlaySchema = z.discriminatedUnion("name", [
  z.strictObject({ name: z.enum(["w1-gpio", "dht11"]), gpio: z.int().min(0).max(LAST_HEADER_GPIO) }),
  z.strictObject({
    name: z.literal("mcp3008"),
    bus: z.int().min(0).max(2),
    chipSelect: z.int().min(0).max(2),
  }),
]);
export type Overlay = z.infer<typeof overlaySchema>;

function parameterOf(overlay: Overlay): string {
  return overlay.name === "mcp3008"
    ? `spi${overlay.bus}-${overlay.chipSelect}-present`
    : `gpiopin=${overlay.gpio}`;
}

/** The line of config.txt that loads it at boot. */
export function configLine(overlay: Overlay): string {
  return `dtoverlay=${overlay.name},${parameterOf(overlay)}`;
}

/** See `sensorActions.loadSensorOverlay`. */
export async function loadOverlay(access: Programs, overlay: Overlay): Promise<void> {
  if ((await indexOf(access, overlay)) !== undefined) return;
  const { exitCode } = await access.run("dtoverlay", [overlay.name, parameterOf(overlay)]);
  if (exitCode !== 0) throw new MeshError("FAILED_PRECONDITION", `dtoverlay could not load ${overlay.name}`);
  await waitForDrivers(access);
}

/** See `sensorActions.removeSensorOverlay`. */
export async function removeOverlay(access: Programs, overlay: Overlay): Promise<void> {
  const index = await indexOf(access, overlay);
  if (index === undefined) return;
  const { exitCode } = await access.run("dtoverlay", ["-r", index]);
  if (exitCode !== 0)
    throw new MeshError("FAILED_PRECONDITION", `dtoverlay could not remove ${overlay.name}`);
}

/** The list has lines such as `0:  dht11  gpiopin=4`. A Pi 5 may add `-pi5` to a name, and a flag may be shown with `=true`. */
async function indexOf(access: Programs, overlay: Overlay): Promise<string | undefined> {
  const { stdout } = await access.run("dtoverlay", ["-l"]);
  const line = new RegExp(
    `^(\\d+):\\s+${overlay.name}(?:-pi5)?\\s+${parameterOf(overlay)}(?:=\\w+)?\\s*$`,
    "m",
  );
  return line.exec(stdout)?.[1];
}
