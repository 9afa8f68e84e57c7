import type { CallContext } from "@pi-controller/procedures";
import type { SigningKey } from "@pi-controller/trust";
import type { PinRestores } from "../ports.ts";
import type { RestoreMeshComponents } from "../restore-mesh.ts";

/** This node as it will be in the mesh that replaces its present one: a new key, and an empty data directory. */
export interface NextMesh
  extends Omit<RestoreMeshComponents, "now" | "signer">,
    Pick<PinRestores, "activeStop"> {
  readonly formerAuthority: Pick<SigningKey, "sign">;
}

/** Port: takes this node to a mesh with new keys. Both methods need an admin's password. */
export interface Succession {
  /**
   * Lets `write` found the next mesh. If that succeeds, this node erases its present mesh a moment later, and starts in the new one.
   *
   * @throws MeshError UNAUTHENTICATED, PERMISSION_DENIED; FAILED_PRECONDITION if it is moving already; and what `write` throws
   */
  found<Result>(
    password: string,
    context: CallContext,
    write: (next: NextMesh) => Promise<Result>,
  ): Promise<Result>;
  /** Certifies the nodes that wait for it. @throws MeshError UNAUTHENTICATED, PERMISSION_DENIED */
  certify(password: string, context: CallContext): Promise<void>;
}
