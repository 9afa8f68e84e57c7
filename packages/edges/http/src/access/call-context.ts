import { type Acting, LocalRequester, type SecurityUseCases } from "@pi-controller/access";
import type { Arrival, CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type { RawRequest } from "../routes/route.ts";

/** What a request says of who makes it, and how often. */
interface CallRequest extends Pick<RawRequest, "caller" | "idempotencyKey" | "elapsedMs"> {
  readonly acting: Acting;
  readonly arrival?: Arrival;
}

export type CallSecurity = Pick<SecurityUseCases, "authorize"> & {
  readonly evidence: Pick<SecurityUseCases["evidence"], "of">;
  readonly intents: Pick<SecurityUseCases["intents"], "sign">;
};

/** All that a request may take, however many peers take part: people wait no longer, and programs ask again. */
const BUDGET_MS = 8_000;

/**
 * On whose behalf a procedure runs, or the owner of a pin is asked. What proves it to another node is made only when another is asked:
 * it is signed, and most requests are for the node that they come to.
 *
 * @throws MeshError DEADLINE_EXCEEDED when the request itself took too long to come
 */
export function callContextOf(
  { acting, arrival, caller, idempotencyKey, elapsedMs }: CallRequest,
  { authorize, evidence, intents }: CallSecurity,
): CallContext {
  const timeoutMs = BUDGET_MS - elapsedMs();
  if (timeoutMs <= 0) {
    throw new MeshError("DEADLINE_EXCEEDED", `The request was not complete within ${BUDGET_MS} ms`);
  }
  return {
    requester: new LocalRequester(acting, caller.credentials, authorize),
    correlationId: acting.correlationId,
    idempotencyKey,
    timeoutMs,
    arrival,
    evidence: (node) => evidence.of(acting, caller.credentials, node),
    signIntent: (digest, validForMs) => intents.sign(acting, caller.credentials, digest, validForMs),
  };
}
