import { hash } from "node:crypto";
import { isAbsolute } from "node:path";
import { canonicalJson, type Documents } from "@pi-controller/document";
import type { MeshContext } from "@pi-controller/feature";
import { SignedCollection, type SignedCollectionComponents } from "@pi-controller/feature/signed-collection";
import type { Signer } from "@pi-controller/feature/signing";
import type { Service } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { removeBackupTarget } from "../contract/index.ts";
import {
  type Approval,
  approvalsCollection,
  isRetired,
  MAX_STANDBYS,
  targetsCollection,
} from "../records.ts";

export interface ApprovalsComponents
  extends Omit<SignedCollectionComponents, "trust">,
    Pick<MeshContext, "calls" | "nodes" | "trust"> {
  readonly documents: Pick<Documents, "mesh" | "node">;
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
export class Approvals implements Service {
  readonly name = "approvals of backup targets";
  readonly records: SignedCollection<Approval>;
  readonly #components: ApprovalsComponents;
  #inEffect: readonly Approval[] = [];

  constructor(components: ApprovalsComponents) {
    const isListed = ({ id, node }: Approval): boolean =>
      this.listings().some((each) => each.id === id && each.node === node);
    this.#components = components;
    this.records = new SignedCollection<Approval>(components, {
      kind: "backup-target",
      collection: approvalsCollection,
      whenLapsed: "persists",
      digestOf: ({ id, node, place, standbys }) =>
        hash(
          "sha256",
          canonicalJson({ kind: "backup target", id, node, place, ...(standbys && { standbys }) }),
        ),
      parse: (record) => record,
      keyOf: ({ id }) => id,
      rightsOf: () => [{ verb: "update", resource: "backups" }],
      describe: ({ node, place }) => `Backup target ${place} on ${components.nodes.nameOf(node)}`,
      isObsolete: (approval) => !isListed(approval),
      removerOf: (approval, { inEffect }) =>
        inEffect.includes(approval) && isListed(approval)
          ? (call) =>
              components.calls.call(removeBackupTarget, { id: approval.id, node: approval.node }, call)
          : undefined,
    });
    this.records.observe(({ inEffect }) => {
      this.#inEffect = inEffect;
    });
  }

  async start(): Promise<void> {
    await this.records.start();
    await this.records.settled();
  }

  stop(): Promise<void> {
    return this.records.stop();
  }

  has({ id, node }: Pick<Approval, "id" | "node">): boolean {
    return this.#inEffect.some((each) => each.id === id && each.node === node);
  }

  /**
   * The members in the order in which they stand in where a signature names too few nodes: those that an admin has approved,
   * then those with a join token, each oldest first. It rests on signed admissions alone, so no document can move a member up.
   */
  substitutes(): NodeId[] {
    const { nodes, trust } = this.#components;
    const rank = (node: NodeId): string => {
      const member = trust.view.members.get(node);
      // The sponsor of a token's node chooses the date.
      return `${member?.admittedBy.kind === "authority" ? 0 : 1} ${member?.issuedAt} ${node}`;
    };
    return nodes.all().toSorted((one, other) => (rank(one) < rank(other) ? -1 : 1));
  }

  /** The nodes that may serve a target to apps: its own, its signed standbys, and substitutes for those that a server lacks. */
  nodesOf(id: string): NodeId[] {
    const approval = this.#inEffect.find((each) => each.id === id);
    if (approval === undefined) return [];
    const { node, place, standbys = [] } = approval;
    // Only the place is signed, so the kind cannot tell a folder.
    if (isAbsolute(place)) return [node];
    const members = this.substitutes().filter((each) => each !== node);
    const signed = standbys.filter((each) => members.includes(each));
    return [node, ...[...new Set([...signed, ...members])].slice(0, MAX_STANDBYS)];
  }

  /** The live standbys of a signed target, if apps may use none of them. @param node the one that makes its copies now */
  unusedStandbysOf({ id, node }: Pick<Approval, "id" | "node">): NodeId[] {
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
    const { documents, nodes } = this.#components;
    return nodes.all().flatMap((node) =>
      documents
        .node(node)
        .collection(targetsCollection)
        .all()
        .filter((record) => !isRetired(documents.mesh, record))
        .map(({ id, kind, mountPoint }) => ({
          ...{ id, node, isApproved: this.has({ id, node }) },
          isFolder: kind === "folder",
          isOnSystemDisk: kind === "folder" && mountPoint === undefined,
        })),
    );
  }

  /** A login that cannot sign, such as a JWT, still adds a target for the mesh's own backups. A problem then says what is left. */
  async add(approval: Omit<Approval, "signature">, signer: Signer): Promise<void> {
    try {
      await this.records.put(approval, signer);
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      this.#components.logger.warn({ error, target: approval.id }, "Could not sign a backup target");
    }
    await this.records.settled();
  }
}
