import type { Clock } from "@pi-controller/runtime";
import type { Board } from "@pi-controller/schema";
import type { PinTarget, SafeAction } from "../../guard/output-guard.ts";
import { safeActionOf } from "../../guard/safe-actions.ts";
import { freeLines, type Header, headerBuses, powerUpPulls } from "../../header/header.ts";
import { linuxI2c } from "../../i2c/linux-i2c.ts";
import { checkNotPulsing, DmaSwitcher } from "../../pigpio/dma-switcher.ts";
import type { PinAdapters } from "../../pin-hardware.ts";
import { combinedPwm } from "../../pwm/combined-pwm.ts";
import { softwarePwm } from "../../pwm/software-pwm.ts";
import { sysfsPwm } from "../../pwm/sysfs-pwm.ts";
import { linuxSpi } from "../../spi/linux-spi.ts";
import { swappedWhen } from "../gpio-driver.ts";
import { type GpiodDriverComponents, gpiodDriver } from "./gpiod-driver.ts";
import { threadSwitcher } from "./thread-switcher.ts";

export interface GpiodHardwareOptions {
  readonly board: Pick<Board, "gpioChips" | "i2cBuses" | "spiDevices">;
  readonly header: Header;
  /** Label or name of the GPIO chip. */
  readonly chip: string;
  /** That of `dma-program.ts`; undefined if only a thread may time software PWM. */
  readonly dmaDirectory?: string | undefined;
}

export function gpiodHardware(
  components: GpiodDriverComponents & { readonly clock: Clock },
  { board, header, chip, dmaDirectory }: GpiodHardwareOptions,
): PinAdapters {
  const checkLine =
    dmaDirectory === undefined ? undefined : (line: number) => checkNotPulsing(dmaDirectory, line);
  const gpio = gpiodDriver(
    { ...components, checkLine },
    { chip, chips: board.gpioChips, powerUpPulls: powerUpPulls(header) },
  );
  const thread = threadSwitcher({ ...components, gpio });
  const dma =
    dmaDirectory === undefined ? undefined : new DmaSwitcher({ ...components, gpio, thread }, dmaDirectory);
  const { i2cBuses, spiDevices } = headerBuses(board, header);
  const hardwarePwm = sysfsPwm(components, { pins: header.pwm });

  function headerAction({ line, safe, signal }: PinTarget): SafeAction | undefined {
    if (signal === undefined) return { kind: "pin", text: gpio.guardCalls(line, safe) };
    if (signal.method === "hardware") {
      // A PWM channel cannot become an input, so it goes off instead.
      const dutyCycle = Number(safe.direction === "output" && safe.level === "high");
      return hardwarePwm.safeAction(line, { ...signal, dutyCycle });
    }
    // Software PWM relies on a line that is not inverted.
    const physical =
      safe.direction === "input"
        ? safe
        : { ...safe, activeLow: false, level: swappedWhen(safe.activeLow, safe.level) };
    const isSteady = signal.dutyCycle === 0 || signal.dutyCycle === 1;
    return { kind: isSteady ? "pin" : "toggled", text: (dma ?? gpio).guardCalls(line, physical) };
  }

  return {
    kind: "gpiod",
    gpio,
    pwm: combinedPwm({
      hardware: hardwarePwm,
      software: softwarePwm(
        { gpio, switcher: dma ?? thread },
        { lines: freeLines(header), hasDma: dma !== undefined },
      ),
    }),
    i2c: linuxI2c({ buses: i2cBuses }),
    spi: linuxSpi({ devices: spiDevices }),
    services: [],
    safeAction: (target) => safeActionOf(target, headerAction),
  };
}
