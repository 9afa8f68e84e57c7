// A stolen node can sign for the users who have logged in on it, so no job outlives the node on which it was signed.
import { MeshError } from "@pi-controller/schema";
import type { AcceptedJob } from "./model/definition.ts";
import type { SchedulerContext } from "./ports.ts";

type Context = Pick<SchedulerContext, "evidence">;

export const REVOKED =
  "the job was signed on a node that is no longer a member; resume it or submit it again";

export function isRevoked({ evidence }: Context, { signed }: AcceptedJob): boolean {
  return !evidence.recallIntent(signed.signature).isNodeMember;
}

/** @throws MeshError UNAUTHENTICATED */
export function demandNotRevoked(context: Context, job: AcceptedJob): void {
  if (isRevoked(context, job)) throw new MeshError("UNAUTHENTICATED", REVOKED);
}
