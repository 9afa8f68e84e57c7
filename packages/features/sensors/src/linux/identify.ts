import { linuxI2c } from "@pi-controller/hardware/linux-i2c";
import { MeshError } from "@pi-controller/schema";
import type { Identity, IdentityCheck } from "../chips/identity.ts";

/**
 * Asks an I2C chip what it is, even if a kernel driver is bound to it.
 *
 * @returns undefined if it does not answer, or this process may not use the bus
 */
export async function identifyChip(
  { address, bus }: { readonly bus: number; readonly address: number },
  check: IdentityCheck,
): Promise<Identity | undefined> {
  const i2c = linuxI2c({ buses: [bus], forceAccess: true });
  try {
    return await check.identify(async (register, length) => {
      const [bytes] = await i2c.transact(bus, address, [{ op: "read-register", register, length }]);
      return Buffer.from(bytes ?? []).readUIntBE(0, length);
    });
  } catch (error) {
    if (error instanceof MeshError) return undefined;
    throw error;
  } finally {
    await i2c.stop();
  }
}
