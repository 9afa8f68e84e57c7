// A signature shows that a user once wanted a standing job, but not that they still do. Only other members can say that.
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { AcceptedJob } from "./model/definition.ts";
import type { SchedulerContext } from "./ports.ts";
import type { SchedulerRpc } from "./scheduler-rpc.ts";

/** A revision this young is still spreading, and needs no confirmation. */
const FRESH_MS = 60_000;

export interface ConfirmationComponents extends Pick<SchedulerContext, "nodes" | "now"> {
  readonly peers: Pick<SchedulerRpc, "tryAsk">;
}

/**
 * Checks with the other members that a standing job has not been deleted, paused or replaced. More than half of them must
 * answer, so that a stolen node cannot confirm it alone.
 *
 * @throws MeshError FAILED_PRECONDITION if one has a newer revision; UNAVAILABLE if too few answer
 */
export async function confirmRevision(components: ConfirmationComponents, job: AcceptedJob): Promise<void> {
  const { nodes, now } = components;
  const others = nodes.all().filter((node) => node !== nodes.self);
  if (others.length === 0 || Math.abs(now() - job.submittedAtMs) < FRESH_MS) return;
  const answers = await Promise.all(others.map((node) => revisionAt(components, node, job.id)));
  const revisions = answers.filter((revision) => revision !== undefined);
  if (revisions.some((revision) => revision > job.revision))
    throw new MeshError("FAILED_PRECONDITION", `Another node has a newer revision of ${job.id}`);
  if (revisions.length <= others.length / 2)
    throw new MeshError("UNAVAILABLE", `Too few nodes responded to confirm that ${job.id} is up to date`);
}

/** @returns 0 if the node does not have the job; undefined if it does not answer */
async function revisionAt(
  { peers }: ConfirmationComponents,
  node: NodeId,
  job: string,
): Promise<number | undefined> {
  return (await peers.tryAsk(node, "jobs.status", { job }))?.revision;
}
