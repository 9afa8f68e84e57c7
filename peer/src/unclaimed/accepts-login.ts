import { acceptsLoginClaim, type UnprivilegedAccess } from "@pi-controller/hosts";

export interface LoginSituation {
  readonly isSimulated: boolean;
  /** Whether the node is following its former mesh to one with new keys. */
  readonly isMoving: boolean;
}

/**
 * Whether the machine's own login may claim this node. Keys are replaced after a theft, and Raspberry Pi Imager writes the same
 * password hash to every card, so the thief could claim a node that is moving.
 */
export async function acceptsLogin(
  { isMoving, isSimulated }: LoginSituation,
  access: UnprivilegedAccess,
): Promise<boolean> {
  return !isSimulated && !isMoving && (await acceptsLoginClaim(access));
}
