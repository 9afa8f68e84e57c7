import type { StopList } from "@pi-controller/pins/contract";
import { unprotectedDeviceText } from "@pi-controller/pins/contract/texts";

/** Names the I2C and SPI devices that a stop could not switch off. */
export function UnprotectedDevices({ list: { unprotected } }: { readonly list: StopList }) {
  if (unprotected.length === 0) return null;
  return (
    <p>
      <strong>Not switched off: {unprotected.map(unprotectedDeviceText).join(", ")}.</strong> Without a safe
      transaction, the outputs of a device on a bus may still be on.
    </p>
  );
}
