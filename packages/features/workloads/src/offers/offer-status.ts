import type { ServiceOffer } from "../contract/index.ts";
import { type Offer, type OfferSide } from "./offer-store.ts";
import { entryFor, type Reports } from "./reports.ts";

/** How long after a change the clusters may take to report on it. It includes an election. */
const SETTLING_MS = 60_000;

type Status = Pick<ServiceOffer, "message" | "state">;

/** Combines what both clusters report about an offer. @param nowMs Unix time */
export function describeOffer(offer: Offer, reports: Reports, nowMs: number): ServiceOffer {
  const { network, source, target, updatedAt, updatedBy } = offer;
  const [ofSource, ofTarget] = [reports.of(source), reports.of(target)];
  const exported = entryFor(ofSource?.exports, offer);
  const imported = entryFor(ofTarget?.imports, offer);

  const status = (): Status => {
    for (const [side, report] of [
      [source, ofSource],
      [target, ofTarget],
    ] as const) {
      if (report?.isCurrent !== true && reports.hasOtherKey(side))
        return { state: "failing", message: `Cluster ${side.cluster.id} has a new key: set the offer again` };
    }
    if (ofSource?.isCurrent === true && exported?.problem)
      return { state: "failing", message: exported.problem };
    if (ofTarget?.isCurrent !== true || imported === undefined) return silenceOf(target);
    if (exported === undefined) return silenceOf(source);
    if (imported.state !== "working" || ofSource?.isCurrent === true) return imported;
    const message = `No server of cluster ${source.cluster.id} is reporting, so changes there are not followed`;
    return { state: "working", message };
  };
  const silenceOf = ({ cluster }: OfferSide): Status =>
    nowMs - Date.parse(updatedAt) < SETTLING_MS
      ? { state: "pending", message: `Waiting for cluster ${cluster.id}` }
      : { state: "unknown", message: `No server of cluster ${cluster.id} is reporting` };

  const { message, state } = status();
  return {
    cluster: source.cluster.id,
    namespace: source.namespace,
    service: source.name,
    to: target.cluster.id,
    toNamespace: target.namespace,
    toName: target.name,
    network,
    host: `${target.name}.${target.namespace}.svc`,
    state,
    message,
    ports: (exported?.ports ?? []).map(({ name, nodePort, port, protocol }) => ({
      name: name ?? null,
      protocol,
      port,
      nodePort,
    })),
    addresses: imported?.addresses ?? [],
    updatedAt,
    updatedBy,
  };
}
