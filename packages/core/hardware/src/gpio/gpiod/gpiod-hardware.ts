import type { Clock } from "@pi-controller/runtime";
import type { Board } from "@pi-controller/schema";
import { freeLines, type Header, headerBuses, powerUpPulls } from "../../header/header.ts";
import { linuxI2c } from "../../i2c/linux-i2c.ts";
import type { PinAdapters } from "../../pin-hardware.ts";
import { combinedPwm } from "../../pwm/combined-pwm.ts";
import { softwarePwm } from "../../pwm/software-pwm.ts";
import { sysfsPwm } from "../../pwm/sysfs-pwm.ts";
import { linuxSpi } from "../../spi/linux-spi.ts";
import { type GpiodDriverComponents, gpiodDriver } from "./gpiod-driver.ts";
import { threadSwitcher } from "./thread-switcher.ts";

export interface GpiodHardwareOptions {
  readonly board: Pick<Board, "gpioChips" | "i2cBuses" | "spiDevices">;
  readonly header: Header;
  /** Label or name of the GPIO chip. */
  readonly chip: string;
}

export function gpiodHardware(
  components: GpiodDriverComponents & { readonly clock: Clock },
  { board, header, chip }: GpiodHardwareOptions,
): PinAdapters {
  const gpio = gpiodDriver(components, { chip, chips: board.gpioChips, powerUpPulls: powerUpPulls(header) });
  const { i2cBuses, spiDevices } = headerBuses(board, header);
  return {
    kind: "gpiod",
    gpio,
    pwm: combinedPwm({
      hardware: sysfsPwm(components, { pins: header.pwm }),
      software: softwarePwm(
        { gpio, switcher: threadSwitcher({ ...components, gpio }) },
        { lines: freeLines(header) },
      ),
    }),
    i2c: linuxI2c({ buses: i2cBuses }),
    spi: linuxSpi({ devices: spiDevices }),
    services: [],
  };
}
