import { sealedCopies } from "../local/sealed-copy.ts";
import type { DevicesContext } from "../ports.ts";
import { devicesCollection, type StoredDevice, storedDeviceSchema } from "../records.ts";
import { wrappedSettingsSchema } from "./shared-settings.ts";

/** The seal of 0.4.0 covers the records as that release has written them. */
const FORMER_SEAL = {
  label: "devices",
  collection: {
    name: devicesCollection.name,
    schema: storedDeviceSchema.extend({ settings: wrappedSettingsSchema }).strip(),
  },
};

/**
 * The migration sets a damaged file aside, but cannot read the node's document. So the first start after it takes the lost
 * devices from there. That start also replaces the seal.
 *
 * @returns undefined if the file was never damaged, or at any later start
 */
export function copiesAfterMigration(
  components: Pick<DevicesContext, "documents" | "state" | "vault">,
): StoredDevice[] | undefined {
  if (components.state.damageKeys("definitions").length === 0) return undefined;
  return sealedCopies(components, FORMER_SEAL)?.map((copy) => devicesCollection.schema.parse(copy));
}
