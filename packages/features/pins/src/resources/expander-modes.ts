import { type ExpanderChip, expanderModels, type GpioMode } from "@pi-controller/hardware/schemas";
import { fieldError } from "@pi-controller/schema";

/** @throws MeshError INVALID_ARGUMENT that names the part of the mode that the chip cannot do */
export function checkExpanderMode(chip: ExpanderChip, mode: GpioMode): void {
  const refuse = (field: string, message: string) => fieldError("Invalid mode", `mode.${field}`, message);
  const name = chip.toUpperCase();
  if (mode.kind === "input") {
    if (mode.pull === "down")
      throw refuse("pull", `must be up or none: the ${name} has no pull-down resistors`);
    return;
  }
  if (mode.kind !== "output") throw refuse("kind", `must be input or output on the ${name}`);
  if (expanderModels[chip].family !== "pcf") return;
  if (!mode.activeLow) {
    throw refuse(
      "activeLow",
      `must be true: the ${name} only sinks current, and its pins are high at power-up`,
    );
  }
  if (mode.drive === "open-source")
    throw refuse("drive", `must not be open-source: the ${name} only sinks current`);
}
