import type { ProcedureDefinition } from "@pi-controller/procedures";
import { rightText } from "../access/route-access.ts";

/** A route's names in OpenAPI and the audit log. */
interface RouteNames {
  readonly operationId: string;
  readonly tag: string;
  /** The action in the audit log. */
  readonly action: string;
}

interface Alias extends Partial<RouteNames> {
  readonly operationId: string;
  /** The released route did not check the format of `Idempotency-Key`, so no format is refused. */
  readonly acceptsAnyKey?: true;
}

/**
 * Released names that differ from the procedure's name, by procedure. Generated clients and log filters depend on them.
 * An alias without `action` is audited as the verb and resource of its right, such as `delete nodes`.
 */
export const routeAliases: Readonly<Record<string, Alias>> = {
  "audit.list": { operationId: "listAuditRecords", tag: "users" },
  "inventory.get": { operationId: "getInventory", tag: "peer" },
  "certificates.list": { operationId: "listCertificates" },
  "certificates.renew": { operationId: "renewCertificate", acceptsAnyKey: true },
  "client-certificates.list": {
    operationId: "listClientCertificates",
    tag: "certificates",
    action: "GET /api/v1/client-certificates",
  },
  "client-certificates.issue": { operationId: "issueClientCertificate", tag: "certificates" },
  "client-certificates.revoke": { operationId: "revokeClientCertificate", tag: "certificates" },
  "pending-nodes.list": { operationId: "listPendingNodes", tag: "enrolment" },
  "pending-nodes.look-up": { operationId: "lookUpPendingNode", tag: "enrolment", acceptsAnyKey: true },
  "pending-nodes.approve": { operationId: "approveNode", tag: "enrolment" },
  "join-tokens.list": { operationId: "listJoinTokens", tag: "enrolment" },
  "join-tokens.create": { operationId: "createJoinToken", tag: "enrolment" },
  "join-tokens.revoke": { operationId: "revokeJoinToken", tag: "enrolment" },
  "nodes.revoke": { operationId: "revokeNode", tag: "enrolment" },
  "mesh.leave": { operationId: "leaveMesh", tag: "enrolment", action: "leave mesh" },
  "session.change-password": { operationId: "changePassword", action: "change password" },
  "session.create-jwt": { operationId: "createJwt", action: "create jwt" },
  "session.create-stop-pass": { operationId: "createStopPass", action: "create stop pass" },
  "sessions.list": { operationId: "listSessions", tag: "session", action: "GET /api/v1/sessions" },
  "sessions.end": {
    operationId: "endSession",
    tag: "session",
    action: "delete sessions",
    acceptsAnyKey: true,
  },
  "api-tokens.list": { operationId: "listApiTokens", tag: "session", action: "GET /api/v1/api-tokens" },
  "api-tokens.create": { operationId: "createApiToken", tag: "session", action: "create api-tokens" },
  "api-tokens.revoke": { operationId: "revokeApiToken", tag: "session", action: "revoke api-tokens" },
  "users.list": { operationId: "listUsers" },
  "users.create": { operationId: "createUser" },
  "users.get": { operationId: "getUser" },
  "users.update": { operationId: "updateUser" },
  "users.remove": { operationId: "removeUser" },
  "roles.list": { operationId: "listRoles", tag: "users" },
  "roles.put": { operationId: "putRole", tag: "users" },
  "roles.remove": { operationId: "removeRole", tag: "users" },
  "nodes.list": { operationId: "listNodes" },
  "nodes.register": { operationId: "registerNode", acceptsAnyKey: true },
  "nodes.get": { operationId: "getNode" },
  "nodes.update": { operationId: "updateNode", acceptsAnyKey: true },
  "nodes.remove": { operationId: "removeNode", acceptsAnyKey: true },
  "nodes.metrics": { operationId: "getNodeMetrics" },
  "mesh.get": { operationId: "getMesh" },
  "events.list": { operationId: "listEvents" },
  "pins.show": { operationId: "getNodeGpio", tag: "gpio" },
  "pins.list": { operationId: "listGpio", tag: "gpio" },
  "pins.reserve": { operationId: "reserveGpio", tag: "gpio" },
  "pins.get": { operationId: "getGpio", tag: "gpio" },
  "pins.release": { operationId: "releaseGpio", tag: "gpio" },
  "pins.renew": { operationId: "renewGpio", tag: "gpio", action: "renew gpio" },
  "pins.transfer": { operationId: "transferGpio", tag: "gpio", action: "transfer gpio" },
  "pins.list-stops": { operationId: "listGpioStops", tag: "gpio" },
  "pins.stop-all": { operationId: "stopGpio", tag: "gpio" },
  "pins.clear-stop-of-all": { operationId: "clearGpioStops", tag: "gpio" },
  "pins.stop": { operationId: "stopNodeGpio", tag: "gpio" },
  "pins.clear-stop": { operationId: "clearNodeGpioStop", tag: "gpio" },
  "pin-quotas.list": { operationId: "listGpioQuotas", tag: "gpio" },
  "pin-quotas.set": { operationId: "setGpioQuota", tag: "gpio" },
  "pin-quotas.remove": { operationId: "removeGpioQuota", tag: "gpio" },
  "pin-policy.get": { operationId: "getGpioPolicy", tag: "gpio" },
  "pin-policy.set": { operationId: "setGpioPolicy", tag: "gpio" },
  "pins.write": { operationId: "writeGpio", tag: "gpio" },
  "pins.write-batch": { operationId: "writeGpioBatch", tag: "gpio", action: "update gpio in a batch" },
  "pins.i2c": { operationId: "transferI2c", tag: "gpio", action: "update gpio over i2c" },
  "pins.spi": { operationId: "transferSpi", tag: "gpio", action: "update gpio over spi" },
  "pins.scan-i2c": { operationId: "scanI2c", tag: "gpio", action: "scan i2c" },
};

/** Names a procedure's route. Without an alias, `clusters.list-nodes` is `clustersListNodes` under the tag `clusters`. */
export function routeNames({ name, right }: Pick<ProcedureDefinition, "name" | "right">): RouteNames {
  const alias = routeAliases[name];
  return {
    operationId:
      alias?.operationId ?? name.replace(/[.-]([a-z])/g, (_mark, letter: string) => letter.toUpperCase()),
    tag: alias?.tag ?? name.slice(0, name.indexOf(".")),
    action: alias?.action ?? (alias === undefined || right === "authenticated" ? name : rightText(right)),
  };
}
