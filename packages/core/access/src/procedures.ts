import {
  type CallContext,
  type EarlierMethod,
  type Implementation,
  implement,
  type Requester,
} from "@pi-controller/procedures";
import { type Access, type Inventory, MeshError } from "@pi-controller/schema";
import * as contract from "./contract/index.ts";
import { listAuditRecords } from "./contract/index.ts";
import type { Acting, Authorize, PresentedCredentials, SecurityUseCases } from "./use-cases.ts";

export interface SecurityProceduresComponents {
  readonly security: Pick<
    SecurityUseCases,
    "apiTokens" | "audit" | "certificates" | "enrolment" | "sessions" | "terminalLogins" | "users"
  >;
  /** All that can be asked of this peer. */
  readonly inventory: () => Inventory;
}

/** What people can do with users, their logins, and who belongs to the mesh. */
export function securityProcedures(components: SecurityProceduresComponents): readonly Implementation[] {
  const { apiTokens, audit, certificates, enrolment, sessions, terminalLogins, users } = components.security;
  return [
    implement(contract.changePassword, (change, context) => sessions.changePassword(change, by(context))),
    implement(contract.createJwt, (_, context) => sessions.jwt(by(context), credentialsOf(context))),
    implement(contract.createStopPass, (_, context) =>
      sessions.stopPass(by(context), credentialsOf(context)),
    ),
    implement(contract.listSessions, ({ all }, context) => ({
      items: [...sessions.list(by(context), all === "true")],
    })),
    implement(contract.endSession, ({ id }, context) => {
      const mayEndAll = context.requester.refusal({ verb: "delete", resource: "sessions" }) === undefined;
      return sessions.end(id, by(context), mayEndAll);
    }),
    implement(contract.listApiTokens, ({ all }, context) => ({
      items: [...apiTokens.list(by(context), all === "true")],
    })),
    implement(contract.createApiToken, (request, context) => apiTokens.create(request, by(context))),
    implement(contract.revokeApiToken, ({ id, ...confirmation }, context) =>
      apiTokens.revoke(id, confirmation, by(context)),
    ),
    implement(contract.findTerminalLogin, (code, context) => terminalLogins.find(code, by(context))),
    implement(contract.approveTerminalLogin, (approval, context) =>
      terminalLogins.approve(approval, by(context)),
    ),
    implement(contract.listUsers, (_, context) => ({ items: [...users.list(by(context))] })),
    implement(contract.createUser, (creation, context) => users.create(creation, by(context))),
    implement(contract.getUser, ({ id }, context) => users.get(id, by(context))),
    implement(contract.updateUser, ({ id, ...change }, context) => users.change(id, change, by(context))),
    implement(contract.removeUser, ({ id, ...confirmation }, context) =>
      users.remove(id, confirmation, by(context)),
    ),
    implement(contract.listRoles, () => ({ items: [...users.roles()] })),
    implement(contract.putRole, ({ name, ...change }, context) => users.putRole(name, change, by(context))),
    implement(contract.removeRole, ({ name, ...confirmation }, context) =>
      users.removeRole(name, confirmation, by(context)),
    ),
    implement(contract.listPendingNodes, () => ({ items: [...enrolment.pending()] })),
    implement(contract.lookUpPendingNode, (lookup) => enrolment.lookUp(lookup)),
    implement(contract.approveNode, ({ id, ...approval }, context) =>
      enrolment.approve(id, approval, by(context)),
    ),
    implement(contract.listJoinTokens, () => ({ items: [...enrolment.joinTokens()] })),
    implement(contract.createJoinToken, (request, context) =>
      enrolment.createJoinToken(request, by(context)),
    ),
    implement(contract.revokeJoinToken, ({ id, ...confirmation }, context) =>
      enrolment.revokeJoinToken(id, confirmation, by(context)),
    ),
    implement(contract.revokeNode, ({ id, ...request }, context) =>
      enrolment.revoke(id, request, by(context)),
    ),
    implement(contract.leaveMesh, (confirmation, context) => enrolment.leave(confirmation, by(context))),
    implement(contract.listCertificates, () => certificates.list()),
    implement(contract.renewCertificate, (_, context) => certificates.renew(by(context))),
    implement(contract.listClientCertificates, ({ all }, context) => ({
      items: [...certificates.clientCertificates(by(context), all === "true")],
    })),
    implement(contract.issueClientCertificate, (request, context) =>
      certificates.issueClientCertificate(request, by(context)),
    ),
    implement(contract.revokeClientCertificate, ({ fingerprint, ...confirmation }, context) =>
      certificates.revokeClientCertificate(fingerprint, confirmation, by(context)),
    ),
    implement(
      contract.listAuditRecords,
      (query) => audit.query(query),
      (page, { node }) => page.node === node,
    ),
    implement(contract.getInventory, () => components.inventory()),
  ];
}

const by = (context: CallContext): Acting => localRequesterOf(context).acting;
const credentialsOf = (context: CallContext) => localRequesterOf(context).credentials;

/** Somebody who talks to this very node, with the login that they have shown to it. */
export class LocalRequester implements Requester {
  readonly userName: string;
  readonly userId: string | null;
  readonly acting: Acting;
  readonly credentials: PresentedCredentials;
  readonly #authorize: Authorize;

  constructor(acting: Acting, credentials: PresentedCredentials, authorize: Authorize) {
    this.userName = acting.principal.userName;
    this.userId = acting.principal.userId;
    this.acting = acting;
    this.credentials = credentials;
    this.#authorize = authorize;
  }

  refusal(access: Access): string | undefined {
    return this.#authorize(this.acting.principal, access);
  }
}

/** @throws MeshError PERMISSION_DENIED for a call that another node forwarded: the login is on that node */
function localRequesterOf({ requester }: Pick<CallContext, "requester">): LocalRequester {
  if (requester instanceof LocalRequester) return requester;
  throw new MeshError("PERMISSION_DENIED", "This takes a login at the node that does it");
}

/** How the first releases ask for the audit logs of other nodes. */
export const earlierAuditMethod: EarlierMethod = {
  name: "audit.query",
  standsFor: (procedure) => procedure === listAuditRecords.name,
  callOf: ({ jwt, query }, node) => ({
    procedure: listAuditRecords.name,
    input: { ...(query as object), node },
    evidence: jwt,
    correlationId: "",
    idempotencyKey: null,
  }),
  payloadOf({ input, evidence }) {
    const { node: _, ...query } = input as { readonly node: string };
    return { jwt: evidence, query };
  },
};
