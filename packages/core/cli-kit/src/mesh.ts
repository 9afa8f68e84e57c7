import type { NodeView } from "@pi-controller/schema";
import type { Caller } from "./caller.ts";
import type { NameLookup } from "./name-catalog.ts";

/** Port: the mesh that the user is logged in to. All methods throw MeshError. */
export interface Mesh extends Caller {
  readonly names: NameLookup;
  nodes(): Promise<readonly NodeView[]>;
  /** @returns the ids of the nodes that have all these labels. @throws MeshError NOT_FOUND if there are none */
  selectNodes(selector: readonly string[]): Promise<readonly string[]>;
  userName(): Promise<string | undefined>;
}
