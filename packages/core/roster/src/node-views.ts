import type { Documents } from "@pi-controller/document";
import type { AddressBook, Membership, MemberView, Network } from "@pi-controller/mesh";
import type { Clock } from "@pi-controller/runtime";
import {
  type MetricsSample,
  type NodeId,
  type NodeMachine,
  type NodeView,
  type RemoteValue,
  remoteValue,
} from "@pi-controller/schema";
import type { MetricsExchange } from "@pi-controller/telemetry";
import { announcementsCollection, boardsCollection } from "./collections.ts";
import type { NamedNode, NodeDirectory } from "./directory.ts";
import { hostOf } from "./host-address.ts";
import { isListed, type MembersPort } from "./ports.ts";

export interface NodeViewsComponents {
  readonly network: Pick<Network, "self">;
  readonly documents: Pick<Documents, "mesh" | "node">;
  readonly directory: NodeDirectory;
  readonly members: Pick<MembersPort, "has">;
  readonly membership: Pick<Membership, "isRemote" | "member">;
  readonly addressBook: Pick<AddressBook, "seenHostsOf">;
  readonly metrics: Pick<MetricsExchange, "last" | "staleAfterMs">;
  readonly clock: Clock;
  /** How far a node's clock is behind, in ms; negative if it is ahead, and 0 if it is correct or unknown. */
  readonly clockBehindByMs: (id: NodeId) => number;
  /** The machines that share a node's identity, if there are several. */
  readonly machinesOf?: ((id: NodeId) => readonly NodeMachine[]) | undefined;
}

export interface NodeViews {
  all(): NodeView[];
  view(record: NamedNode): NodeView;
  metrics(id: NodeId): RemoteValue<MetricsSample>;
  /** Where a node serves its API, as in its view. */
  apiOf(id: NodeId): Pick<NodeView, "apiUrls" | "remote">;
}

/** Builds node views from the documents, gossiped metrics and membership state. */
export function nodeViews(components: NodeViewsComponents): NodeViews {
  const { network, documents, members, membership, metrics, clock } = components;

  function all(): NodeView[] {
    return components.directory
      .all()
      .filter((record) => isListed(record, members))
      .map(view);
  }

  function view(record: NamedNode): NodeView {
    const announcement = documents.mesh.collection(announcementsCollection).get(record.id);
    const board = documents.node(record.id).collection(boardsCollection).get(record.id);
    const member = membership.member(record.id);
    const clockBehindByMs = components.clockBehindByMs(record.id);
    const machines = components.machinesOf?.(record.id) ?? [];
    const sample = metricsOf(record.id);
    const lastHeardMs = record.id === network.self ? clock.now() : lastHeardMsOf(member, sample.ageMs);
    return {
      ...record,
      self: record.id === network.self,
      membership: membershipOf(member),
      lastSeen: lastHeardMs === null ? null : new Date(lastHeardMs).toISOString(),
      addresses: [...(announcement?.addresses ?? [])],
      ...apiOf(record.id),
      version: announcement?.version ?? null,
      ...(announcement?.keysInTpm === true ? { keysInTpm: true } : {}),
      board: board?.board ?? null,
      metrics: sample,
      ...(clockBehindByMs === 0 ? {} : { clockBehindByMs }),
      ...(machines.length === 0 ? {} : { machines: [...machines] }),
    };
  }

  /** A remote node's other addresses may belong to machines at this site, so the one that is known to work comes first. */
  function apiOf(id: NodeId): Pick<NodeView, "apiUrls" | "remote"> {
    const apiUrls = [...(documents.mesh.collection(announcementsCollection).get(id)?.apiUrls ?? [])];
    if (!membership.isRemote(id)) return { apiUrls };
    const seen = components.addressBook.seenHostsOf(id).map((host) => hostOf(`/${host}`));
    const rank = (url: string) => {
      const index = seen.indexOf(hostOf(URL.parse(url)?.host ?? ""));
      return index === -1 ? seen.length : index;
    };
    return { apiUrls: apiUrls.sort((one, other) => rank(one) - rank(other)), remote: true };
  }

  /** Metrics are a sign of life too, and arrive more often than most members are probed. */
  function lastHeardMsOf(member: MemberView | undefined, metricsAgeMs: number | null): number | null {
    const probedMs = member?.lastHeardMs ?? null;
    return metricsAgeMs === null ? probedMs : Math.max(probedMs ?? 0, clock.now() - metricsAgeMs);
  }

  function metricsOf(id: NodeId): RemoteValue<MetricsSample> {
    const last = metrics.last(id);
    const heard = last && {
      value: last.sample,
      asOf: last.sample.time,
      ageMs: Math.max(0, Math.round(clock.monotonic() - last.receivedAtMs)),
    };
    return remoteValue(heard, membership.member(id)?.state ?? "unknown", metrics.staleAfterMs());
  }

  return { all, view, metrics: metricsOf, apiOf };
}

function membershipOf(member: MemberView | undefined): NodeView["membership"] {
  if (member === undefined) return { state: "unknown", since: null, incarnation: 0, bootEpoch: 0 };
  return {
    state: member.state,
    since: member.state === "unknown" ? null : new Date(member.sinceMs).toISOString(),
    incarnation: member.incarnation,
    bootEpoch: member.bootEpoch,
  };
}
