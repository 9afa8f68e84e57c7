import { Resolver } from "node:dns/promises";
import type { Caller } from "@pi-controller/cli-kit";
import { MESH_HOST_NAME } from "@pi-controller/schema";
import { opensTunnel } from "../access/check-proxy.ts";
import type { KubeconfigRequest } from "../access/user-kubeconfig.ts";
import { clusterKubeconfig, kubeconfigWarning } from "../contract/index.ts";

/** The network as `kubectl` on this computer sees it. */
interface KubectlNetwork {
  readonly mayResolve: (name: string) => Promise<boolean>;
  readonly opensTunnel: (proxyUrl: string) => Promise<boolean>;
}

/** Downloads the kubeconfig. With `failover`, it has the best proxy that works on this computer, if any does. */
export async function downloadKubeconfig(
  client: Caller,
  { failover = false, ...input }: KubeconfigRequest,
  network: KubectlNetwork = { mayResolve, opensTunnel },
): Promise<string> {
  const direct = await client.call(clusterKubeconfig, input);
  // A single server has no warning, and needs no proxy.
  if (!failover || kubeconfigWarning(direct) === undefined) return direct;
  const withProxy = async (via: string | undefined): Promise<string | undefined> => {
    const text = await client.call(clusterKubeconfig, { ...input, via, failover });
    const proxyUrl = /^ +proxy-url: (\S+)$/m.exec(text)?.[1];
    return proxyUrl !== undefined && (await network.opensTunnel(proxyUrl)) ? text : undefined;
  };
  const usual = (await withProxy(input.via)) ?? direct;
  if (input.via !== undefined || kubeconfigWarning(usual) === undefined) return usual;
  const named = (await network.mayResolve(MESH_HOST_NAME)) ? await withProxy(MESH_HOST_NAME) : undefined;
  return named !== undefined && kubeconfigWarning(named) === undefined ? named : usual;
}

/** On Linux, a static Go program asks only the servers in `resolv.conf`, of which systemd-resolved can answer for mDNS. */
async function mayResolve(name: string): Promise<boolean> {
  if (process.platform !== "linux") return true;
  const resolver = new Resolver({ timeout: 1_000, tries: 1 });
  if (!resolver.getServers().includes("127.0.0.53")) return false;
  return (await resolver.resolve4(name).catch(() => [])).length > 0;
}
