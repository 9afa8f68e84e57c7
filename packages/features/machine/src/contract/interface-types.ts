import * as z from "zod";

/** The interfaces of the GPIO header that config.txt turns on and off. These names are also settings of the card file. */
export const interfaceNames = ["i2c", "spi", "pwm", "1-wire", "uart"] as const;
export const interfaceNameSchema = z.enum(interfaceNames);
export type InterfaceName = z.infer<typeof interfaceNameSchema>;

/** Each interface's display name, and the pins that it uses by default, as BCM numbers. */
export const headerInterfaces: Readonly<
  Record<InterfaceName, { readonly label: string; readonly pins: readonly number[] }>
> = {
  i2c: { label: "I2C", pins: [2, 3] },
  spi: { label: "SPI", pins: [7, 8, 9, 10, 11] },
  pwm: { label: "Hardware PWM", pins: [18, 19] },
  "1-wire": { label: "1-Wire", pins: [4] },
  uart: { label: "UART", pins: [14, 15] },
};

export const interfaceStateSchema = z.object({
  name: interfaceNameSchema,
  /** Whether the running kernel has it. */
  active: z.boolean(),
  /** Whether it will be on after the next boot. */
  afterRestart: z.boolean(),
  /** Set if config.txt leaves it off, but it was started while the system runs, as sensors do after every boot. */
  forSensors: z.boolean().optional(),
});
export type InterfaceState = z.infer<typeof interfaceStateSchema>;

/** Whether config.txt has a change for this interface that is not in effect yet. */
export function awaitsRestart({ active, afterRestart, forSensors = false }: InterfaceState): boolean {
  return active !== afterRestart && !forSensors;
}

export const interfaceChangeSchema = z.strictObject({
  name: interfaceNameSchema.describe("The interface"),
  enabled: z.boolean().describe("Whether to turn it on"),
});
export type InterfaceChange = z.infer<typeof interfaceChangeSchema>;
