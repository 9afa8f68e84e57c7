import type { IdentityCheck } from "@pi-controller/identity";
import { type HostMesh, hostAnnouncer, type Mdns, type Network, pageAnnouncer } from "@pi-controller/mesh";
import { announcementsCollection } from "@pi-controller/roster";
import type { Service } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { NodeNames } from "@pi-controller/trust";
import type { Component } from "../context.ts";
import type { MemberCore } from "./core.ts";
import type { LocalNode } from "./local-node.ts";

export interface AnnouncerComponents {
  readonly component: Component;
  /** Undefined when mDNS is turned off. */
  readonly multicast: Mdns | undefined;
  readonly network: Pick<Network, "observe">;
  readonly core: Pick<MemberCore, "documents" | "membership" | "trust">;
  readonly names: NodeNames;
  readonly apiUrls: () => readonly string[];
  /** Called only after the member is assembled. */
  readonly identity: () => Pick<IdentityCheck, "meet">;
}

/** Creates the services that announce this member's web UI and the mesh's host name over mDNS. */
export function createAnnouncers(
  components: AnnouncerComponents,
  { runId, self }: Pick<LocalNode, "runId" | "self">,
): readonly Service[] {
  const { apiUrls, component, core, identity, multicast, names, network } = components;
  if (multicast === undefined) return [];
  const { trust } = core;
  return [
    pageAnnouncer(
      { mdns: multicast, network },
      {
        self,
        page: () => ({
          nodeName: names.nodeName(),
          meshName: trust.view.meshDisplayName ?? trust.view.meshName,
          urls: apiUrls(),
        }),
        observe: (listener) => names.observe(listener),
        duplicates: { run: runId, onFound: (urls) => identity().meet(urls) },
      },
    ),
    hostAnnouncer(
      { ...component("discovery"), mdns: multicast },
      { self, urls: apiUrls, mesh: hostNameCandidates(core, self) },
    ),
  ];
}

/** The other members that could answer for the mesh's host name. Those at other sites cannot, even if their addresses fit. */
export function hostNameCandidates(
  { documents, membership, trust }: AnnouncerComponents["core"],
  self: NodeId,
): HostMesh {
  const stateOf = (node: NodeId) => membership.member(node)?.state ?? "unknown";
  const announcements = documents.mesh.collection(announcementsCollection);
  return {
    alive: () =>
      [...membership.members().keys()]
        // A suspected member is usually still running, and keeps answering.
        .filter((node) => node !== self && ["alive", "suspect"].includes(stateOf(node)))
        .filter((node) => !membership.isRemote(node))
        .map((id) => ({ id, urls: announcements.get(id)?.apiUrls ?? [] })),
    knows: (node) =>
      // Membership forgets a revoked node, whose last claim would then pass for that of another mesh.
      trust.view.revocations.has(node) ||
      // A slow neighbour can seem remote. Once it is dead, its claim must not block the name until it expires.
      stateOf(node) === "dead" ||
      (stateOf(node) !== "unknown" && !membership.isRemote(node)),
    observe: (listener) => membership.observe(listener),
  };
}
