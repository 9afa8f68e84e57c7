/** The Kubernetes name of the driver, also used in its slices and in a claim's configuration. */
export const DRIVER = "pins.pi-controller.io";

/** The claim and device that a reservation's name encodes. That way the pins' owner stores all of the driver's state. */
export interface ClaimedDevice {
  readonly claimUid: string;
  /** Such as `gpio17`. */
  readonly device: string;
}

const RESERVATION = /^claim-([0-9a-f-]{36})-((?:gpio|i2c|spi)[0-9-]+?(?:-share\d+)?)(-x[0-9a-f]{2})?$/;

/** @param address on an I2C bus, such as `0x48` */
export function reservationName({ claimUid, device }: ClaimedDevice, address?: string): string {
  return `claim-${claimUid}-${device}${address === undefined ? "" : `-${address.slice(1).toLowerCase()}`}`;
}

/** @returns undefined for a reservation that belongs to no claim */
export function claimedDevice(name: string | undefined): ClaimedDevice | undefined {
  const [, claimUid, device] = RESERVATION.exec(name ?? "") ?? [];
  return claimUid === undefined || device === undefined ? undefined : { claimUid, device };
}
