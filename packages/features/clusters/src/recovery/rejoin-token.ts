import type { AskingNode, StepContext } from "@pi-controller/operations";
import { MeshError } from "@pi-controller/schema";
import type { ClusterKey } from "../records.ts";
import { ask, questions } from "../steps/questions.ts";
import type { NodeComponents, StepComponents } from "../steps/run-k3s.ts";
import { isAskedByServer } from "../tokens/rotation.ts";
import { passwordOf } from "../tokens/server-token.ts";
import { type RecoveryInput, recoveryInputSchema } from "./recovery-input.ts";

/** The token with which this server joins again. Its own may be lost with its data, or outdated by an unfinished rotation. */
export async function rejoinToken(
  { host, k3s }: StepComponents,
  { cluster, source }: RecoveryInput,
  context: StepContext,
): Promise<string> {
  const own = await host.serverToken().catch(() => undefined);
  if (own !== undefined && k3s.recordOf(cluster).isRotatingTokens !== true) return own;
  const { token } = await ask(context, source, questions.rejoinToken, { cluster });
  // The prefix pins the cluster's certificate authority.
  return own === undefined ? token : own.slice(0, -passwordOf(own).length) + passwordOf(token);
}

/** Gives this server's token to another that a recovery joins to it. @throws MeshError PERMISSION_DENIED */
export async function shareToken(
  { host, nodes }: NodeComponents,
  cluster: ClusterKey,
  from: AskingNode,
): Promise<string> {
  const isPlanned = from.steps.some(({ action, input }) => {
    const planned = action === "clusters.clear-etcd" ? recoveryInputSchema.safeParse(input).data : undefined;
    return planned?.cluster.uid === cluster.uid && planned.source === nodes.self;
  });
  if (!isPlanned || !(await isAskedByServer(host, from)))
    throw new MeshError("PERMISSION_DENIED", `Only the servers of cluster ${cluster.id} get its token`);
  return host.serverToken();
}
