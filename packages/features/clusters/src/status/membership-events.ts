// Each peer derives these events from the records, instead of the steps emitting them. So each change is logged once, even if a step
// is repeated, and even if the node cannot report it because it is down or revoked.
import type { Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { ClusterDirectory } from "../cluster-directory.ts";
import type { ClustersComponents } from "../ports.ts";
import { type KubeNodeRecord, observeClusters, observeKubeNodeRecord } from "../records.ts";
import { findRemovalNotice, removalNoticesCollection } from "../removal-notices.ts";

export interface MembershipComponents
  extends Pick<ClustersComponents, "documents" | "events" | "nodes" | "trust"> {
  readonly directory: Pick<ClusterDirectory, "clusterOf" | "recordOf">;
}

interface Member {
  readonly record: KubeNodeRecord;
  /** Kept, because a revoked node has no name by the time it is reported. */
  readonly name: string;
}

/**
 * Emits an event whenever a node becomes a member of a cluster, or stops being one.
 *
 * @param options.hadClusters false if the first cluster has only just appeared, so that its present members are new too
 */
export function reportMembership(
  components: MembershipComponents,
  options: { readonly hadClusters: boolean },
): Unsubscribe {
  const { directory, documents, events, nodes, trust } = components;
  const watched = new Map<NodeId, Unsubscribe>();
  /** Memberships that a notice has ended. The notice's deletion may arrive before that of the node's own record. */
  const removed = new Map<NodeId, string>();
  let members = options.hadClusters ? readMembers() : new Map<string, Member>();

  function readMembers(): Map<string, Member> {
    const records = nodes
      .all()
      .filter((node) => directory.clusterOf(node) !== undefined)
      .map((node) => ({ ...directory.recordOf(node), node }))
      .filter((record) => record.state === "member" && removed.get(record.node) !== keyOf(record));
    return new Map(records.map((record) => [keyOf(record), { record, name: nodes.nameOf(record.node) }]));
  }

  function compare(): void {
    const before = members;
    members = readMembers();
    for (const [key, member] of before) {
      if (members.has(key)) continue;
      if (findRemovalNotice(documents, member.record) !== undefined) removed.set(member.record.node, key);
      emit("kubernetes.node.left", member);
    }
    for (const [key, member] of members) if (!before.has(key)) emit("kubernetes.node.joined", member);
  }

  function emit(type: "kubernetes.node.joined" | "kubernetes.node.left", { name, record }: Member): void {
    events.emit(type, { node: record.node, data: { cluster: record.cluster.id, name, role: record.role } });
  }

  function watchNodes(): void {
    const all = new Set(nodes.all());
    for (const [node, unsubscribe] of watched) {
      if (all.has(node)) continue;
      unsubscribe();
      watched.delete(node);
      removed.delete(node);
    }
    for (const node of all) {
      if (!watched.has(node)) watched.set(node, observeKubeNodeRecord(documents.node(node), compare));
    }
    compare();
  }

  const subscriptions = [
    trust.observe(watchNodes),
    observeClusters(documents.mesh, compare),
    documents.mesh.collection(removalNoticesCollection).observe(compare),
  ];
  watchNodes();
  return () => {
    for (const unsubscribe of [...subscriptions, ...watched.values()]) unsubscribe();
  };
}

/** Tells a membership from a later one of the same node. */
function keyOf({ addedBy, cluster, node }: KubeNodeRecord): string {
  return [node, cluster.uid, addedBy].join(" ");
}
