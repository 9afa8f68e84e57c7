import type { Handover, HandoverRequest, Task } from "@pi-controller/feature/recovery";
import type { Procedures } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import type { ClusterNode } from "../ports.ts";
import { WIRING_KEY } from "./kinds.ts";
import { handOverWiring, inspectWiring, type WiringQuery, type WiringReport } from "./procedures.ts";

/** The plan must stay readable, and fit into its signed record. */
const MAX_NAMED = 20;
const ASK_WITHIN_MS = 10_000;

const placeSchema = z.object({ cluster: z.string(), kubeName: z.string() });
type Place = z.infer<typeof placeSchema>;

/** A cluster of the mesh, or one in which peers run as pods. */
export interface KnownCluster {
  readonly id: string;
  readonly nodes: readonly ClusterNode[];
}

export interface WiringHandoverComponents {
  readonly clusters: () => readonly KnownCluster[];
  readonly calls: Pick<Procedures, "call">;
  readonly isAlive: (node: NodeId) => boolean;
  readonly nameOf: (node: NodeId) => string;
}

interface Finding {
  readonly cluster: KnownCluster;
  /** `silent` if no server has answered. */
  readonly report: WiringReport | "silent";
  readonly ask: <T>(call: (query: WiringQuery) => Promise<T>) => Promise<T>;
}

/** Gives the new node the old one's wiring in Kubernetes, and with it its pin objects, workloads and Node settings. */
export function wiringHandover(components: WiringHandoverComponents): Handover<Place> {
  const { calls, clusters } = components;
  return {
    name: "wiring",
    schema: placeSchema,
    save: (node) =>
      clusters().flatMap(({ id, nodes }) =>
        nodes.filter((each) => each.node === node).map(({ kubeName }) => ({ cluster: id, kubeName })),
      )[0],
    async tasks(request, place) {
      const { call, newNode, oldName } = request;
      return (await findAll(components, request, place)).map(
        ({ ask, cluster: { id } }): Task => ({
          key: id,
          title: `Take over the wiring and Node settings of ${oldName} in cluster ${id}`,
          async run() {
            await ask((query) => calls.call(handOverWiring, { ...query, newNode }, call));
          },
        }),
      );
    },
    async remarks(request, place) {
      const { keepName, newNode, oldName } = request;
      return (await findAll(components, request, place)).flatMap(({ cluster, report }) => {
        const joined = cluster.nodes.find(({ node }) => node === newNode)?.kubeName;
        return remarksOn(cluster.id, report, joined ?? (keepName ? components.nameOf(newNode) : oldName));
      });
    },
  };
}

/** Asks every cluster, because a dead node may have been removed from its own before it was replaced. */
async function findAll(
  components: WiringHandoverComponents,
  { call, oldNode }: HandoverRequest,
  place: Place | undefined,
): Promise<Finding[]> {
  const { calls, clusters, isAlive } = components;
  const findings = clusters().map(async (cluster): Promise<Finding[]> => {
    const { id, nodes } = cluster;
    const isOwn = place?.cluster === id;
    const servers = nodes
      .filter(({ node, role }) => role !== "agent" && node !== oldNode)
      .map(({ node }) => node);
    const query = { id, oldNode, ...(isOwn && { oldKubeName: place.kubeName }) };
    const ask: Finding["ask"] = (work) =>
      askAny(servers.filter(isAlive), id, (node) => work({ ...query, node }));
    try {
      const report = await ask((input) =>
        calls.call(inspectWiring, input, { ...call, timeoutMs: ASK_WITHIN_MS }),
      );
      return report === null ? [] : [{ cluster, ask, report }];
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      return isOwn ? [{ cluster, ask, report: "silent" }] : [];
    }
  });
  return (await Promise.all(findings)).flat();
}

/** @throws MeshError of the last server if none succeeds */
async function askAny<T>(
  servers: readonly NodeId[],
  id: string,
  ask: (node: NodeId) => Promise<T>,
): Promise<T> {
  let failure = new MeshError("UNAVAILABLE", `No server of cluster ${id} is responding`);
  for (const server of servers) {
    try {
      return await ask(server);
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      failure = error;
    }
  }
  throw failure;
}

/** @param newName the new node's name in Kubernetes */
function remarksOn(id: string, report: Finding["report"], newName: string): string[] {
  if (report === "silent")
    return [
      `Cluster ${id} does not answer, so this plan cannot list the workloads that select the old node.`,
    ];
  const { hostname, lonePods, selectingId, selectingName, settings, volumes } = report;
  const stranded = [...(hostname === newName ? [] : selectingName), ...selectingId];
  const remark = (names: readonly string[], sentence: (list: string) => string): string[] => {
    const more = names.length > MAX_NAMED ? [`and ${names.length - MAX_NAMED} more`] : [];
    return names.length === 0 ? [] : [sentence([...names.slice(0, MAX_NAMED), ...more].join(", "))];
  };
  return [
    `In cluster ${id}, the pin objects of ${hostname}, and workloads that have used its pins, move to ${newName}.`,
    ...remark(settings, (list) => `The Node ${newName} inherits: ${list}.`),
    ...remark(
      stranded,
      (list) =>
        `These select the old node by its name or id, and cannot follow: ${list}. Make them select ${newName}, or its label ${WIRING_KEY}, which survives a replacement.`,
    ),
    ...remark(lonePods, (list) => `These pods have no controller, so create them again: ${list}.`),
    ...remark(
      volumes,
      (list) =>
        `These volumes were on ${hostname}, and cannot follow: ${list}. Delete their claims and pods, and restore their data.`,
    ),
  ];
}
