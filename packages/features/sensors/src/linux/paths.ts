export const I2C_DEVICES = "/sys/bus/i2c/devices";
export const ONE_WIRE_DEVICES = "/sys/bus/w1/devices";

export function i2cDevicePath({ address, bus }: { readonly bus: number; readonly address: number }): string {
  return `${I2C_DEVICES}/${bus}-${address.toString(16).padStart(4, "0")}`;
}
