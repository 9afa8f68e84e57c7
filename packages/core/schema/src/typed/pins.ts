const GPIO = /^(?:(?:gpio|bcm)[\s_-]?)?(\d\d?)$/i;
const I2C_DEVICE = /^i2c-?(\d{1,2}):\s?0x([\da-f]{1,2})$/;
const SPI_DEVICE = /^spi-?(\d{1,2})[.-](\d)$/;

/** Reads `17`, `GPIO17`, `gpio 17` or `BCM17`. @returns the BCM number; undefined for other text, such as `pin 17` */
export function readGpio(text: string): number | undefined {
  const digits = GPIO.exec(text.trim())?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** Spells a pin or bus device as the API does: `GPIO17`, `i2c-1:0x48` or `spi-0.0`. Other text is only trimmed. */
export function standardResource(typed: string): string {
  const text = typed.trim();
  const gpio = readGpio(text);
  if (gpio !== undefined) return `GPIO${gpio}`;
  const [, i2cBus, address] = I2C_DEVICE.exec(text.toLowerCase()) ?? [];
  if (address !== undefined) return `i2c-${i2cBus}:0x${address.padStart(2, "0")}`;
  const [, spiBus, chipSelect] = SPI_DEVICE.exec(text.toLowerCase()) ?? [];
  return chipSelect === undefined ? text : `spi-${spiBus}.${chipSelect}`;
}

const MCP_PIN = /^(?:gp|p)?([ab])[\s_-]?([0-7])$/i;
const PCF_PIN = /^(?:gp|p)[\s_-]?0?([0-7])$/i;

/**
 * Reads the label of an I/O expander's pin: `A3`, `GPB0`, `PB0`, `P5` or `GP5`. `P10` is not read, because it means pin 8 on some
 * boards and pin 10 on others.
 *
 * @returns its number, with port B from 8; undefined for other text
 */
export function readExpanderPin(text: string): number | undefined {
  const [, port, bit] = MCP_PIN.exec(text.trim()) ?? [];
  if (port !== undefined) return (port.toLowerCase() === "b" ? 8 : 0) + Number(bit);
  const digit = PCF_PIN.exec(text.trim())?.[1];
  return digit === undefined ? undefined : Number(digit);
}
