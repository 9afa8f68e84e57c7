// Agents and a server on SQLite only need a restart to change their addresses. etcd stores those of its members, so it needs a recovery.
import { networkInterfaces } from "node:os";
import { repeat, type Timer } from "@pi-controller/runtime";
import type { ClusterDirectory } from "../cluster-directory.ts";
import { type KubeNodeRecord, kubeHealthCollection } from "../records.ts";
import { LocalK3s, type NodeComponents } from "../steps/run-k3s.ts";
import { nodeAddress } from "../survey/node-address.ts";
import { urlOf } from "../views/api-urls.ts";
import { isServerOfCluster } from "./probe-api.ts";

export interface FollowingComponents extends NodeComponents {
  readonly directory: ClusterDirectory;
}

const EVERY_MS = 5_000;
const MAX_RETRY_PAUSE_MS = 120_000;

/** Restarts K3s with new addresses. Starts no program until something has changed, and has then held still for one interval. */
export function followAddresses(components: FollowingComponents): Timer {
  const { clock, directory, logger, own } = components;
  let lastSeen = "";
  let changedMs = 0;
  let dueMs = 0;
  const look = async () => {
    const record = own.get();
    if (record?.state !== "member" || directory.clusterOf(record.node) === undefined) return;
    const nowMs = clock.monotonic();
    const seen = signsOfChange(components, record);
    if (seen !== lastSeen) {
      [lastSeen, changedMs, dueMs] = [seen, nowMs, nowMs];
    } else if (nowMs >= dueMs) {
      dueMs = nowMs + Math.min((nowMs - changedMs) / 4, MAX_RETRY_PAUSE_MS);
      if ((await follow(components, record)) === "settled") dueMs = Number.POSITIVE_INFINITY;
    }
  };
  return repeat(clock, EVERY_MS, look, (error) => logger.warn({ error }, "Failed to update K3s' addresses"));
}

function signsOfChange(components: FollowingComponents, record: KubeNodeRecord): string {
  const own = Object.values(networkInterfaces())
    .flatMap((addresses = []) => addresses)
    .filter(({ family }) => family === "IPv4")
    .map(({ address }) => address);
  // Only the health check notices that the default route has moved to another interface.
  const drift = driftOf(components, record).filter((text) => text.includes("address changed"));
  return JSON.stringify([own, serverAddresses(components, record), drift]);
}

function driftOf({ documents }: FollowingComponents, { node }: KubeNodeRecord): readonly string[] {
  return documents.own.collection(kubeHealthCollection).get(node)?.drift ?? [];
}

function serverAddresses({ directory }: FollowingComponents, { cluster }: KubeNodeRecord): readonly string[] {
  return directory.serversOf(cluster).flatMap(({ record }) => record.address ?? []);
}

async function follow(components: FollowingComponents, record: KubeNodeRecord): Promise<"settled" | "retry"> {
  const { host, logger, own, publishHealth } = components;
  const facts = await host.facts();
  const address = nodeAddress(facts, record)?.address;
  if (address === undefined) return "retry";
  const isServer = record.role === "server";
  const joinUrl = isServer ? undefined : await newJoinUrl(components, record);
  if (joinUrl === null) return "retry";
  const hasChanged = address !== record.address || joinUrl !== undefined;
  if (hasChanged && !(isServer && (await usesEtcd(components, record)))) {
    logger.info({ address, joinUrl }, "Restarting K3s, because an address has changed");
    const tlsNames = isServer ? new LocalK3s(components).tlsNames(facts) : [];
    await host.changeK3sAddresses({ nodeIp: address, tlsNames, ...(joinUrl && { joinUrl }) });
    const current = own.get(record.cluster);
    if (current !== undefined) await own.put({ ...current, address, tlsNames });
    return "retry";
  }
  // The next health check may be two minutes away.
  if (hasChanged || driftOf(components, record).length > 0) await publishHealth();
  return facts.k3s.state === "starting" ? "retry" : "settled";
}

/** The files are missing while a server rejoins, and the cluster's record is behind while it moves to etcd. */
async function usesEtcd(
  { directory, host }: FollowingComponents,
  { node }: KubeNodeRecord,
): Promise<boolean> {
  return directory.clusterOf(node)?.datastore === "etcd" || (await host.inspectEtcdFiles()).hasData;
}

/**
 * Finds another server for an agent whose own has moved or left. With a new URL, K3s also forgets the servers that it has
 * cached (`pkg/agent/loadbalancer/config.go`).
 *
 * @returns undefined if the agent needs none; null if none answers yet
 */
async function newJoinUrl(
  components: FollowingComponents,
  record: KubeNodeRecord,
): Promise<string | null | undefined> {
  const addresses = serverAddresses(components, record);
  const configured = await components.host.k3sJoinUrl();
  if (addresses.some((address) => urlOf(address) === configured)) return undefined;
  for (const address of addresses) {
    // Any member can claim to be a server.
    if (await isServerOfCluster(components.host, address)) return urlOf(address);
  }
  return null;
}
