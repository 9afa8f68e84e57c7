import { gpioResourceTextSchema, hexByte } from "@pi-controller/pins/contract";

type ResourceKind = "pin" | "i2c" | "spi";

/** Tells pins and bus devices apart by their names. */
export function kindOf(resource: string): ResourceKind {
  if (/^i2c-/i.test(resource)) return "i2c";
  return /^spi-/i.test(resource) ? "spi" : "pin";
}

/** Such as `GPIO18`. */
export function pinResource(gpio: number): string {
  return `GPIO${gpio}`;
}

/** Such as `i2c-1:0x48`. */
export function i2cResource(bus: number, address: number): string {
  return `i2c-${bus}:${hexByte(address)}`;
}

/** Turns a device as the node lists it, such as `0.0`, into `spi-0.0`. */
export function spiResource(device: string): string {
  return `spi-${device}`;
}

/** Parses a resource from the URL; null if it is invalid. */
export function parseResource(text: string | null): string | null {
  return gpioResourceTextSchema.safeParse(text).data ?? null;
}
