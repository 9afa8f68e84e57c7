// How config.txt turns each interface on, and how the kernel shows that it is on.
// Source: Linux for Raspberry Pi, arch/arm/boot/dts/overlays/README.

import type { InterfaceName } from "../contract/interface-types.ts";
import { matchesFilter } from "./config-txt.ts";

export interface InterfaceSetting {
  /** The line that turns it on. */
  readonly on: string;
  /** The line that turns it off. An overlay has none: it is off unless a line loads it. */
  readonly off?: string;
  /** Matches a parameter of the interface, and captures its value. A later line overrides an earlier one. */
  readonly parameter?: RegExp;
  /** Matches a line that loads an overlay for it, which no later line can undo. */
  readonly overlay?: RegExp;
  /** One of these paths exists while it is on. */
  readonly devices: readonly string[];
}

/** Bus addresses of the header's PWM controller on a Pi 3 or Zero 2 W, a Pi 4 and a Pi 5. Fan and audio jack have others. */
const PWM_CONTROLLERS = ["3f20c000", "fe20c000", "1f00098000"];

/** @param model as written in the device tree */
export function interfaceSetting(name: InterfaceName, model: string): InterfaceSetting {
  switch (name) {
    case "i2c":
      return {
        ...deviceTreeParameter("i2c_arm", "i2c", "i2c1"),
        overlay: overlayLine("i2c1", "i2c1-pi5"),
        devices: ["/sys/bus/i2c/devices/i2c-1"],
      };
    case "spi":
      return {
        ...deviceTreeParameter("spi"),
        overlay: overlayLine("spi0-[012]cs"),
        devices: ["/sys/class/spi_master/spi0"],
      };
    case "pwm":
      return {
        on: "dtoverlay=pwm-2chan",
        overlay: overlayLine("pwm", "pwm-2chan"),
        devices: PWM_CONTROLLERS.map((address) => `/sys/bus/platform/devices/${address}.pwm`),
      };
    case "1-wire":
      return {
        on: "dtoverlay=w1-gpio",
        overlay: overlayLine("w1-gpio(-pullup)?(-pi5)?"),
        devices: ["/sys/bus/w1/devices/w1_bus_master1"],
      };
    case "uart":
      // On a Pi 5, enable_uart and serial0 belong to the debug connector, not to the header.
      return matchesFilter(model, "pi5")
        ? { ...deviceTreeParameter("uart0"), overlay: overlayLine("uart0(-pi5)?"), devices: ["/dev/ttyAMA0"] }
        : {
            on: "enable_uart=1",
            off: "enable_uart=0",
            parameter: /^enable_uart=(\w+)/,
            devices: ["/dev/serial0"],
          };
  }
}

/**
 * Whether these lines of config.txt turn the interface on.
 *
 * @returns undefined if they leave it to the board's default
 */
export function isEnabledBy(lines: readonly string[], setting: InterfaceSetting): boolean | undefined {
  if (lines.some((line) => setting.overlay?.test(line))) return true;
  if (setting.parameter === undefined) return false;
  const last = lines.map((line) => setting.parameter?.exec(line)).findLast((match) => match);
  // A parameter without a value is on.
  return last ? !/^(off|no|false|0)$/i.test(last[1] ?? "on") : undefined;
}

function deviceTreeParameter(name: string, ...aliases: readonly string[]): Omit<InterfaceSetting, "devices"> {
  return {
    on: `dtparam=${name}=on`,
    off: `dtparam=${name}=off`,
    // One line can set several, separated by commas.
    parameter: new RegExp(`^dtparam=(?:.*,)?(?:${[name, ...aliases].join("|")})(?:=(\\w+))?(?:,|$)`),
  };
}

function overlayLine(...names: readonly string[]): RegExp {
  return new RegExp(`^dtoverlay=(?:${names.join("|")})(?:[,:]|$)`);
}
