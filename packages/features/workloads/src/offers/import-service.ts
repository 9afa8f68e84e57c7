// The target cluster's side of an offer: a Service without a selector, whose endpoints are the source's node ports.
import { type Choice, chooseAddresses, type Reachability } from "./choose-addresses.ts";
import type { ClusterObjects } from "./export-service.ts";
import type { ServiceSpec, SliceContent } from "./kube-types.ts";
import { type Offer } from "./offer-store.ts";
import { nameOf, type ObjectWriter, ownerOf, Refusal, slicesOf } from "./owned-objects.ts";
import type { PortChecks } from "./port-checks.ts";
import { type ExportReport, entryFor, type ImportReport, type Report } from "./reports.ts";

export interface ImportFacts extends Omit<Reachability, "inUse" | "network"> {
  /** The source cluster's newest report, if there is one. */
  readonly source: Report | undefined;
  readonly checks: Pick<PortChecks, "stateOf">;
  readonly writer: ObjectWriter;
}

type Verdict = Pick<ImportReport, "message" | "state">;

export function importReport(
  offer: Offer,
  verdict: Verdict,
  addresses: readonly string[] = [],
): ImportReport {
  return { offer: offer.key, version: offer.version, ...verdict, addresses: [...addresses] };
}

/** Gives an offer its name in this cluster. @throws KubeError, unless only a user can solve the problem */
export async function importService(
  offer: Offer,
  objects: ClusterObjects,
  facts: ImportFacts,
): Promise<ImportReport> {
  const { source, writer } = facts;
  const { name, namespace } = offer.target;
  const exported = entryFor(source?.exports, offer);
  const slices = slicesOf(offer.target, objects.slices).filter(
    (slice) => ownerOf(slice)?.version === offer.version,
  );
  const inUse = slices.flatMap(({ endpoints }) => endpoints ?? []).flatMap(({ addresses }) => addresses);
  // The Service outlives a missing source, because pods remember its cluster IP.
  writer.keep(
    offer,
    objects.services.find(({ metadata }) => nameOf(metadata) === nameOf(offer.target)),
  );

  if (source === undefined || exported === undefined) {
    for (const slice of slices) writer.keep(offer, slice);
    return importReport(
      offer,
      { state: "pending", message: `Waiting for cluster ${offer.source.cluster.id}` },
      inUse,
    );
  }
  if (exported.ports.length === 0)
    return importReport(offer, { state: "failing", message: exported.problem });

  const serving = source.nodes.filter((node) => exported.nodes.includes(node.name));
  const choice = chooseAddresses(serving, { ...facts, inUse, network: offer.network });
  try {
    const service = await writer.service(offer, { namespace, name }, serviceSpec(exported));
    await writer.slices(offer, service, [sliceContent(exported, choice)]);
  } catch (error) {
    if (error instanceof Refusal) return importReport(offer, { state: "failing", message: error.message });
    throw error;
  }
  return importReport(offer, verdictOf(offer, exported, { ...choice, ...facts }), choice.addresses);
}

function serviceSpec({ ports, sessionAffinity }: ExportReport): ServiceSpec {
  return {
    type: "ClusterIP",
    ports: ports.map(({ appProtocol, name, port, protocol }) => ({
      name,
      protocol,
      appProtocol,
      port,
      targetPort: port,
    })),
    sessionAffinity,
    internalTrafficPolicy: "Cluster",
  };
}

function sliceContent({ ports }: ExportReport, { addresses }: Choice): SliceContent {
  return {
    ports: ports.map(({ name = "", nodePort, protocol }) => ({ name, protocol, port: nodePort })),
    endpoints: addresses.map((address) => ({ addresses: [address], conditions: { ready: true } })),
  };
}

function verdictOf(
  { network, source }: Offer,
  { ports, problem, waitsFor }: ExportReport,
  { addresses, checks, isCutOff }: Choice & Pick<ImportFacts, "checks">,
): Verdict {
  const nodes = `the nodes of cluster ${source.cluster.id} that serve it`;
  if (problem !== null) return { state: "failing", message: problem };
  if (waitsFor !== undefined)
    return {
      state: "pending",
      message: `Waiting for ${waitsFor.join(", ") || `cluster ${source.cluster.id}`} to filter its ports`,
    };
  if (addresses.length === 0) {
    const message = `None of ${nodes} has ${network === null ? "a usable IPv4 address" : `an address in ${network}`}`;
    return { state: "failing", message };
  }
  if (isCutOff)
    return { state: "unknown", message: `The mesh has lost all ${nodes}. Traffic still goes to them` };

  // UDP cannot be checked without speaking the Service's protocol.
  const port = ports.find(({ protocol }) => protocol === "TCP")?.nodePort;
  if (port === undefined) return { state: "working", message: null };
  const states = addresses.map((address) => checks.stateOf(address, port));
  const closed = addresses.filter((_, index) => states[index] === "closed");
  if (closed.length > 0) {
    const message = `Port ${port} of ${closed.join(", ")} accepts no connections. Check the Service's target port, firewalls and the VPN`;
    return { state: "failing", message };
  }
  return states.includes("open")
    ? { state: "working", message: null }
    : { state: "pending", message: "Trying to connect" };
}
