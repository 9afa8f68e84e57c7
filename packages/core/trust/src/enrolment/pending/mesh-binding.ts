import { SerialQueue } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { type JoinTokenSecret, type NodeKey, publicKeyOfSeed, toBase64Url } from "../../crypto/index.ts";
import type { Envelope } from "../../statements/statements.ts";
import { type TrustView, verifyAll } from "../../statements/view.ts";

/** Ensures that an unclaimed node joins exactly one mesh, once, even under concurrent requests. */
export class MeshBinding {
  #meshId: string | undefined;
  readonly #turns = new SerialQueue();

  get meshId(): string | undefined {
    return this.#meshId;
  }

  /**
   * Call before processing an admission request.
   *
   * @throws MeshError ALREADY_EXISTS if the node belongs to this mesh, FAILED_PRECONDITION if to another
   */
  check(meshId: string): void {
    if (this.#meshId === undefined) return;
    if (this.#meshId !== meshId) throw alreadyMember();
    throw new MeshError("ALREADY_EXISTS", "This node is already a member of the mesh");
  }

  /**
   * Makes the node a member. Concurrent calls wait, and succeed if the node has joined the same mesh.
   *
   * @param store persists the membership atomically; its errors propagate and leave nothing changed
   * @returns whether this call performed the join
   * @throws MeshError FAILED_PRECONDITION if the node belongs to another mesh
   */
  join(meshId: string, store: () => Promise<void>): Promise<boolean> {
    return this.#turns.run(async () => {
      if (this.#meshId === meshId) return false;
      if (this.#meshId !== undefined) throw alreadyMember();
      await store();
      this.#meshId = meshId;
      return true;
    });
  }

  /**
   * Creates a mesh with this node as a member.
   *
   * @param create creates and stores the mesh, and resolves to its id
   * @throws MeshError FAILED_PRECONDITION if the node already belongs to a mesh
   */
  create(create: () => Promise<string>): Promise<string> {
    return this.#turns.run(async () => {
      if (this.#meshId !== undefined) throw alreadyMember();
      this.#meshId = await create();
      return this.#meshId;
    });
  }
}

export function alreadyMember(): MeshError {
  return new MeshError("FAILED_PRECONDITION", "This node is already a member of a mesh");
}

/**
 * Verifies the statements of an admission, from the mesh id to this node's entry.
 *
 * @param meshId the id authenticated by the set-up code or the join token
 * @param token the join token, if it is what admits the node; the authority must have signed its key
 * @returns the statements to store, and what follows from them
 * @throws MeshError FAILED_PRECONDITION if verification fails
 */
export function verifyAdmission(
  meshId: string,
  envelopes: readonly Envelope[],
  nodeKey: NodeKey,
  token: JoinTokenSecret | undefined,
): { readonly envelopes: readonly Envelope[]; readonly view: TrustView } {
  const { view, envelopes: standing } = verifyAll(envelopes, meshId);
  const member = view.members.get(nodeKey.node);
  if (member === undefined) throw refused("it has no valid entry for this node");
  if (member.boxKey !== toBase64Url(nodeKey.box.publicKey))
    throw refused("its entry for this node has a different key");
  if (token !== undefined) {
    if (view.joinTokens.get(token.id)?.publicKey !== toBase64Url(publicKeyOfSeed(token.seed))) {
      throw refused("its authority has not signed this node's join token");
    }
    if (member.admittedBy.token !== token.id)
      throw refused("this node was admitted with a different join token");
  }
  return { envelopes: standing, view };
}

function refused(why: string): MeshError {
  return new MeshError("FAILED_PRECONDITION", `This node refused to join the mesh: ${why}`);
}
