/** In Kubernetes: of the driver, its slices, and the configuration of a claim. */
export const DRIVER = "pins.pi-controller.io";

/** A reservation for a claim, by its name in the mesh: so the owner of the pins knows all that the driver has to remember. */
export interface ClaimedDevice {
  readonly claimUid: string;
  /** As `gpio17`. */
  readonly device: string;
}

const RESERVATION = /^claim-([0-9a-f-]{36})-((?:gpio|i2c|spi)[0-9-]+?(?:-share\d+)?)(-x[0-9a-f]{2})?$/;

/** @param address on an I2C bus, as `0x48` */
export function reservationName({ claimUid, device }: ClaimedDevice, address?: string): string {
  return `claim-${claimUid}-${device}${address === undefined ? "" : `-${address.slice(1).toLowerCase()}`}`;
}

/** @returns undefined for a reservation that is for no claim */
export function claimedDevice(name: string | undefined): ClaimedDevice | undefined {
  const [, claimUid, device] = RESERVATION.exec(name ?? "") ?? [];
  return claimUid === undefined || device === undefined ? undefined : { claimUid, device };
}
