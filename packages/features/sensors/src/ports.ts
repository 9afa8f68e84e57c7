import type { CallContext } from "@pi-controller/procedures";

/** Port: the owner of this node's pins, as sensors use it. */
export interface PinsPort {
  describe(): Promise<{
    readonly i2cBuses: readonly number[];
    readonly header: readonly { readonly gpio: number | null; readonly reservation: unknown }[];
  }>;
  /** @returns the addresses that answer, without those that a kernel driver uses */
  scan(bus: number, context: CallContext): Promise<readonly number[]>;
}

export interface SensorsPorts {
  readonly pins: () => Promise<PinsPort>;
}
