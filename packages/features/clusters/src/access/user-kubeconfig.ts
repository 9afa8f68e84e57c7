import { isIPv4 } from "node:net";
import { formatKubeconfig, parseKubeconfig } from "@pi-controller/kube";
import type { CallContext } from "@pi-controller/procedures";
import { urlHost } from "@pi-controller/runtime";
import { askServer, noServerError } from "../ask-server.ts";
import type { ClusterDirectory } from "../cluster-directory.ts";
import { readKubeconfig } from "../node-procedures.ts";
import type { ClustersComponents } from "../ports.ts";
import type { KubeNodeRecord } from "../records.ts";
import { reachableUrl, urlOf } from "../views/api-urls.ts";
import { COMMON_TLS_NAME, tunnelPassword } from "./api-tunnel.ts";
import { opensTunnel } from "./check-proxy.ts";
import { checkVia, serverNamed } from "./known-hosts.ts";
import { isOutsideName, sharedHosts } from "./proxy-hosts.ts";

interface Components
  extends Pick<
    ClustersComponents,
    "addressSetup" | "apiUrlsOf" | "calls" | "hostNames" | "isSimulated" | "nodes" | "virtualAddress"
  > {
  readonly directory: ClusterDirectory;
}

export interface KubeconfigRequest {
  readonly id: string;
  readonly via?: string | undefined;
  /** Off by default, because Python's client follows `proxy-url` but drops its password (kubernetes 37.0.3, `rest.py`). */
  readonly failover?: boolean | undefined;
}

interface Proxy {
  readonly url: string;
  /** Whether another node takes over its host. */
  readonly isShared: boolean;
}

/**
 * Writes the kubeconfig that users get. With several servers, it has a spare context for each. Only with `failover` does it depend on a peer.
 *
 * @throws MeshError NOT_FOUND; INVALID_ARGUMENT for an unknown `via`; UNAVAILABLE if no server answers
 */
export async function userKubeconfig(
  components: Components,
  { id, via, failover = false }: KubeconfigRequest,
  context: CallContext,
): Promise<string> {
  const { calls, directory, nodes } = components;
  const servers = directory.serversOf(directory.get(id));
  const live = servers.filter(({ isAlive }) => isAlive).map(({ record }) => record);
  const named = via === undefined ? undefined : serverNamed(servers, via);
  if (via !== undefined && named === undefined) checkVia(components, servers, via);
  // Without a hint, this node is the best guess: the user has just reached it.
  const own = live.filter(({ node }) => node === nodes.self);
  const server = reachableUrl(named ? [named] : [...own, ...live], via);
  if (server === undefined) throw noServerError(id);
  const text = await askServer(directory, id, (node) => calls.call(readKubeconfig, { node, id }, context));
  const admin = { ...(await parseKubeconfig(text)), server };
  if (servers.length === 1) return formatKubeconfig(id, admin);

  const host = new URL(server).hostname.replace(/^\[|\]$/g, "");
  const reached = live.find(({ address, tlsNames }) => address === host || tlsNames.includes(host));
  const isWorthTrying = failover || components.addressSetup.canMove();
  const best = isWorthTrying && reached ? await chooseProxy(components, { host, named: reached }) : undefined;
  const proxy = failover ? best : undefined;
  const spareServers = servers.flatMap(({ record: { address, adopted, kubeName } }) =>
    // A member writes its own address, and could otherwise add lines to the file.
    address === null || !isIPv4(address)
      ? []
      : [{ name: kubeName, server: urlOf(address, adopted?.apiPort) }],
  );
  const routes = { proxy: proxy && { url: proxy.url, tlsName: COMMON_TLS_NAME }, spareServers };
  return `${failoverComment(host, proxy, best?.isShared === true)}${formatKubeconfig(id, admin, routes)}`;
}

function failoverComment(host: string, proxy: Proxy | undefined, canFailOver: boolean): string {
  if (proxy?.isShared) return "# This file keeps working when a server is down.\n";
  const advice = canFailOver
    ? `For automatic failover, use "pictl clusters kubeconfig --failover" on a computer that reaches the nodes' web port directly.`
    : 'Automatic failover first needs a virtual address on your network, with keepalived on at least two nodes: see "pictl mesh address get".';
  const needed = proxy === undefined ? `K3s on ${host}` : host;
  return `# Warning: While ${needed} is down, this kubeconfig works only with its other contexts. ${advice}\n`;
}

/** The best proxy that works now. Each is tried, since keepalived may be missing, or another mesh may have the shared name. */
async function chooseProxy(
  components: Components,
  { host, named }: { readonly host: string; readonly named: KubeNodeRecord },
): Promise<Proxy | undefined> {
  const { addressSetup, apiUrlsOf, isSimulated, virtualAddress } = components;
  const { address, cluster, node } = named;
  const apiUrl = URL.parse(apiUrlsOf(node)[0] ?? "");
  if (apiUrl === null || address === null || isOutsideName(host)) return undefined;
  const urlAt = (at: string): string =>
    `http://${cluster.id}:${tunnelPassword(named)}@${urlHost(at)}:${apiUrl.port || 443}`;
  const shared = isSimulated
    ? []
    : sharedHosts({ host, address }, addressSetup.canMove() ? virtualAddress() : undefined);
  const [isOwnWorking, ...areWorking] = await Promise.all(
    [address, ...shared].map((each) => opensTunnel(urlAt(each))),
  );
  const working = shared.find((_, index) => areWorking[index]);
  if (working !== undefined) return { url: urlAt(working), isShared: true };
  return isOwnWorking ? { url: urlAt(host), isShared: false } : undefined;
}
