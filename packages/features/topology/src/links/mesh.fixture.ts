import type { FeatureContext } from "@pi-controller/feature";
import { type PeerParts, TestMesh } from "@pi-controller/feature/testing";
import { Connector, Membership, openGater } from "@pi-controller/mesh";
import type { LinkConditions } from "@pi-controller/mesh/simulated";
import type { NodeId } from "@pi-controller/schema";
import { manifest } from "../manifest.ts";
import { linksFeature } from "./feature.ts";
// Preloaded: the feature's lazy import takes real time, during which the virtual clock would run ahead.
import "./diagnostics.ts";

interface Options {
  readonly link?: Partial<LinkConditions>;
  /** Indexes of the peers whose answers the test supplies itself. */
  readonly withoutFeature?: readonly number[];
  /** Pairs in which a firewall blocks the first peer from dialling the second. */
  readonly blocked?: readonly (readonly [number, number])[];
  /** Also runs a real failure detector on each node. */
  readonly hasMembership?: boolean;
}

export type LinksMesh = TestMesh<typeof manifest, ReturnType<typeof createFeatures>>;

export const id = (index: number): NodeId => `node-${String(index).padStart(4, "0")}`;

/** Starts `size` nodes with real connectors, and gives them time to connect. */
export async function startMesh(size: number, options: Options = {}): Promise<LinksMesh> {
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context, peer) => createFeatures(context, peer, options),
    links: options.link ?? {},
    connectsNodes: false,
    syncsDocuments: false,
  });
  for (const [from, to] of options.blocked ?? []) mesh.network.links.blockDials(id(from), id(to));
  const ids = Array.from({ length: size }, (_, index) => id(index));
  await mesh.add(...ids.map((each) => ({ id: each, name: each.replace("node-0", "pi-") })));
  await mesh.clock.advance(5_000);
  return mesh;
}

function createFeatures(
  context: FeatureContext<typeof manifest>,
  { addressBook, network }: PeerParts,
  { hasMembership = false, withoutFeature = [] }: Options,
) {
  const components = { ...context, addressBook, gater: openGater, network };
  const members = () => context.nodes.all();
  const observeMembers = (listener: () => void) => context.membership.observe(listener);
  const connector = new Connector({ ...components, members, observeMembers, lookUpHost: async () => [] });
  const membership = hasMembership ? new Membership(components, { bootEpoch: 1 }) : undefined;
  return {
    core: { membership, services: membership === undefined ? [connector] : [connector, membership] },
    links: withoutFeature.map(id).includes(network.self) ? {} : linksFeature(context, { connector, network }),
  };
}
