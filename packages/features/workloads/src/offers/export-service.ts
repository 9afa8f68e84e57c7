// The source cluster's side of an offer: a NodePort Service of our own beside the user's.
import type { EndpointSlice, KubeNode, KubeService } from "@pi-controller/kube/objects";
import { MAX_OFFERED_PORTS } from "../contract/index.ts";
import type { ServicePort, ServiceSpec, SliceContent } from "./kube-types.ts";
import { cannotFilter, isFilteredOn, isReady } from "./node-addresses.ts";
import { type Offer } from "./offer-store.ts";
import { nameOf, type ObjectWriter, ownerOf, Refusal, shortHash, slicesOf } from "./owned-objects.ts";
import type { ExportReport } from "./reports.ts";

/** More would add no resilience, and the report has to fit into one record. */
const MAX_SERVING_NODES = 16;
/**
 * Kubernetes chooses a node port only when it opens it. So a new port first leads to this target, which no pod has, and gets
 * the real one once the nodes filter it.
 */
const NOWHERE = "awaits-filter";

/** A cluster's objects, as last seen. */
export interface ClusterObjects {
  readonly services: readonly KubeService[];
  readonly slices: readonly EndpointSlice[];
  readonly nodes: readonly KubeNode[];
}

interface ExportFacts {
  /** How many more ports the cluster may offer. */
  readonly freePorts: number;
  /** The names of the nodes that run a peer. No others can filter a port. */
  readonly peers: readonly string[];
  readonly writer: ObjectWriter;
}

/** A report that exposes nothing. */
export function failedExport(offer: Offer, problem: string): ExportReport {
  return {
    offer: offer.key,
    version: offer.version,
    problem,
    ports: [],
    sessionAffinity: "None",
    nodes: [],
  };
}

/**
 * Exposes the Service of an offer on node ports.
 *
 * @throws KubeError, unless only a user can solve the problem
 */
export async function exportService(
  offer: Offer,
  objects: ClusterObjects,
  { freePorts, peers, writer }: ExportFacts,
): Promise<ExportReport> {
  const { cluster, name, namespace } = offer.source;
  const what = `${nameOf(offer.source)} in cluster ${cluster.id}`;
  const source = objects.services.find(({ metadata }) => nameOf(metadata) === nameOf(offer.source));
  if (source === undefined) return failedExport(offer, `There is no Service ${what}`);
  const obstacle = obstacleOf(source, freePorts);
  if (obstacle !== undefined) return failedExport(offer, `The Service ${what} ${obstacle}`);

  const slices = slicesOf(offer.source, objects.slices);
  const hasSelector = source.spec.selector !== undefined;
  const mirrorName = { namespace, name: `${name.slice(0, 40)}-offer-${shortHash(offer.key)}` };
  const before = objects.services.find(({ metadata }) => nameOf(metadata) === nameOf(mirrorName));
  const endpoints = slices.flatMap((slice) => slice.endpoints ?? []);
  const readyNodes = objects.nodes.filter(isReady);
  const withPeer = readyNodes.filter(({ metadata }) => peers.includes(metadata.name));
  const unfilteredOn = ({ nodePort = 0, protocol = "TCP" }: ServicePort): string[] =>
    withPeer.filter((node) => !isFilteredOn(node, nodePort, protocol)).map(({ metadata }) => metadata.name);
  // A pod counts before it is ready, so that the port closes before it leads there.
  const exposing = servingNodes(
    readyNodes.filter((node) => !withPeer.includes(node)),
    endpoints,
    hasSelector,
  );
  const mayOpen = exposing.length === 0 && !withPeer.some(cannotFilter);
  // The writer replaces a Service that gains or loses its selector, and with it the node ports.
  const allocated = (before?.spec.selector !== undefined) === hasSelector ? (before?.spec.ports ?? []) : [];
  const open = allocated.filter(
    (port) =>
      mayOpen &&
      port.nodePort !== undefined &&
      (port.targetPort !== NOWHERE || unfilteredOn(port).length === 0),
  );
  let mirror: KubeService;
  try {
    mirror = await writer.service(offer, mirrorName, mirrorSpec(source.spec, open));
    if (!hasSelector)
      await writer.slices(
        offer,
        mirror,
        slices.map((slice) => copyOf(slice, open)),
      );
  } catch (error) {
    if (error instanceof Refusal) return failedExport(offer, error.message);
    throw error;
  }

  const ready = endpoints.filter(({ conditions }) => conditions?.ready !== false);
  const nodes = servingNodes(readyNodes, ready, hasSelector);
  const held = mirror.spec.ports?.filter(({ targetPort }) => targetPort === NOWHERE) ?? [];
  return {
    offer: offer.key,
    version: offer.version,
    problem: problemOf(`The Service ${what}`, { exposing, hasSelector, nodes }),
    ports: (mirror.spec.ports ?? []).flatMap(({ appProtocol, name, nodePort, port, protocol = "TCP" }) =>
      nodePort !== undefined && isSupported(protocol)
        ? [{ name, protocol, appProtocol, port, nodePort }]
        : [],
    ),
    sessionAffinity: source.spec.sessionAffinity ?? "None",
    nodes,
    ...(held.length > 0 && {
      waitsFor: [...new Set(held.flatMap(unfilteredOn))].sort().slice(0, MAX_SERVING_NODES),
    }),
  };
}

