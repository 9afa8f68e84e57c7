import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { findHeaderChip } from "./gpio-chips.ts";

it.each([
  [{ gpiochip11: "brcm,brcmstb-gpio", gpiochip15: "raspberrypi,rp1-gpio" }, "/dev/gpiochip15"],
  [{ gpiochip0: "brcm,bcm2711-gpio", gpiochip1: "raspberrypi,firmware-gpio" }, "/dev/gpiochip0"],
  [{ gpiochip0: "rockchip,gpio-bank" }, undefined],
])("finds the header's chip among %j", async (chips, expected) => {
  const root = mkdtempSync(join(tmpdir(), "pi-controller-chips-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [name, compatible] of Object.entries(chips)) {
    const node = join(root, "sys/bus/gpio/devices", name, "of_node");
    mkdirSync(node, { recursive: true });
    writeFileSync(join(node, "compatible"), `${compatible}\0`);
  }
  expect(await findHeaderChip(root)).toBe(expected);
});
