import type { Clock, Logger } from "@pi-controller/runtime";
import type { Board } from "@pi-controller/schema";
import { type ExpanderControl, simulatedExpanders } from "../../expanders/simulated-expanders.ts";
import { freeLines, type Header, headerBuses, powerUpPulls } from "../../header/header.ts";
import { type SimulatedI2cControl, simulatedI2c, simulatedThermometer } from "../../i2c/simulated-i2c.ts";
import type { PinAdapters } from "../../pin-hardware.ts";
import { combinedPwm } from "../../pwm/combined-pwm.ts";
import { type SimulatedPwmControl, simulatedPwm } from "../../pwm/simulated-pwm.ts";
import { softwarePwm } from "../../pwm/software-pwm.ts";
import { timerSwitcher } from "../../pwm/timer-switcher.ts";
import type { Expander } from "../../schemas/expander.ts";
import { loopbackDevice, type SimulatedSpiControl, simulatedSpi } from "../../spi/simulated-spi.ts";
import { pinFile } from "./pin-file.ts";
import { type SimulatedPins, simulatedGpio } from "./simulated-gpio.ts";

/** Lets tests and demos manipulate the simulated hardware directly. */
export interface PinSimulation {
  readonly pins: SimulatedPins;
  readonly pwm: SimulatedPwmControl;
  readonly i2c: SimulatedI2cControl;
  readonly spi: SimulatedSpiControl;
  readonly expander: (expander: Expander) => ExpanderControl;
}

export interface SimulatedHardwareOptions {
  readonly board: Pick<Board, "i2cBuses" | "spiDevices" | "simulated">;
  readonly header: Header;
  /** Path of the file that controls the pins; empty for none. */
  readonly file: string;
}

const THERMOMETER_ADDRESS = 0x48;
const ROOM_CELSIUS = 21.5;

/** A simulated header, with a thermometer on its first I2C bus and MOSI looped back to MISO on its SPI devices. */
export function simulatedHardware(
  components: { readonly clock: Clock; readonly logger: Logger },
  { board, header, file }: SimulatedHardwareOptions,
): PinAdapters & { readonly simulation: PinSimulation } {
  const lines = freeLines(header);
  const gpio = simulatedGpio(components, {
    lines: Math.max(-1, ...lines) + 1,
    powerUpPulls: powerUpPulls(header),
  });
  const hardwarePwm = simulatedPwm({ pins: header.pwm });
  const { i2cBuses, spiDevices } = headerBuses(board.simulated ? board : usualBuses, header);
  const i2c = simulatedI2c({
    buses: new Map(
      i2cBuses.map((bus, index) => [
        bus,
        new Map(index === 0 ? [[THERMOMETER_ADDRESS, simulatedThermometer(() => ROOM_CELSIUS)]] : []),
      ]),
    ),
  });
  const spi = simulatedSpi({ devices: new Map(spiDevices.map((device) => [device, loopbackDevice()])) });
  const expanders = simulatedExpanders();
  return {
    kind: "simulated",
    gpio,
    pwm: combinedPwm({
      hardware: hardwarePwm,
      software: softwarePwm({ gpio, switcher: timerSwitcher({ ...components, gpio }) }, { lines }),
    }),
    i2c,
    spi,
    expanders,
    services: file === "" ? [] : [pinFile({ ...components, pins: gpio.control }, { file })],
    simulation: {
      pins: gpio.control,
      pwm: hardwarePwm.control,
      i2c: i2c.control,
      spi: spi.control,
      expander: expanders.control,
    },
  };
}

/** A typical Pi's buses, used on a real machine, whose own buses are unrelated to the simulated header. */
const usualBuses = { i2cBuses: [1], spiDevices: ["0.0", "0.1"] };
