import {
  type CallContext,
  endDryRun,
  type Implementation,
  implement,
  requireRevision,
  withDryRun,
} from "@pi-controller/procedures";
import type { NodeUseCases, Revised } from "@pi-controller/roster";
import type { Clock } from "@pi-controller/runtime";
import type { NodeId, NodeUpdate, NodeView, NodeWear } from "@pi-controller/schema";
import { type EventLog, eventFilter } from "@pi-controller/telemetry";
import * as contract from "./contract/index.ts";
import { asStep } from "./naming.ts";

/** Admission and revocation reach the roster through the enrolment use cases instead. */
export interface ServedNodes
  extends Pick<NodeUseCases, "get" | "list" | "mesh" | "metrics" | "register" | "remove"> {
  update(id: NodeId, change: NodeUpdate, call: CallContext): Promise<unknown>;
}

export interface NodeProceduresComponents {
  readonly nodes: ServedNodes;
  readonly events: Pick<EventLog, "gaps" | "query">;
  readonly clock: Pick<Clock, "now">;
  /** Wear statistics for this node's disk. */
  readonly wear: { current(): Promise<Omit<NodeWear, "node">> };
  /** Supplies `NodeView.activity`. */
  readonly activityOf?: (node: NodeId) => string | undefined;
  /** Supplies `MeshView.featuresInUse`. */
  readonly featuresInUse?: () => string[];
}

export function nodeProcedures(components: NodeProceduresComponents): readonly Implementation[] {
  const { activityOf, clock, events, featuresInUse, nodes, wear } = components;
  const withActivity = (node: NodeView): NodeView => {
    const activity = activityOf?.(node.id);
    return activity === undefined ? node : { ...node, activity };
  };
  return [
    implement(contract.listNodes, (query) => {
      const page = nodes.list(query);
      return { ...page, items: page.items.map(withActivity) };
    }),
    withDryRun(
      implement(contract.registerNode, async (registration, context) => {
        requireRevision("none", "The node", context);
        endDryRun(context);
        const { created, value } = await nodes.register(registration, requestOf(context));
        const { labels, name } = registration;
        if (value.kind === "peer" && (name ?? labels) !== undefined)
          await nodes.update(value.id, { name, labels }, asStep(context));
        context.tell?.({ isNew: created });
        return shown(nodes.get(value.id), context);
      }),
    ),
    implement(contract.getNode, ({ id }, context) => withActivity(shown(nodes.get(id), context))),
    implement(contract.updateNode, async ({ id, ...update }, context) => {
      await nodes.update(id, update, context);
      return shown(nodes.get(id), context);
    }),
    implement(contract.removeNode, ({ id }, context) =>
      nodes.remove(id, context.ifMatch, requestOf(context)),
    ),
    implement(contract.getNodeMetrics, ({ id, ...query }) => nodes.metrics(id, query)),
    implement(contract.getNodeTime, ({ id }) => ({ node: id, time: new Date(clock.now()).toISOString() })),
    implement(contract.getNodeWear, async ({ id }) => ({ node: id, ...(await wear.current()) })),
    implement(contract.listEvents, async (query) => {
      const filter = eventFilter(query);
      const page = await events.query(filter, query);
      const gaps = events.gaps(filter);
      return gaps.length === 0 ? page : { ...page, gaps };
    }),
    implement(contract.getMesh, () => ({ ...nodes.mesh(), featuresInUse: featuresInUse?.() })),
  ];
}

function requestOf({ correlationId }: CallContext) {
  return { correlationId };
}

function shown<T>({ value, revision }: Revised<T>, { tell }: CallContext): T {
  tell?.({ revision });
  return value;
}
