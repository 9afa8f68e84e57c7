import { answerRequest, askPeer, type PeerInput, type PeerOutput, peerMethods } from "@pi-controller/mesh";
import type { NodeId } from "@pi-controller/schema";
import * as z from "zod";
import type { AlertsContext } from "./ports.ts";
import { journalSchema, reportSchema } from "./queue/journal.ts";
import type { Method } from "./records.ts";

/** Above a full journal of the longest alerts. */
const MAX_PAYLOAD_BYTES = 4 * 1024 * 1024;
const LIMITS = { maxRequestBytes: MAX_PAYLOAD_BYTES, maxResponseBytes: MAX_PAYLOAD_BYTES };

const requests = peerMethods(
  {
    /** Tells whether a node can be reached, whatever the membership says. */
    "alerts.ping": { input: z.object({}), output: z.object({}) },
    /** Exchanges journals with a holder. */
    "alerts.sync": {
      input: z.object({ channel: z.string().max(512), journal: journalSchema }),
      output: z.object({ journal: journalSchema, isSending: z.boolean(), isFailing: z.boolean() }),
    },
    "alerts.report": {
      input: z.object({ channel: z.string().max(512), withAlerts: z.boolean() }),
      output: reportSchema,
    },
  } satisfies Record<Method, unknown>,
  LIMITS,
);

export type Input<M extends Method> = PeerInput<(typeof requests)[M]>;
export type Output<M extends Method> = PeerOutput<(typeof requests)[M]>;
export type Handlers = {
  readonly [M in Method]: (input: Input<M>, from: NodeId) => Output<M> | Promise<Output<M>>;
};

/** Resolves with undefined if the node is out of reach, or refuses. */
export type Ask = <M extends Method>(
  node: NodeId,
  method: M,
  input: Input<M>,
) => Promise<Output<M> | undefined>;

const TIMEOUT_MS = 8_000;
/** A node that is marked down is still asked, briefly, because membership lags when a partition heals. */
const ABSENT_TIMEOUT_MS = 2_000;

/** @param signal cancels the requests in flight */
export function asker(
  { logger, network, nodes }: Pick<AlertsContext, "logger" | "network" | "nodes">,
  signal: AbortSignal,
): Ask {
  return async <M extends Method>(node: NodeId, method: M, input: Input<M>) => {
    const timeoutMs = nodes.isAlive(node) ? TIMEOUT_MS : ABSENT_TIMEOUT_MS;
    try {
      return await askPeer(network, node, requests[method], input, { timeoutMs, signal });
    } catch (error) {
      logger.debug({ error, method, node }, "A node did not respond to an alerts request");
      return undefined;
    }
  };
}

/** @throws MeshError INVALID_ARGUMENT; the handler's errors */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- it ties the input of a method to its handler
export function answer<M extends Method>(
  handlers: Handlers,
  method: M,
  { from, payload }: { readonly from: NodeId; readonly payload: Uint8Array },
): Promise<Uint8Array> {
  return answerRequest(requests[method], payload, (input) => handlers[method](input, from));
}
