import { MeshError } from "@pi-controller/schema";

/** A device's bus settings, from its data sheet. */
export interface SpiSettings {
  /** Clock polarity (CPOL) times 2, plus clock phase (CPHA). */
  readonly mode: 0 | 1 | 2 | 3;
  readonly speedHz: number;
  readonly bitsPerWord: 8 | 16;
}

/** Port: SPI devices of the header. Transfers on one device never overlap. */
export interface SpiDriver {
  /** Bus and chip select, such as `0.0`. */
  devices(): readonly string[];
  /**
   * Runs full-duplex transfers, each of which returns as many bytes as it sends. The chip stays selected throughout. Bytes
   * are in wire order, so the high byte of a 16-bit word comes first.
   *
   * @throws MeshError NOT_FOUND for an unknown device, PERMISSION_DENIED, FAILED_PRECONDITION naming a missing native
   *   module, OUT_OF_RANGE for settings that the controller does not support, UNAVAILABLE
   */
  transact(
    device: string,
    settings: SpiSettings,
    transfers: readonly (readonly number[])[],
  ): Promise<readonly (readonly number[])[]>;
  stop(): Promise<void>;
}

export function noSuchDevice(device: string): MeshError {
  return new MeshError("NOT_FOUND", `There is no SPI device ${device}`);
}

/** @throws MeshError OUT_OF_RANGE when a transfer ends within a word */
export function checkWholeWords(settings: SpiSettings, transfers: readonly (readonly number[])[]): void {
  const bytesPerWord = settings.bitsPerWord / 8;
  const half = transfers.findIndex((bytes) => bytes.length % bytesPerWord !== 0);
  if (half === -1) return;
  throw new MeshError(
    "OUT_OF_RANGE",
    `${settings.bitsPerWord}-bit words need a multiple of ${bytesPerWord} bytes, but transfer ${half + 1} has ${transfers[half]?.length}`,
  );
}
