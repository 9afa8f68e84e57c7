import {
  ConcurrencyLimiter,
  decodeJson,
  encodeJson,
  type IncomingRequest,
  type Network,
} from "@pi-controller/mesh";
import { type Clock, RateLimiter, type Unsubscribe } from "@pi-controller/runtime";
import { type ErrorCode, MeshError, type NodeId, parseInput, requireNoWait } from "@pi-controller/schema";
import type { CallContext, Requester, UserEvidence } from "../call-context.ts";
import type { ProcedureDefinition } from "../procedure.ts";
import { demandRight, targetOfCall } from "../right.ts";
import { CALL_METHOD, type CallMessage, callMessageSchema, checkCallSize } from "./call-message.ts";
import type { MeshNodes } from "./mesh-nodes.ts";

/** A call from another node, for this node's audit log. */
export interface AuditedCall {
  readonly from: NodeId;
  /** Undefined if the evidence was invalid. */
  readonly requester: Requester | undefined;
  readonly procedure: string;
  /** The object's id, or empty. */
  readonly target: string;
  readonly outcome: "allowed" | "denied" | "failed";
  readonly code: ErrorCode | undefined;
  readonly correlationId: string;
}

/** Port: the audit log. */
export interface CallAudit {
  record(call: AuditedCall): void;
}

export interface CallAnswererComponents {
  readonly network: Pick<Network, "self" | "handle">;
  readonly nodes: Pick<MeshNodes, "nameOf">;
  readonly evidence: Pick<UserEvidence, "verify">;
  readonly audit: CallAudit;
  readonly clock: Pick<Clock, "monotonic">;
  readonly find: (procedure: string) => ProcedureDefinition | undefined;
  readonly turnsOff: (definition: ProcedureDefinition, input: unknown) => boolean;
  readonly run: (definition: ProcedureDefinition, input: unknown, context: CallContext) => Promise<unknown>;
}

/** Per peer. A peer calls for all its users, who may write and watch pins many times a second. */
const RATE = { perSecond: 6_000, burst: 8_000, maxSenders: 1_024 };
const IN_FLIGHT = { perSender: 128, inAll: 512 };
/** Further calls in flight, kept free for those that switch outputs off. They are exempt from the rate. */
const RESERVE = { perSender: 32, inAll: 512 };
/** A connection carries 256 requests at a time. Long polls must leave room for other calls. */
const WAITING = { perSender: 64, inAll: 512 };
/** Audited failures per peer, so that one peer cannot push everything else out of the log. */
const REFUSALS = { perSecond: 1 / 60, burst: 20, maxSenders: 256 };

const DENIED: readonly (ErrorCode | undefined)[] = ["UNAUTHENTICATED", "PERMISSION_DENIED"];

/** Runs calls from other nodes. The caller's identity is verified here, whatever the sending node claims. */
export function answerCalls(components: CallAnswererComponents): Unsubscribe {
  const { network, nodes, evidence, audit, clock, find, run, turnsOff } = components;
  const rate = new RateLimiter(RATE);
  const refusals = new RateLimiter(REFUSALS);
  const inFlight = new ConcurrencyLimiter(IN_FLIGHT);
  const reserve = new ConcurrencyLimiter(RESERVE);
  const waiting = new ConcurrencyLimiter(WAITING);

  async function answer(request: IncomingRequest): Promise<Uint8Array> {
    const { from, payload } = request;
    const waitMs = rate.take(from, clock.monotonic());
    checkCallSize(payload);
    const message = parseInput(callMessageSchema, decodeJson(payload), "call");
    const definition = find(message.procedure);
    if (definition === undefined) throw upgradeNeeded(nodes.nameOf(network.self));
    const work = () => audited(definition, message, request);
    // A hung disk can fill the in-flight limit, which must never block an emergency stop.
    if (definition.isUrgent === true) return work();
    const usual = definition.yields === true ? waiting : inFlight;
    if ((waitMs > 0 || !usual.hasRoom(from)) && turnsOff(definition, message.input))
      return (usual.hasRoom(from) ? usual : reserve).run(from, work);
    requireNoWait(waitMs, "Too many requests from this node");
    return usual.run(from, work);
  }

  async function audited(
    definition: ProcedureDefinition,
    message: CallMessage,
    request: IncomingRequest,
  ): Promise<Uint8Array> {
    const { from } = request;
    let requester: Requester | undefined;
    try {
      requester = await evidence.verify(message.evidence, from);
      // Creating the signal costs more than a short call.
      const signal = definition.yields === true ? request.signal : undefined;
      const output = await runChecked(definition, message, { requester, signal });
      record(definition, message, { from, requester, code: undefined });
      return encodeJson(output ?? null);
    } catch (error) {
      const code = error instanceof MeshError ? error.code : "INTERNAL";
      record(definition, message, { from, requester, code });
      throw error;
    }
  }

  function runChecked(
    definition: ProcedureDefinition,
    message: CallMessage,
    caller: Pick<CallContext, "requester" | "signal">,
  ): Promise<unknown> {
    const { clientEpoch, correlationId, idempotencyKey, timeoutMs } = message;
    demandRight(definition, message.input, caller);
    const input = parseInput(definition.input, message.input, `request ${definition.name}`);
    if (definition.at?.(input) !== network.self) {
      throw new MeshError("FAILED_PRECONDITION", "The request is for another node");
    }
    return run(definition, input, {
      ...caller,
      clientEpoch,
      correlationId,
      idempotencyKey: idempotencyKey ?? undefined,
      timeoutMs,
      evidence: notFromHere,
      signIntent: notFromHere,
    });
  }

  function record(
    definition: ProcedureDefinition,
    message: CallMessage,
    { from, requester, code }: Pick<AuditedCall, "from" | "requester" | "code">,
  ): void {
    if (definition.isPart === true) return;
    const isDenied = DENIED.includes(code);
    if (definition.effect === "read" && definition.isSecret !== true && !isDenied) return;
    if (code !== undefined && refusals.take(from, clock.monotonic()) > 0) return;
    audit.record({
      from,
      requester,
      procedure: definition.name,
      // The input of a failed call is not validated, and could be anything.
      target: code === undefined ? targetOfCall(definition, message.input) : "",
      outcome: isDenied ? "denied" : code === undefined ? "allowed" : "failed",
      code,
      correlationId: message.correlationId,
    });
  }

  return network.handle(CALL_METHOD, answer);
}

/** Nodes with the same protocol may differ in version, and so in their procedures. */
function upgradeNeeded(nodeName: string): MeshError {
  const message = `${nodeName} runs an older version, which cannot do this: upgrade it first`;
  const manual = "reference/compatibility#upgrade-it-first";
  return new MeshError("UNIMPLEMENTED", message, { manual, reason: "NODE_TOO_OLD" });
}

async function notFromHere(): Promise<never> {
  throw new MeshError(
    "PERMISSION_DENIED",
    "Only the node that a user is connected to can forward requests on their behalf",
  );
}
