import type { ProcedureDefinition } from "@pi-controller/procedures";
import { rightText } from "../access/route-access.ts";

/** A route's names in OpenAPI and the audit log. */
interface RouteNames {
  readonly operationId: string;
  readonly tag: string;
  /** The action in the audit log. */
  readonly action: string;
}

interface Alias {
  /** Defaults to the verb and resource of the procedure's right, such as `delete nodes`. */
  readonly action?: string;
  /** The released route did not check the format of `Idempotency-Key`, so no format is refused. */
  readonly acceptsAnyKey?: true;
}

/** The procedures that the audit log does not record by their names. Log filters depend on the released actions. */
export const routeAliases: Readonly<Record<string, Alias>> = {
  "audit.list": {},
  "inventory.get": {},
  "certificates.list": {},
  "certificates.renew": { acceptsAnyKey: true },
  "client-certificates.list": { action: "GET /api/v1/client-certificates" },
  "client-certificates.issue": {},
  "client-certificates.revoke": {},
  "pending-nodes.list": {},
  "pending-nodes.look-up": { acceptsAnyKey: true },
  "pending-nodes.approve": {},
  "join-tokens.list": {},
  "join-tokens.create": {},
  "join-tokens.revoke": {},
  "nodes.revoke": {},
  "mesh.leave": { action: "leave mesh" },
  "session.change-password": { action: "change password" },
  "session.create-jwt": { action: "create jwt" },
  "session.create-stop-pass": { action: "create stop pass" },
  "sessions.list": { action: "GET /api/v1/sessions" },
  "sessions.end": { action: "delete sessions", acceptsAnyKey: true },
  "api-tokens.list": { action: "GET /api/v1/api-tokens" },
  "api-tokens.create": { action: "create api-tokens" },
  "api-tokens.revoke": { action: "revoke api-tokens" },
  "users.list": {},
  "users.create": {},
  "users.get": {},
  "users.update": {},
  "users.remove": {},
  "roles.list": {},
  "roles.put": {},
  "roles.remove": {},
  "nodes.list": {},
  "nodes.register": { acceptsAnyKey: true },
  "nodes.get": {},
  "nodes.update": { acceptsAnyKey: true },
  "nodes.remove": { acceptsAnyKey: true },
  "nodes.metrics": {},
  "mesh.get": {},
  "events.list": {},
  "pins.show": {},
  "pins.list": {},
  "pins.reserve": {},
  "pins.get": {},
  "pins.release": {},
  "pins.renew": { action: "renew gpio" },
  "pins.transfer": { action: "transfer gpio" },
  "pins.list-stops": {},
  "pins.stop-all": {},
  "pins.clear-stop-of-all": {},
  "pins.stop": {},
  "pins.clear-stop": {},
  "pin-quotas.list": {},
  "pin-quotas.set": {},
  "pin-quotas.remove": {},
  "pin-policy.get": {},
  "pin-policy.set": {},
  "pins.write": {},
  "pins.write-batch": { action: "update gpio in a batch" },
  "pins.i2c": { action: "update gpio over i2c" },
  "pins.scan-i2c": { action: "scan i2c" },
  "pins.spi": { action: "update gpio over spi" },
};

/** Names a procedure's route: `clusters.list-nodes` is `clustersListNodes` under the tag `clusters`. */
export function routeNames({ name, right }: Pick<ProcedureDefinition, "name" | "right">): RouteNames {
  const alias = routeAliases[name];
  return {
    operationId: name.replace(/[.-]([a-z])/g, (_mark, letter: string) => letter.toUpperCase()),
    tag: name.slice(0, name.indexOf(".")),
    action: alias?.action ?? (alias === undefined || right === "authenticated" ? name : rightText(right)),
  };
}
