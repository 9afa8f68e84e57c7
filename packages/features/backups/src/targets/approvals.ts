import type { MeshContext } from "@pi-controller/feature";
import type { NodeId } from "@pi-controller/schema";
import type { TargetSpec } from "../contract/index.ts";
import { targetsCollection } from "../records.ts";
import type { TargetStore } from "./target-store.ts";

type Approval = Pick<TargetSpec, "id" | "node">;

export interface ApprovalsComponents extends Pick<MeshContext, "documents" | "nodes"> {
  readonly store: TargetStore;
}

/** A target as one node lists it. */
export interface TargetListing {
  readonly id: string;
  readonly node: NodeId;
  readonly isFolder: boolean;
  readonly isOnSystemDisk: boolean;
  /** Whether a user has added it on this very node. */
  readonly isApproved: boolean;
}

/**
 * Who has added which target. Any member can list one, and its node can read the backups of apps and volumes that go there,
 * so those follow only a user's signature. The mesh's own backups are encrypted before they leave, and need none.
 */
export class Approvals {
  readonly #components: ApprovalsComponents;

  constructor(components: ApprovalsComponents) {
    this.#components = components;
  }

  has({ id, node }: Approval): boolean {
    return this.nodesOf(id)[0] === node;
  }

  /** The nodes that may serve a target to apps; see `TargetStore.nodesOf`. */
  nodesOf(id: string): NodeId[] {
    const { store } = this.#components;
    const spec = store.resources.find(id)?.spec;
    return spec?.isApproved === true ? store.nodesOf(spec) : [];
  }

  /** The live standbys of a signed target, if apps may use none of them. @param node the one that makes its copies now */
  unusedStandbysOf({ id, node }: Approval): NodeId[] {
    const { documents, nodes } = this.#components;
    const listed = documents.node(node).collection(targetsCollection).get(id)?.standbys ?? [];
    const live = listed.filter((each) => nodes.all().includes(each) && nodes.isAlive(each));
    const allowed = this.nodesOf(id);
    return allowed.length === 0 || live.some((each) => allowed.includes(each)) ? [] : live;
  }

  /** The targets of a node that adding them again would sign, or sign more standbys for. */
  unsignedOn(node: NodeId): string[] {
    return this.#components.documents
      .node(node)
      .collection(targetsCollection)
      .all()
      .filter(
        ({ id, standbys = [] }) =>
          !this.has({ id, node }) || standbys.some((each) => !this.nodesOf(id).includes(each)),
      )
      .map(({ id }) => id);
  }

  /** Every member's records, so that none can hide a target by listing its id too. */
  listings(): TargetListing[] {
    const { documents, nodes, store } = this.#components;
    return nodes.all().flatMap((node) =>
      documents
        .node(node)
        .collection(targetsCollection)
        .all()
        .filter((record) => !store.isObsolete(record))
        .map(({ id, kind, mountPoint }) => ({
          ...{ id, node, isApproved: this.has({ id, node }) },
          isFolder: kind === "folder",
          isOnSystemDisk: kind === "folder" && mountPoint === undefined,
        })),
    );
  }
}
