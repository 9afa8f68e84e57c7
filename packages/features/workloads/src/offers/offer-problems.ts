import type { Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import { clusterOutageKey } from "@pi-controller/kube/failures";
import { type ServiceOffer, serviceOffers } from "../contract/index.ts";

/** The offers that fail, or that a cluster has stopped reporting on. */
export function offerProblems(offers: readonly ServiceOffer[]): Problem[] {
  return offers.filter(({ state }) => state === "failing" || state === "unknown").map(problemOf);
}

function problemOf(offer: ServiceOffer): Problem {
  const { cluster, message, namespace, service, state, to } = offer;
  const claim = state === "failing" ? "cannot" : "may be unable to";
  return {
    key: `offer ${serviceOffers.nameOf(offer)}`,
    severity: "warning",
    title: `Cluster ${to} ${claim} call ${namespace}/${service} of cluster ${cluster}`,
    text: asSentence(message ?? ""),
    remedy: "Check the Service, its pods and the network between the clusters, or withdraw the offer.",
    page: `clusters/${cluster}`,
    manual: "guides/workloads#call-a-service-of-another-cluster",
    right: { verb: "list", resource: "service-offers" },
    causes: [cluster, to].map(clusterOutageKey),
    isMeshWide: true,
  };
}
