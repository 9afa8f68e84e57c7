// This feature's dependencies on other features and on the network. The peer connects them in `peer/src/wiring`.
import type { Connector, Network } from "@pi-controller/mesh";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { Sections } from "./contract/index.ts";

export interface TopologyPorts {
  /** Its `list` throws MeshError UNAVAILABLE while the locks are unknown. */
  readonly locks: Source<NonNullable<Sections["locks"]>[number]>;
  readonly flags: Source<NonNullable<Sections["flags"]>[number]>;
}

export interface Source<Item> {
  /** All items, whatever the user's rights. Fields that a snapshot does not show are ignored. */
  list(): readonly Item[] | Promise<readonly Item[]>;
  /** Calls back when the list may have changed. */
  observe(listener: () => void): Unsubscribe;
}

/** This node's direct connections, in more detail than a feature's context offers. */
export interface LinkPorts {
  readonly network: Pick<
    Network,
    "checkPort" | "dial" | "handle" | "isSilent" | "observe" | "request" | "self" | "status"
  >;
  readonly connector: Pick<Connector, "isNeeded" | "missingNeighbours">;
}
