import type { MessageInitShape } from "@bufbuild/protobuf";
import type { Sections, TopologyChange } from "@pi-controller/topology/contract";
import { toEnum, toValue } from "../convert.ts";
import { NodeStateSchema } from "../generated/pi_controller/v1/common_pb.ts";
import type {
  ClusterStateSchema,
  FlagSchema,
  NodeSchema,
} from "../generated/pi_controller/v1/control_plane_pb.ts";

type Item<Section extends "nodes" | "flags"> = NonNullable<Sections[Section]>[number];

const SECTIONS = ["nodes", "ring", "locks", "flags"] as const;

/** Names the sections that are null, which Protocol Buffers cannot tell from those that are left out. */
export function unavailableSections(sections: Omit<TopologyChange, "version">): string[] {
  return SECTIONS.filter((name) => sections[name] === null);
}

/** Translates a snapshot, or the sections of it that have changed. */
export function clusterStateOf(
  topology: TopologyChange,
  unavailable = unavailableSections(topology),
): MessageInitShape<typeof ClusterStateSchema> {
  const { flags, locks, nodes, ring, version } = topology;
  return {
    version,
    ...(nodes && { nodes: { items: nodes.map(nodeOf) } }),
    ...(ring && { ring }),
    ...(locks && { locks: { items: locks.map((lock) => ({ ...lock, token: BigInt(lock.token) })) } }),
    ...(flags && { flags: { items: flags.map(flagOf) } }),
    unavailable,
  };
}

export function nodeOf({
  apiUrls,
  id,
  labels,
  name,
  state,
}: Item<"nodes">): MessageInitShape<typeof NodeSchema> {
  return { id, name, state: toEnum(NodeStateSchema, state), labels, apiUrls };
}

function flagOf({
  name,
  overrides,
  revision,
  type,
  value,
}: Item<"flags">): MessageInitShape<typeof FlagSchema> {
  return {
    name,
    type,
    value: toValue(value),
    overrides: overrides.map(({ labels = "", node = "", value }) => ({
      node,
      labels,
      value: toValue(value),
    })),
    revision: BigInt(revision),
  };
}