/** The names of the nodes whose port leads to one of the endpoints. */
function servingNodes(
  nodes: readonly KubeNode[],
  endpoints: NonNullable<EndpointSlice["endpoints"]>,
  hasSelector: boolean,
): string[] {
  return nodes
    .map(({ metadata }) => metadata.name)
    .filter((node) => endpoints.some(({ nodeName }) => !hasSelector || nodeName === node))
    .sort()
    .slice(0, MAX_SERVING_NODES);
}

function problemOf(
  subject: string,
  {
    exposing,
    hasSelector,
    nodes,
  }: { exposing: readonly string[]; hasSelector: boolean; nodes: readonly string[] },
): string | null {
  const [exposed] = exposing;
  if (exposed !== undefined)
    return `${subject} would be open to all machines on ${exposed}. Add that node to the mesh and adopt it${hasSelector ? ", or keep the pods off it" : ""}`;
  return nodes.length > 0 ? null : `${subject} has no ready ${hasSelector ? "pod" : "endpoint"}`;
}

function isAmong(
  ports: readonly ServicePort[],
  { name, protocol }: Pick<ServicePort, "name" | "protocol">,
): boolean {
  return ports.some(
    (each) => (each.name ?? "") === (name ?? "") && (each.protocol ?? "TCP") === (protocol ?? "TCP"),
  );
}

function isSupported(protocol: string): protocol is "TCP" | "UDP" {
  return protocol === "TCP" || protocol === "UDP";
}

/** @returns the end of a sentence about the Service; undefined if it can be offered */
function obstacleOf(service: KubeService, freePorts: number): string | undefined {
  const { ports = [], type } = service.spec;
  // Two offers could otherwise send packets round in a circle.
  if (ownerOf(service) !== undefined) return "belongs to another offer. Offer the original instead";
  if (type === "ExternalName")
    return "is only a DNS alias (ExternalName). Create the same one in the other cluster";
  if (ports.length === 0) return "has no ports";
  if (!ports.every(({ protocol = "TCP" }) => isSupported(protocol)))
    return "has a port that is neither TCP nor UDP";
  if (ports.length > freePorts)
    return `would exceed the limit of ${MAX_OFFERED_PORTS} offered ports in a cluster`;
  return undefined;
}

function mirrorSpec(
  { ports, publishNotReadyAddresses, selector, sessionAffinity }: ServiceSpec,
  open: readonly ServicePort[],
): ServiceSpec {
  return {
    type: "NodePort",
    selector,
    ports: ports?.map(({ appProtocol, name, port, protocol, targetPort }) => ({
      name,
      protocol,
      appProtocol,
      port,
      targetPort: isAmong(open, { name, protocol }) ? targetPort : NOWHERE,
    })),
    sessionAffinity,
    publishNotReadyAddresses,
    // With `Cluster`, the surviving nodes would forward to a dead node's pods until Kubernetes gives up on it. Endpoints
    // that a user lists need not be on any node.
    externalTrafficPolicy: selector === undefined ? "Cluster" : "Local",
    internalTrafficPolicy: "Cluster",
  };
}

/** A Service without a selector ignores its target ports, so the ports that are not open yet are left out of its slices. */
function copyOf({ endpoints, ports }: SliceContent, open: readonly ServicePort[]): SliceContent {
  return {
    ports: (ports ?? []).filter((port) => isAmong(open, port)),
    endpoints: (endpoints ?? []).map(({ addresses, conditions }) => ({
      addresses,
      conditions: { ready: conditions?.ready !== false },
    })),
  };
}
