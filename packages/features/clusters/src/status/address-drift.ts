import type { HostFacts } from "@pi-controller/hosts";
import type { KubeNodeRecord } from "../records.ts";
import { addressOf } from "../survey/find-obstacles.ts";

/** @returns undefined while the machine has the address that K3s was configured with */
export function addressDrift(record: KubeNodeRecord, facts: HostFacts): string | undefined {
  const address = addressOf(facts);
  if (address === record.address || record.address === null) return undefined;
  return `Its address changed from ${record.address} to ${address ?? "none"}: assign the old address permanently in your router`;
}
