import type { ReadonlyDocument } from "@pi-controller/document";
import type { NodeId } from "@pi-controller/schema";
import { reservationsCollection } from "../../collections.ts";
import type { Limits } from "../../ledger/ledger.ts";
import { addUsage, noUsage, usageOf } from "../../ledger/limits.ts";
import { isIdOf } from "../../reservation-id.ts";
import type { AgreedSettings } from "../../settings/agreed-settings.ts";

export interface TenantLimitsComponents {
  readonly settings: Pick<AgreedSettings, "policy" | "quotaOf">;
  readonly otherNodes: () => Iterable<{ readonly node: NodeId; readonly document: ReadonlyDocument }>;
}

/**
 * Quotas and the power budget as they are now. What tenants hold on other nodes is what the documents here say of it:
 * while nodes are apart, a tenant may get more in all than his quota. A node speaks of its own pins alone, and only what
 * lists show is counted.
 *
 * @param boardMilliwatts what the board's documents say; null: nothing
 */
export function tenantLimits(
  { settings, otherNodes }: TenantLimitsComponents,
  boardMilliwatts: () => number | null,
): Limits {
  return {
    quotaOf: (namespace) => settings.quotaOf(namespace),
    usedElsewhere: (namespace) => {
      let used = noUsage;
      for (const { node, document } of otherNodes()) {
        const records = document.collection(reservationsCollection).all();
        used = addUsage(
          used,
          usageOf(
            records.filter(({ id }) => isIdOf(node, id)),
            namespace,
          ),
        );
      }
      return used;
    },
    get boardMilliwatts() {
      return settings.policy().boardMilliwatts ?? boardMilliwatts();
    },
  };
}
