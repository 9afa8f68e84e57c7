// Gives the SDK's failover what only pictl has: a pinned root, TCP checks and mDNS.
import { once } from "node:events";
import { connect } from "node:net";
import {
  Failover,
  type FailoverTiming,
  hostClock,
  isAddressUrl,
  isLoopbackUrl,
  NodeDirectory,
  QUICK_FAILOVER,
  safeNodeUrls,
} from "@pi-controller/client/failover-parts";
import type { EntryNode, SessionStatus } from "@pi-controller/schema";
import type { Connection, ServerTrust } from "./contexts.ts";
import { rootsAfter } from "./new-root.ts";
import { transportOf } from "./transport.ts";

/** Long enough for one lost packet to be sent again. */
const CONNECT_TIMEOUT_MS = 2_000;
/** A node that accepts connections is more often busy than hung. */
const PROBE_TIMEOUT_MS = 10_000;
/** For commands of several steps, because another node may not know of the earlier ones yet. */
const PATIENT_FAILOVER: FailoverTiming = { probeAfterMs: 1_500, patienceMs: PROBE_TIMEOUT_MS };
/** Bounded, because announcements can be forged. */
const MAX_DISCOVERED_URLS = 32;

/**
 * @param options.staysOnNode never move to another node
 * @param options.isQuick leave a silent node within a second, as a lease or a stream needs
 * @returns also the trust for all of the command's connections, which follows the mesh's nodes and root while the command runs
 */
export function failoverOf(
  connection: Connection,
  { isQuick = false, staysOnNode = false } = {},
): { failover: Failover; trust: ServerTrust } {
  const { socketPath, token, urls } = connection;
  const [baseUrl = "", ...others] = urls;
  const live = { ...connection };
  const isFixed = staysOnNode || !followsMesh(connection);
  const onStatus = ({ nodes = [], rootReplacement }: SessionStatus): void => {
    Object.assign(live, identitiesOf(nodes));
    live.urls = [baseUrl, ...safeNodeUrls(baseUrl, nodes, live.rootCertificate !== null)];
    live.rootCertificate &&= rootsAfter(live.rootCertificate, rootReplacement);
  };
  const directory = new NodeDirectory(
    {
      // Frequent probes share one connection.
      ...transportOf(live, socketPath, isQuick),
      clock: hostClock,
      isListening: isQuick ? undefined : (url, signal) => acceptsConnections(url, signal, CONNECT_TIMEOUT_MS),
      discover: !isFixed && canDiscover(connection) ? () => discoverUrls(live) : undefined,
      onStatus,
    },
    {
      credentials: token === null ? undefined : { bearer: token },
      givenUrls: [baseUrl],
      learnedUrls: staysOnNode ? [] : others,
      isFixed,
      isRootPinned: connection.rootCertificate !== null,
      probeTimeoutMs: PROBE_TIMEOUT_MS,
    },
  );
  const timing = isQuick ? QUICK_FAILOVER : PATIENT_FAILOVER;
  return { failover: new Failover({ clock: hostClock, directory }, baseUrl, timing), trust: live };
}

/** The names and keys by which to find and verify these nodes at new addresses. */
export function identitiesOf(
  nodes: readonly Pick<EntryNode, "issuerKey" | "name">[],
): Pick<Connection, "issuerKeys" | "nodeNames"> {
  return {
    nodeNames: nodes.map(({ name }) => name).sort(),
    issuerKeys: nodes.flatMap(({ issuerKey }) => issuerKey ?? []).sort(),
  };
}

/** Whether to learn other nodes. Over plain HTTP and without a root certificate, nothing could verify them. */
export function followsMesh({ isFromEnvironment, rootCertificate, urls }: Connection): boolean {
  return (
    isFromEnvironment !== true && (rootCertificate !== null || urls.some((url) => url.startsWith("https:")))
  );
}

/** A node on this machine keeps its address, and one elsewhere can be recognized only by its key. */
function canDiscover({ issuerKeys = [], rootCertificate, urls }: Connection): boolean {
  return rootCertificate !== null && issuerKeys.length > 0 && !urls.some(isLoopbackUrl);
}

/** The addresses that are announced over mDNS under the names of the login's nodes. Only TLS shows whether they are genuine. */
export async function discoverUrls(connection: Connection): Promise<string[]> {
  if (!canDiscover(connection)) return [];
  const { findPages } = await import("./discover.ts");
  return (await findPages()).pages
    .filter(({ nodeName }) => connection.nodeNames?.includes(nodeName))
    .flatMap(({ urls }) => urls.filter((url) => url.startsWith("https:") && isAddressUrl(url)))
    .slice(0, MAX_DISCOVERED_URLS);
}

export function acceptsConnections(url: string, signal: AbortSignal, timeoutMs: number): Promise<boolean> {
  const { hostname, port, protocol } = new URL(url);
  const host = hostname.replace(/^\[|\]$/g, "");
  const socket = connect({
    host,
    port: Number(port) || (protocol === "https:" ? 443 : 80),
    timeout: timeoutMs,
  });
  socket.on("error", () => {}).once("timeout", () => socket.destroy(new Error("timed out")));
  return once(socket, "connect", { signal })
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}
