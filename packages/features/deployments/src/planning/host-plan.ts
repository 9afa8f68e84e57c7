import { type FunctionSpec, urlOf } from "../registry/model.ts";
import type { Findings, PlanCluster, PlanFacts } from "./facts.ts";
import { listed } from "./wording.ts";

/** @param clusters those that the deployment is planned on */
export function planHosts({ request, takenHosts }: PlanFacts, clusters: readonly PlanCluster[]): Findings {
  const hosts = request.functions.flatMap(({ host }) => host ?? []);
  if (hosts.length === 0) return {};
  // An ingress controller accepts a host twice, and sends its requests to either app.
  const obstacles = hosts.flatMap((host, index) => {
    const owner = hosts.indexOf(host) < index ? "another of its functions" : takenHosts.get(host);
    return owner === undefined ? [] : [`The host ${host} belongs to ${owner}. Choose another.`];
  });
  const unserved = clusters.filter(({ inspection }) => inspection?.hasIngressClass === false);
  const warnings = [
    `Anyone who can reach a node can open ${listed(hosts)}, without logging in to Pi-Controller.`,
    ...unserved.map(
      ({ id }) =>
        `Cluster ${id} has no ingress controller, such as Traefik. No host answers there until it has one.`,
    ),
    ...hosts
      .filter((host) => host.endsWith(".local"))
      .map(
        (host) => `No node announces ${host} by mDNS, and many computers do not look up .local names in DNS.`,
      ),
  ];
  return { obstacles, warnings };
}

export function hostSentences(spec: FunctionSpec, clusters: readonly PlanCluster[]): string[] {
  const url = urlOf(spec);
  if (url === undefined) return [];
  return [
    `Address: ${url}. Point that name at a node of ${clusters.map(({ id }) => id).join(" or ")} in your DNS.`,
  ];
}
