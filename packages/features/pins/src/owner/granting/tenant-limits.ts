import { reservationsIn } from "../../collections.ts";
import type { Limits } from "../../ledger/ledger.ts";
import { addUsage, noUsage, usageOf } from "../../ledger/limits.ts";
import type { PinOwnerComponents } from "../components.ts";

/**
 * Quotas and the power budget as they are now. What tenants hold on other nodes is what the documents here say of it:
 * while nodes are apart, a tenant may get more in all than its quota. A node speaks of its own pins alone, and only what
 * lists show is counted.
 */
export function tenantLimits(
  components: Pick<PinOwnerComponents, "hardware" | "otherNodes" | "settings">,
): Limits {
  const { hardware, otherNodes, settings } = components;
  return {
    quotaOf: (namespace) => settings.quotaOf(namespace),
    usedElsewhere: (namespace) => {
      let used = noUsage;
      for (const { node, document } of otherNodes()) {
        used = addUsage(used, usageOf(reservationsIn(document, node), namespace));
      }
      return used;
    },
    get boardMilliwatts() {
      return settings.policy().boardMilliwatts ?? hardware.header.limits.boardMilliwatts;
    },
  };
}
