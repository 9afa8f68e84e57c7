import { reservationsIn } from "../../collections.ts";
import type { Limits } from "../../ledger/ledger.ts";
import { addUsage, noUsage, usageOf } from "../../ledger/limits.ts";
import type { PinOwnerComponents } from "../components.ts";

/**
 * The current quotas and power budget. Usage on other nodes comes from the local copies of their documents, so a tenant
 * may exceed its quota during a partition. A node can report only its own pins, and only reservations that appear in
 * lists are counted.
 */
export function tenantLimits(
  components: Pick<PinOwnerComponents, "hardware" | "otherNodes" | "pinLimits">,
): Limits {
  const { hardware, otherNodes, pinLimits } = components;
  return {
    quotaOf: (namespace) => pinLimits.quotaOf(namespace),
    usedElsewhere: (namespace) => {
      let used = noUsage;
      for (const { node, document } of otherNodes()) {
        used = addUsage(used, usageOf(reservationsIn(document, node), namespace));
      }
      return used;
    },
    get boardMilliwatts() {
      return pinLimits.powerBudget(hardware.header.limits.boardMilliwatts);
    },
  };
}
