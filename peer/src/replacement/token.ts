// The API token with which the new node continues an interrupted replacement.
import { createApiToken } from "@pi-controller/access/contract";
import type { CallContext } from "@pi-controller/procedures";
import { sleep } from "@pi-controller/runtime";
import { MeshError, type NewApiToken } from "@pi-controller/schema";
import { parseApiToken } from "@pi-controller/trust";
import type { HandoverComponents } from "./components.ts";

/** No step needs these. Renewing a signature, or moving a job with a role, can need almost any other right. */
const UNNEEDED_RESOURCES: readonly string[] = [
  "api-tokens",
  "audit",
  "client-certificates",
  "join-tokens",
  "kubeconfigs",
  "pending-nodes",
  "sessions",
  "terminals",
  "users",
];
/** A new token may arrive before its statement. */
const STATEMENT_DELAYS_MS = [100, 200, 400, 800, 1_600, 3_200];

/** Its scope also keeps it from changing any credentials. */
export function createToken(
  { calls, trust }: HandoverComponents,
  request: { readonly name: string; readonly password: string },
  call: CallContext,
): Promise<NewApiToken> {
  const resources = trust.view.accessModel.resources.filter((each) => !UNNEEDED_RESOURCES.includes(each));
  return calls.call(
    createApiToken,
    { ...request, expiresInDays: 1, scope: [{ verbs: ["*"], resources }] },
    call,
  );
}

/** @throws MeshError UNAUTHENTICATED */
export async function callWith(
  { clock, gateway, trust }: HandoverComponents,
  bearer: string,
  correlationId: string,
): Promise<CallContext> {
  const id = parseApiToken(bearer)?.id ?? "";
  for (const delayMs of STATEMENT_DELAYS_MS) if (!trust.view.apiTokens.has(id)) await sleep(clock, delayMs);
  const token = trust.view.apiTokens.get(id);
  // The gateway would count each retry as a failed login.
  if (token === undefined || token.revoked || Date.parse(token.expiresAt) <= trust.now())
    throw new MeshError("UNAUTHENTICATED", "The replacement's token is unknown, revoked or expired");
  const origin = { address: "", userAgent: "replacement", correlationId };
  const principal = await gateway.authenticate({ bearer }, origin, { right: "authenticated" });
  return gateway.contextOf({ credentials: { bearer }, origin, principal });
}
