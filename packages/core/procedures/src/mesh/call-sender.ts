import {
  decodeJson,
  encodeJson,
  InvalidResponseError,
  type Network,
  type RequestOptions,
} from "@pi-controller/mesh";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import type { CallContext } from "../call-context.ts";
import type { ProcedureDefinition } from "../procedure.ts";
import {
  CALL_METHOD,
  type CallMessage,
  checkCallSize,
  MAX_ANSWER_BYTES,
  MAX_TIMEOUT_MS,
} from "./call-message.ts";
import { expectMember, forwardedError, isGone, type MeshNodes, whileAlive } from "./mesh-nodes.ts";

/** How long another node may take for a read that has no deadline. A change may take up to `MAX_TIMEOUT_MS`. */
const UNTIMED_READ_MS = 10_000;

interface ForwardedCall {
  /** Unparsed: the receiving node parses it itself. */
  readonly input: unknown;
  readonly node: NodeId;
  readonly context: CallContext;
  readonly isAnswer: (output: unknown) => boolean;
}

interface CallSenderComponents {
  readonly network: Pick<Network, "request">;
  readonly nodes: MeshNodes;
}

/**
 * Sends a call to another node once, within the caller's deadline and with evidence of the caller.
 *
 * @throws MeshError NOT_FOUND if the node is not a member; UNAVAILABLE, at once, if it is known to be down
 */
export type Forward = <Input extends z.ZodObject, Output extends z.ZodType>(
  definition: ProcedureDefinition<Input, Output>,
  call: ForwardedCall,
) => Promise<z.output<Output>>;

/** Sends calls to other nodes. */
export function callSender({ network, nodes }: CallSenderComponents): Forward {
  /**
   * @returns the response; undefined if it is not JSON or too long
   * @throws MeshError as `Network.request`; INVALID_ARGUMENT if the call is too long
   */
  async function send(node: NodeId, call: CallMessage, options: RequestOptions): Promise<unknown> {
    const bytes = encodeJson(call);
    checkCallSize(bytes);
    const answer = await network.request(node, CALL_METHOD, bytes, options);
    return answer.byteLength > MAX_ANSWER_BYTES ? undefined : decodeJson(answer);
  }

  return async (definition, { input, node, context, isAnswer }) => {
    expectMember(nodes, node);
    if (isGone(nodes, node)) {
      throw new MeshError(
        "UNAVAILABLE",
        `${nodes.nameOf(node)} ${nodes.stateOf(node) === "left" ? "was shut down" : "is down"}`,
        { manual: "concepts/failures", reason: "NODE_DOWN" },
      );
    }
    const isTimed = definition.isUntimed !== true;
    const untimedMs =
      definition.effect === "read" && definition.isSlow !== true ? UNTIMED_READ_MS : MAX_TIMEOUT_MS;
    const timeoutMs = isTimed ? Math.min(context.timeoutMs, MAX_TIMEOUT_MS) : untimedMs;
    const call = {
      procedure: definition.name,
      input,
      evidence: await context.evidence(node),
      correlationId: context.correlationId,
      idempotencyKey: context.idempotencyKey ?? null,
      ...(context.clientEpoch !== undefined && { clientEpoch: context.clientEpoch }),
      timeoutMs,
    };
    if (definition.effect !== "read") context.beginChange?.();
    const ask = (signal: AbortSignal) => send(node, call, { timeoutMs, signal });
    const isRead = definition.effect === "read";
    const answer = await whileAlive(nodes, node, ask, context.signal, { isRead }).catch((error: unknown) => {
      const isLate = error instanceof MeshError && error.code === "DEADLINE_EXCEEDED";
      if (isLate && !isTimed) {
        const outlook = isRead ? "" : ". It may still make the change: check before you retry";
        throw new MeshError("UNAVAILABLE", `The node did not respond in time${outlook}`);
      }
      throw forwardedError(error, nodes.nameOf(node));
    });
    const parsed = definition.output.safeParse(answer);
    if (!parsed.success || !isAnswer(parsed.data)) throw new InvalidResponseError(node);
    return parsed.data;
  };
}
