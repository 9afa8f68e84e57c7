import type { MeshContext } from "@pi-controller/feature";
import type { Operations } from "@pi-controller/operations";
import type { MeshNodes, Procedures, UserEvidence } from "@pi-controller/procedures";
import { announcementsCollection, boardsCollection } from "@pi-controller/roster";
import { ulidFactory } from "@pi-controller/runtime";
import type { FeatureManifest } from "../config/feature-manifest.ts";
import type { CorePorts } from "./feature-ports.ts";
import type { MeshState, MeshStateComponents } from "./mesh-state.ts";

type Place = CorePorts["place"];

export interface MeshContextComponents
  extends Pick<MeshStateComponents, "component" | "gossip" | "network" | "signer" | "trust">,
    Pick<MeshState, "documents" | "events" | "nodes"> {
  readonly caughtUp: Promise<void>;
  readonly isCardChanged: boolean;
  readonly evidence: UserEvidence;
  readonly meshNodes: MeshNodes;
  readonly operations: Operations;
  readonly procedures: Procedures;
  readonly place: Place;
  /** Called only after the features exist. */
  readonly recoveryKeys: () => CorePorts["recoveryKeys"];
}

/** Creates the context of the feature that has this manifest. */
export type MeshContextFactory = <Declared extends FeatureManifest>(
  manifest: Declared,
) => MeshContext<Declared>;

export function meshContextFactory(components: MeshContextComponents, bootEpoch: number): MeshContextFactory {
  const { component, documents, events, evidence, gossip, meshNodes, network, procedures, signer, trust } =
    components;
  return (manifest) => ({
    ...component(manifest.name),
    newId: ulidFactory(component(manifest.name)),
    now: () => trust.now(),
    ...components.place,
    bootEpoch,
    isCardChanged: components.isCardChanged,
    nodes: { ...meshNodes, self: network.self, isAlive: (id) => meshNodes.stateOf(id) === "alive" },
    membership: meshNodes,
    roster: components.nodes,
    boardOf: (node) => documents.node(node).collection(boardsCollection).get(node)?.board,
    siteOf: (node) => components.nodes.siteOf(node),
    apiUrlsOf: (node) => documents.mesh.collection(announcementsCollection).get(node)?.apiUrls ?? [],
    documents,
    documentSync: documents,
    caughtUp: components.caughtUp,
    network,
    gossip,
    events: events.of(manifest),
    calls: procedures,
    feeds: procedures,
    operations: components.operations,
    trust,
    recoveryKeys: {
      kits: () => components.recoveryKeys().kits(),
      observe: (listener) => components.recoveryKeys().observe(listener),
      wrap: (key, subject) => components.recoveryKeys().wrap(key, subject),
    },
    signer,
    evidence,
  });
}

/** Features get their contexts before those that keep the time zone and location exist, so these are looked up at each use. */
export function deferredPlace(place: () => Place): Place {
  return {
    timeZone: () => place().timeZone(),
    location: () => place().location(),
    observePlace: (listener) => place().observePlace(listener),
  };
}
