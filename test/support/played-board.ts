import type { Board } from "@pi-controller/schema";

const GIBIBYTE = 2 ** 30;

/** A Raspberry Pi 5 with this host name, apart from what is `special`. */
export function boardOf(name: string, special: Partial<Board>): Board {
  return {
    model: "Raspberry Pi 5 Model B Rev 1.0",
    family: "pi-5",
    revision: "d04170",
    architecture: process.arch,
    cpuCores: 4,
    memoryBytes: 8 * GIBIBYTE,
    gpioChips: [{ name: "gpiochip0", label: "pinctrl-rp1", lines: 54 }],
    i2cBuses: [1],
    spiDevices: ["0.0"],
    pwmChips: [],
    storage: [{ name: "mmcblk0", type: "sd-card", bytes: 64 * GIBIBYTE, root: true }],
    operatingSystem: "Debian GNU/Linux 13 (trixie)",
    kernel: "6.12.47+rpt-rpi-2712",
    hostname: name,
    simulated: true,
    ...special,
  };
}
