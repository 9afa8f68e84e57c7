// The requests from the node that has made an edit to the nodes that run it, and their timing.
import { type CallContext, procedure } from "@pi-controller/procedures";
import type { Clock } from "@pi-controller/runtime";
import { type ErrorCode, errorCodeSchema, MeshError, type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { ResourceContext } from "../behaviour.ts";

/** A node that is silent for longer counts as absent, so that an edit need not wait for the failure detector. */
const ANSWER_WITHIN_MS = 3_000;
/** How long a request waits for a node's document, so that the user's next request sees the change. */
export const SYNC_WITHIN_MS = 2_000;

const UNANSWERED: readonly ErrorCode[] = ["UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"];

/** A failure is not an error, so that a node which refuses an edit is never taken for one that does not answer. */
const outcomeSchema = z.discriminatedUnion("state", [
  z.object({ state: z.literal("applied"), answer: z.unknown() }),
  z.object({ state: z.literal("pending") }),
  z.object({ state: z.literal("failed"), code: errorCodeSchema, message: z.string() }),
]);
export type Outcome = z.infer<typeof outcomeSchema>;

const pingSchema = z.strictObject({ node: nodeIdSchema });
/** `records` are the edits of one change, as JSON. */
const deliverySchema = pingSchema.extend({ records: z.array(z.string()).min(1).max(1_024) });
const at = ({ node }: { readonly node: NodeId }): NodeId => node;

/** They have no routes, and let a member do no more than the mesh document does. */
export function requestsOf(kind: string) {
  return {
    ping: procedure({
      name: `${kind}.ping-node`,
      summary: "Answer without using the disk",
      input: pingSchema,
      output: z.null(),
      right: "authenticated",
      effect: "read",
      at,
    }),
    apply: procedure({
      name: `${kind}.apply-at-node`,
      summary: "Apply a signed edit, with the rights of its signer",
      input: deliverySchema,
      output: outcomeSchema,
      right: "authenticated",
      at,
    }),
  };
}

export function briefly(call: CallContext): CallContext {
  return { ...call, timeoutMs: Math.min(call.timeoutMs, ANSWER_WITHIN_MS) };
}

/** @returns a function that gives the call with the time that is left of it by then */
export function countDown(clock: Clock, call: CallContext): () => CallContext {
  const deadlineMs = clock.monotonic() + call.timeoutMs;
  return () => ({ ...call, timeoutMs: Math.max(1, Math.floor(deadlineMs - clock.monotonic())) });
}

export function isUnanswered(error: unknown): boolean {
  return error instanceof MeshError && UNANSWERED.includes(error.code);
}

export function isStale(error: unknown): boolean {
  return error instanceof MeshError && error.reason === "STALE_REVISION";
}

/** The start of the message that refuses an edit because of an absent node. */
export function nothingChanged(nodes: ResourceContext["nodes"], absent: NodeId): string {
  return `${nodes.nameOf(absent)} is ${nodes.isAlive(absent) ? "not responding" : "down"}, so nothing was changed`;
}

/** Adds a sentence to the message of a `MeshError`, and keeps the original as its cause. */
export function explained(error: unknown, sentence: string): unknown {
  if (!(error instanceof MeshError)) return error;
  return new MeshError(error.code, `${error.message}. ${sentence}`, { ...error.details, cause: error });
}
