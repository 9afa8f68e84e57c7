// Lets a restore act with a user's API token while that user is away.
import type { Gateway, GatewayCaller } from "@pi-controller/access";
import { type Clock, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { parseApiToken, type Trust } from "@pi-controller/trust";

/** A new token may arrive before its statement. */
const STATEMENT_DELAYS_MS = [100, 200, 400, 800, 1_600, 3_200];

interface Components {
  readonly clock: Clock;
  readonly gateway: Pick<Gateway, "authenticate">;
  readonly trust: Pick<Trust, "now" | "view">;
}

/** @throws MeshError UNAUTHENTICATED */
export async function callerOfToken(
  { clock, gateway, trust }: Components,
  bearer: string,
  purpose: { readonly userAgent: string; readonly correlationId: string },
): Promise<GatewayCaller> {
  const id = parseApiToken(bearer)?.id ?? "";
  for (const delayMs of STATEMENT_DELAYS_MS) if (!trust.view.apiTokens.has(id)) await sleep(clock, delayMs);
  const token = trust.view.apiTokens.get(id);
  // The gateway would count each retry as a failed login.
  if (token === undefined || token.revoked || Date.parse(token.expiresAt) <= trust.now())
    throw new MeshError("UNAUTHENTICATED", `The ${purpose.userAgent}'s token is unknown, revoked or expired`);
  const origin = { ...purpose, address: "" };
  const principal = await gateway.authenticate({ bearer }, origin, { right: "authenticated" });
  return { credentials: { bearer }, origin, principal };
}
