import { type CallContext, type Implementation, implement } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { ClusterDirectory } from "./cluster-directory.ts";
import { type ClusterNodeView, type ClusterView, cordonNode, uncordonNode } from "./contract/index.ts";
import { setUserCordon } from "./kube/kube-nodes.ts";
import type { ServerAccess } from "./kube/server-access.ts";
import { setCordonOnServer } from "./node-procedures.ts";
import type { ClustersComponents } from "./ports.ts";
import type { ClusterRecord } from "./records.ts";
import { runningOperation } from "./running-operation.ts";

interface CordonComponents extends Pick<ClustersComponents, "calls" | "operations"> {
  readonly access: ServerAccess;
  readonly directory: ClusterDirectory;
  /** Bypasses the cache, so that the view includes a change that was just made. */
  readonly freshView: (record: ClusterRecord, context: CallContext) => Promise<ClusterView>;
}

/** Cordoning is a single write to the Kubernetes API, so unlike a drain it needs no operation. */
export function cordonProcedures(components: CordonComponents): readonly Implementation[] {
  const { access, calls, directory, freshView, operations } = components;
  return [
    implement(cordonNode, ({ id, node }, context) => setCordon(id, node, true, context)),
    implement(uncordonNode, ({ id, node }, context) => setCordon(id, node, false, context)),
    implement(setCordonOnServer, ({ id, isCordoned, kubeName }) =>
      access.withApi(id, (kube) => setUserCordon(kube, kubeName, isCordoned)),
    ),
  ];

  async function setCordon(
    id: string,
    node: NodeId,
    isCordoned: boolean,
    context: CallContext,
  ): Promise<ClusterNodeView> {
    const record = directory.get(id);
    const { kubeName, name } = directory.memberOf(record, node);
    const operation = runningOperation(operations, id);
    // Evicted pods would be scheduled on the node again, and evicted again.
    const isDraining = operation?.steps.some(
      (step) => step.id === `drain.${kubeName}` && step.state === "running",
    );
    if (!isCordoned && isDraining) {
      throw new MeshError(
        "ABORTED",
        `${name} is being drained: wait for operation ${operation?.id}, or cancel it`,
      );
    }
    await access.askServer(id, (server) =>
      calls.call(setCordonOnServer, { node: server, id, kubeName, isCordoned }, context),
    );
    const view = (await freshView(record, context)).nodes.find((each) => each.node === node);
    if (view === undefined) throw new MeshError("NOT_FOUND", `${name} has left cluster ${id}`);
    return view;
  }
}
