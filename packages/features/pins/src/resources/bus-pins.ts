import { type Header, interfaceSwitch } from "@pi-controller/hardware";
import type { Board } from "@pi-controller/schema";
import { unusable } from "./resource-text.ts";

/** The pins that a board's buses and UARTs use, by name (`i2c-1`, `spi-0`, `uart-0`). */
export interface BusPinsOfBoard {
  /** The enabled bus or UART that uses this pin. */
  using(gpio: number): string | undefined;
  /**
   * The pins shared by all devices on a bus. Empty if it is unknown which buses are routed to the header.
   *
   * @throws MeshError FAILED_PRECONDITION for a bus that is not on the header, or is reserved for an on-board function:
   *   on a Pi 5, `spi-10` carries the firmware, and `i2c-13` a display
   */
  sharedPins(bus: string): readonly number[];
  chipSelect(bus: string, index: number): number | undefined;
}

/** @param board lists the header's enabled buses and chip selects */
export function busPins(
  header: Header,
  board: Pick<Board, "i2cBuses" | "spiDevices" | "uarts">,
): BusPinsOfBoard {
  const inUse = new Map<number, string>();
  for (const { uart, pins } of header.uarts) {
    if (board.uarts?.includes(uart) === true) for (const gpio of pins) inUse.set(gpio, uart);
  }
  for (const { bus, shared, chipSelects } of header.buses) {
    const selects = chipSelects.filter((_gpio, index) =>
      board.spiDevices.includes(`${bus.slice("spi-".length)}.${index}`),
    );
    const isOn = bus.startsWith("i2c-")
      ? board.i2cBuses.includes(Number(bus.slice("i2c-".length)))
      : selects.length > 0;
    if (isOn) for (const gpio of [...shared, ...selects]) inUse.set(gpio, bus);
  }
  const find = (bus: string) => header.buses.find((one) => one.bus === bus);
  return {
    using: (gpio) => inUse.get(gpio),
    sharedPins(bus) {
      if (header.buses.length === 0) return [];
      const shared = find(bus)?.shared;
      if (shared === undefined) throw unusable(`${bus} is not on the header: the board itself uses it`);
      const keepers = shared.map(
        (pin) => header.places.find(({ gpio }) => gpio === pin)?.reservedFor ?? null,
      );
      // A bus that an overlay put on such a pin (SPI3 on a Pi 4) is there on purpose.
      if (keepers.every((keeper) => keeper !== null)) throw unusable(`${bus} is used for ${keepers[0]}`);
      return shared;
    },
    chipSelect: (bus, index) => find(bus)?.chipSelects[index],
  };
}

/**
 * Instructions for disabling a bus or UART to free its pins; see `turnOn` for the reverse. Source: Linux for Raspberry
 * Pi, arch/arm/boot/dts/overlays/README; Raspberry Pi documentation, "Configure UARTs".
 */
export function turnOff(bus: string): string {
  if (bus.startsWith("uart-")) return `${turnOffUart(bus)}, and restart`;
  const parameter = parameters[bus];
  const change = parameter === undefined ? "remove its dtoverlay" : `set dtparam=${parameter}=off`;
  return `${change} in ${CONFIG} and restart`;
}

/** Depending on the model, the first two UARTs are enabled by default, by `enable_uart`, or by an overlay. */
function turnOffUart(uart: string): string {
  const name = uart.replace("-", "");
  if (name !== "uart0" && name !== "uart1") return `remove its dtoverlay in ${CONFIG}`;
  return (
    `set enable_uart=0 and dtparam=${name}=off in ${CONFIG}, remove any dtoverlay=${name}-pi5 there, ` +
    "remove console=serial0,115200 from cmdline.txt in the same folder"
  );
}

/** @param chipSelects how many an SPI bus should have */
export function turnOn({ buses }: Pick<Header, "buses">, bus: string, chipSelects = 1): string {
  const parameter = parameters[bus];
  const suffix = buses.find((one) => one.bus === bus)?.overlaySuffix ?? "";
  const name = bus.replace("-", "");
  const overlay = `${bus.startsWith("spi-") ? `${name}-${chipSelects}cs` : name}${suffix}`;
  if (parameter === undefined) {
    return `To turn it on, add dtoverlay=${overlay} to ${CONFIG} and restart`;
  }
  const useSwitch = interfaceSwitch(bus.startsWith("spi-") ? "spi" : "i2c");
  return `To turn it on, ${useSwitch}, or set dtparam=${parameter}=on in ${CONFIG}. Then restart`;
}

const CONFIG = "/boot/firmware/config.txt";
const parameters: Readonly<Record<string, string>> = { "i2c-1": "i2c_arm", "spi-0": "spi" };
