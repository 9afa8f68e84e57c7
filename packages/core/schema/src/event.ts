import * as z from "zod";
import { correlationIdSchema, nodeIdSchema, ulidSchema } from "./primitives.ts";

/** An entry of the event log. Manifests declare the types. An unknown type comes from a newer peer, and is kept as it is. */
export const eventSchema = z.object({
  /** Sorts by time. An event has the same id on every peer. */
  id: ulidSchema,
  /** What happened, such as `cluster.node.added`. It decides which fields `data` has. */
  type: z
    .string()
    .max(100)
    .regex(/^[a-z]+(\.[a-z0-9-]+)+$/, "must be an event type such as cluster.node.added"),
  /** By the clock of the source node. */
  timestamp: z.iso.datetime(),
  /** The node that emitted the event. */
  source: nodeIdSchema,
  /** The node that the event is about. */
  node: nodeIdSchema,
  /** Shared by the request and all the events that it caused. */
  correlationId: correlationIdSchema,
  /** An event about a Kubernetes cluster has its id in `cluster`. One about several has `clusters`. */
  data: z.record(z.string(), z.unknown()),
});
export type MeshEvent = z.infer<typeof eventSchema>;

/** Consecutive events of one node that another has missed, and has not been able to fetch. */
export const eventGapSchema = z.object({
  /** The node that emitted them. */
  source: nodeIdSchema,
  count: z.int(),
  /** The time of the source's event before them, if there is one in the log. */
  since: z.iso.datetime().nullable(),
  /** The time of its event after them. */
  until: z.iso.datetime(),
});
export type EventGap = z.infer<typeof eventGapSchema>;

/** The ids of the Kubernetes clusters that an event is about. */
export function clustersOfEvent({ data }: Pick<MeshEvent, "data">): readonly string[] {
  return [data["cluster"], data["clusters"]].flat().filter((id) => typeof id === "string");
}

const DEPARTURES = ["security.node.revoked", "security.node.left", "cluster.node.removed"];

/** The last names of the nodes that these events report as gone, by id. The list of nodes no longer has them. */
export function formerNodeNames(
  events: readonly Pick<MeshEvent, "data" | "node" | "type">[],
): ReadonlyMap<string, string> {
  return new Map(
    events.flatMap(({ data: { name }, node, type }) =>
      DEPARTURES.includes(type) && typeof name === "string" ? [[node, name] as const] : [],
    ),
  );
}
