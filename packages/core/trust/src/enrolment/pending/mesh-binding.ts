import { SerialQueue } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { type JoinTokenSecret, type NodeKey, publicKeyOfSeed, toBase64Url } from "../../crypto/index.ts";
import { type MeshSecret, meshSecretContext } from "../../statements/building/mesh-secrets.ts";
import type { Envelope } from "../../statements/statements.ts";
import { type TrustView, verifyAll } from "../../statements/view.ts";

/** The one change of an unclaimed node: it becomes a member of one mesh, once, however many ask at the same time. */
export class MeshBinding {
  #meshId: string | undefined;
  readonly #turns = new SerialQueue();

  get meshId(): string | undefined {
    return this.#meshId;
  }

  /**
   * To be called before anybody's wish to take the node in is looked at.
   *
   * @throws MeshError ALREADY_EXISTS when the node belongs to this mesh, FAILED_PRECONDITION when to another
   */
  check(meshId: string): void {
    if (this.#meshId === undefined) return;
    if (this.#meshId !== meshId) throw alreadyMember();
    throw new MeshError("ALREADY_EXISTS", "This node is already a member of the mesh");
  }

  /**
   * Makes the node a member. Those who come meanwhile wait; when it is a member of the same mesh then, that is
   * what they wanted.
   *
   * @param store puts it on the disk, all or nothing; what it throws is thrown here, and nothing has changed
   * @returns whether it was this call that did it
   * @throws MeshError FAILED_PRECONDITION when the node belongs to another mesh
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
   * Makes a mesh with this node in it.
   *
   * @param create makes and stores it, and resolves to the id of the mesh
   * @throws MeshError FAILED_PRECONDITION when the node belongs to a mesh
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
 * Verifies what a member wants this node to be admitted with, from the id of the mesh down to the node's own entry
 * and the mesh secret, which it must be able to open.
 *
 * @param meshId what was proven: by the set-up code, or by the text of the join token
 * @param token the join token, when that is what admits it: the authority must have signed its key
 * @returns what is to be stored
 * @throws MeshError FAILED_PRECONDITION when anything of it does not verify, DATA_LOSS when the secret does not open
 */
export async function verifyAdmission(
  meshId: string,
  envelopes: readonly Envelope[],
  nodeKey: NodeKey,
  token: JoinTokenSecret | undefined,
): Promise<readonly Envelope[]> {
  const { view, envelopes: standing } = verifyAll(envelopes, meshId);
  const member = view.members.get(nodeKey.node);
  if (member === undefined) throw refused("it has no entry for this node that verifies");
  if (member.boxKey !== toBase64Url(nodeKey.box.publicKey))
    throw refused("its entry is for another key of this node");
  if (token !== undefined) {
    if (view.joinTokens.get(token.id)?.publicKey !== toBase64Url(publicKeyOfSeed(token.seed))) {
      throw refused("its authority has not signed this node's join token");
    }
    if (member.admittedBy.token !== token.id)
      throw refused("it is not this node's join token that admits it");
  }
  await ownMeshSecret(view, nodeKey);
  return standing;
}

function refused(why: string): MeshError {
  return new MeshError("FAILED_PRECONDITION", `This node does not join that mesh: ${why}`);
}

/** The newest mesh secret that this node was given. @throws MeshError FAILED_PRECONDITION when it has none */
export async function ownMeshSecret(
  view: Pick<TrustView, "meshSecrets">,
  { box, node }: Pick<NodeKey, "box" | "node">,
): Promise<MeshSecret> {
  const given = view.meshSecrets.get(node);
  if (given === undefined) {
    throw new MeshError("FAILED_PRECONDITION", "This node does not have the secret of the mesh yet");
  }
  const { epoch } = given;
  return { epoch, secret: await box.open(given.box, meshSecretContext(node, epoch)) };
}
