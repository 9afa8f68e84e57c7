import { Resolver } from "node:dns/promises";
import type { Caller } from "@pi-controller/cli-kit";
import { MESH_HOST_NAME } from "@pi-controller/schema";
import { opensTunnel } from "../access/check-proxy.ts";
import { clusterKubeconfig, kubeconfigWarning } from "../contract/index.ts";

/** The network as `kubectl` on this computer sees it. */
interface KubectlNetwork {
  readonly mayResolve: (name: string) => Promise<boolean>;
  readonly opensTunnel: (proxyUrl: string) => Promise<boolean>;
}

/** Downloads a kubeconfig. If it would depend on one Pi, prefers one with the shared name, provided that it works here. */
export async function downloadKubeconfig(
  client: Caller,
  input: { readonly id: string; readonly via?: string | undefined },
  network: KubectlNetwork = { mayResolve, opensTunnel },
): Promise<string> {
  const plain = await client.call(clusterKubeconfig, input);
  if (input.via !== undefined || kubeconfigWarning(plain) === undefined) return plain;
  if (!(await network.mayResolve(MESH_HOST_NAME))) return plain;
  const named = await client.call(clusterKubeconfig, { ...input, via: MESH_HOST_NAME });
  const proxyUrl = /^ +proxy-url: (\S+)$/m.exec(named)?.[1];
  if (proxyUrl === undefined || kubeconfigWarning(named) !== undefined) return plain;
  return (await network.opensTunnel(proxyUrl)) ? named : plain;
}

/** On Linux, a static Go program asks only the servers in `resolv.conf`, of which systemd-resolved can answer for mDNS. */
async function mayResolve(name: string): Promise<boolean> {
  if (process.platform !== "linux") return true;
  const resolver = new Resolver({ timeout: 1_000, tries: 1 });
  if (!resolver.getServers().includes("127.0.0.53")) return false;
  return (await resolver.resolve4(name).catch(() => [])).length > 0;
}
