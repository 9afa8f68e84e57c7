import type { HostFacts } from "@pi-controller/hosts";
import type { KubeNodeRecord } from "../records.ts";
import type { K3sClient } from "../root/index.ts";
import { nodeAddress } from "../survey/node-address.ts";

/** @returns undefined while the machine has the address that K3s was configured with, and its place in etcd */
export async function addressDrift(
  record: KubeNodeRecord,
  facts: HostFacts,
  host: Pick<K3sClient, "inspectEtcdFiles">,
): Promise<string | undefined> {
  const recover = `run pictl clusters recover ${record.cluster.id}`;
  const address = nodeAddress(facts, record)?.address;
  if (address === undefined) {
    return `It has no IPv4 address on ${record.interface ?? "an interface with a default route"}: check its network connection`;
  }
  if (record.recovery !== undefined) return `Its recovery has not finished: ${recover}`;
  const hasMoved = record.address !== null && address !== record.address;
  const isSuspect = facts.k3s.role === "server" && (hasMoved || facts.k3s.state !== "running");
  const etcd = isSuspect ? await host.inspectEtcdFiles() : undefined;
  if (etcd?.isRemoved) return `It is no longer a member of etcd: ${recover}`;
  if (!hasMoved) return undefined;
  return `Its address changed from ${record.address} to ${address}: ${etcd?.hasData ? recover : "K3s is about to restart with the new one"}`;
}
