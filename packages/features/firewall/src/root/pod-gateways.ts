// The pod network learns its nodes from Kubernetes, so the kernel knows those that the mesh does not, and the addresses in use.
import { isIP } from "node:net";
import type { UnprivilegedAccess } from "@pi-controller/hosts";
import * as z from "zod";

const forwardingSchema = z.array(z.object({ ifname: z.string().optional(), dst: z.string().optional() }));
const routesSchema = z.array(z.object({ dst: z.string().optional(), gateway: z.string().optional() }));

export interface PodGateways {
  /** The other ends of Flannel's VXLAN tunnels. */
  readonly tunnels: readonly string[];
  /** IPv4 routes, by the first address of their range. A network without tunnels has one to each node's pods. */
  readonly routes: readonly { readonly to: string; readonly via: string }[];
}

/** Empty while the pod network is down. */
export async function podGateways(access: Pick<UnprivilegedAccess, "run">): Promise<PodGateways> {
  const list = async (program: string, ...args: string[]): Promise<unknown> => {
    const { exitCode, stdout } = await access.run(program, ["-json", ...args]);
    return JSON.parse((exitCode === 0 && stdout.trim()) || "[]");
  };
  const entries = forwardingSchema.parse(await list("bridge", "fdb", "show"));
  const routes = routesSchema.parse(await list("ip", "-4", "route", "show"));
  return {
    tunnels: entries.flatMap(({ dst = "", ifname }) =>
      ifname?.startsWith("flannel") && isIP(dst) !== 0 ? [dst] : [],
    ),
    routes: routes.flatMap(({ dst = "", gateway }) => {
      const [to = ""] = dst.split("/");
      return gateway !== undefined && isIP(to) !== 0 ? [{ to, via: gateway }] : [];
    }),
  };
}
