import {
  type Answer,
  type CallContext,
  demand,
  type Implementation,
  implement,
  type ProcedureDefinition,
  type Procedures,
  type Requester,
  withDryRun,
} from "@pi-controller/procedures";
import { type Access, type Inventory, MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import type { MeshAuditComponents } from "./audit/mesh-audit.ts";
import type { Acting, Authorize, PresentedCredentials } from "./caller.ts";
import * as contract from "./contract/index.ts";
import type { MeshCaller } from "./logins/mesh-sessions.ts";
import type { SecurityUseCases } from "./use-cases.ts";
import { revisionOfRole } from "./users/roles.ts";

export interface SecurityProceduresComponents extends Pick<MeshAuditComponents, "clock" | "members"> {
  readonly security: Pick<
    SecurityUseCases,
    | "apiTokens"
    | "audit"
    | "certificates"
    | "enrolment"
    | "failover"
    | "invitations"
    | "meshLogins"
    | "oidcProviders"
    | "secondFactors"
    | "sessions"
    | "status"
    | "terminalLogins"
    | "users"
  >;
  readonly procedures: Pick<Procedures, "call">;
  /** Lists every entry point of this peer. */
  readonly inventory: () => Inventory | Promise<Inventory>;
  /** Has features renew the CAs that they keep. Never rejects. @returns a message for each failure */
  readonly recertify?: (password: string, call: CallContext) => Promise<readonly string[]>;
  /** Signs the name and labels that an admin chose for a new member. Never rejects: it keeps them as its first ones anyway. */
  readonly nameNode?: (
    node: NodeId,
    chosen: Pick<Approval, "labels" | "name">,
    call: CallContext,
  ) => Promise<void>;
}

type Approval = Parameters<SecurityUseCases["enrolment"]["approve"]>[1];

function approvalProcedures({ nameNode, security }: SecurityProceduresComponents): Implementation[] {
  return [contract.approveNodeWithLogin, contract.approveNode].map((definition) =>
    local<typeof definition.input, typeof definition.output>(
      definition,
      async ({ id, ...approval }, by, _requester, call) => {
        const node = await security.enrolment.approve(id, approval, by);
        const { labels, name } = approval;
        // A name that was taken has got a suffix.
        if ((name ?? labels) !== undefined) await nameNode?.(id, { labels, name: name && node.name }, call);
        return node;
      },
    ),
  );
}

/** Implements the procedures for users, logins, certificates, enrolment and the audit log. */
export function securityProcedures(components: SecurityProceduresComponents): readonly Implementation[] {
  const { apiTokens, audit, certificates, enrolment, oidcProviders, sessions, terminalLogins, users } =
    components.security;
  return [
    ...secondFactorProcedures(components.security),
    local(contract.changePassword, (change, by) => sessions.changePassword(change, by)),
    local(contract.createJwt, (_, by, { credentials }) => sessions.jwt(by, credentials)),
    local(contract.createStopPass, (_, by, { credentials }) => sessions.stopPass(by, credentials)),
    local(contract.createFailoverPass, async ({ publicKey }, by, { credentials }) =>
      (await components.security.failover()).issue(publicKey, by, credentials),
    ),
    ...meshLoginProcedures(components),
    ...removalProcedures(components),
    local(contract.listApiTokens, ({ all }, by) => ({ items: [...apiTokens.list(by, all === "true")] })),
    local(contract.createApiToken, (request, by) => apiTokens.create(request, by)),
    local(contract.findTerminalLogin, (code, by) => terminalLogins.find(code, by)),
    local(contract.approveTerminalLogin, (approval, by) => terminalLogins.approve(approval, by)),
    local(contract.listUsers, (_, by) => ({ items: [...users.list(by)] })),
    local(contract.listUserNames, (_, by, requester) => {
      const seesAll =
        ["session", "oidc"].includes(by.principal.via) ||
        requester.refusal({ verb: "list", resource: "users" }) === undefined;
      const visible = users.list(by).filter(({ self }) => seesAll || self);
      return {
        items: visible.flatMap(({ displayName, name }) =>
          displayName === undefined ? [] : { name, displayName },
        ),
      };
    }),
    ...invitationProcedures(components),
    withDryRun(local(contract.createUser, (creation, by) => users.create(creation, by))),
    local(contract.getUser, ({ id }, by, _, { tell }) => {
      tell?.({ revision: users.revisionOf(id) });
      return users.get(id, by);
    }),
    implement(contract.listRoles, () => ({ items: [...users.roles()] })),
    implement(contract.getRole, ({ name }, { tell }) => {
      const role = users.roles().find((each) => each.name === name);
      if (role === undefined) throw new MeshError("NOT_FOUND", `Role ${name} not found`);
      tell?.({ revision: revisionOfRole(role) });
      return role;
    }),
    withDryRun(
      local(contract.removeRole, ({ name, ...confirmation }, by) => users.removeRole(name, confirmation, by)),
    ),
    implement(contract.listOidcProviders, () => ({ items: [...oidcProviders.list()] })),
    local(contract.trustOidcProvider, (confirmation, by) => oidcProviders.trust(confirmation, by)),
    implement(contract.listPendingNodes, () => ({ items: [...enrolment.pending()] })),
    implement(contract.lookUpPendingNode, (lookup) => enrolment.lookUp(lookup)),
    ...approvalProcedures(components),
    implement(contract.listJoinTokens, () => ({ items: [...enrolment.joinTokens()] })),
    local(contract.createJoinToken, (request, by) => enrolment.createJoinToken(request, by)),
    local(contract.revokeJoinToken, ({ id, ...confirmation }, by) =>
      enrolment.revokeJoinToken(id, confirmation, by),
    ),
    implement(contract.listCertificates, () => certificates.list()),
    local(contract.renewCertificate, () => certificates.renew()),
    local(contract.certifyNodes, async (request, by, _, call) => {
      const list = await certificates.certify(request, by);
      if (request.apps) requireNoFailures(await components.recertify?.(request.password, call));
      return list;
    }),
    local(contract.cancelRootReplacement, (request, by) => certificates.cancelRootReplacement(request, by)),
    implement(contract.getRootStatus, () => certificates.rootStatus()),
    local(contract.replaceRoot, async (confirmation, by, _, call) => {
      await certificates.replaceRoot(confirmation, by);
      await components.recertify?.(confirmation.password, call);
      return certificates.rootStatus();
    }),
    local(contract.finishRootReplacement, (request, by) => certificates.finishRootReplacement(request, by)),
    local(contract.listClientCertificates, ({ all }, by) => ({
      items: [...certificates.clientCertificates(by, all === "true")],
    })),
    local(contract.issueClientCertificate, (request, by) => certificates.issueClientCertificate(request, by)),
    implement(
      contract.listAuditRecords,
      (query) => audit.query(query),
      (page, { node }) => page.node === node,
    ),
    implement(contract.listMeshAuditRecords, async (query, call) => {
      const { readMeshAudit } = await import("./audit/mesh-audit.ts");
      const read: MeshAuditComponents["read"] = (input, timeoutMs) =>
        components.procedures.call(contract.listAuditRecords, input, { ...call, timeoutMs });
      return readMeshAudit({ ...components, read }, query);
    }),
    implement(contract.getInventory, () => components.inventory()),
  ];
}

/** The caller of a request that withdraws access. */
function withdrawing(by: Acting, request: Parameters<typeof contract.isStolen>[0]): Acting {
  return { ...by, stolen: contract.isStolen(request) };
}

function removalProcedures(components: SecurityProceduresComponents): Implementation[] {
  const { apiTokens, certificates, enrolment, oidcProviders, users } = components.security;
  return [
    withDryRun(
      local(contract.updateUser, async (request, by, _, call) => {
        const { id, planId: _plan, stolen: _stolen, takeOver: _takeOver, ...change } = request;
        const user = await users.change(id, change, withdrawing(by, request));
        call.tell?.({ revision: users.revisionOf(id) });
        return user;
      }),
    ),
    withDryRun(
      local(contract.removeUser, ({ id, password, ...request }, by) =>
        users.remove(id, { password }, withdrawing(by, request)),
      ),
    ),
    withDryRun(
      local(contract.putRole, async ({ name, planId: _plan, stolen, ...change }, by, _, call) => {
        const role = await users.putRole(name, change, withdrawing(by, { stolen }));
        call.tell?.({ revision: revisionOfRole(role) });
        return role;
      }),
    ),
    local(contract.revokeApiToken, ({ id, password, ...request }, by) =>
      apiTokens.revoke(id, { password }, withdrawing(by, request)),
    ),
    local(contract.revokeClientCertificate, ({ fingerprint, password, ...request }, by) =>
      certificates.revokeClientCertificate(fingerprint, { password }, withdrawing(by, request)),
    ),
    local(contract.revokeOidcProvider, ({ id, password, ...request }, by) =>
      oidcProviders.revoke(id, { password }, withdrawing(by, request)),
    ),
    local(contract.revokeNode, ({ id, ...request }, by) =>
      enrolment.revoke(id, { ...request, retired: !contract.isStolen(request) }, by),
    ),
    local(contract.leaveMesh, (confirmation, by) => enrolment.leave(confirmation, by)),
  ];
}

/** A node that takes longer is named as not answering, well within the request's own deadline. */
const NODE_TIMEOUT_MS = 3_000;

function meshLoginProcedures(components: SecurityProceduresComponents): Implementation[] {
  const { procedures, security } = components;
  const { meshLogins, sessions } = security;
  const callerOf = (by: Acting, requester: Requester, call: CallContext): MeshCaller => ({
    ...by,
    may: (access) => requester.refusal(access) === undefined,
    async sessionsOn(node, query) {
      const context = { ...call, timeoutMs: NODE_TIMEOUT_MS };
      return (await procedures.call(contract.listNodeSessions, { ...query, node }, context)).items;
    },
  });
  async function logOut(
    id: string | null,
    request: contract.LogoutRequest,
    ...[by, requester, call]: Parameters<typeof callerOf>
  ): Promise<contract.LogoutResult> {
    return (await meshLogins()).logOut(id, request, callerOf(withdrawing(by, request), requester, call));
  }
  return [
    local(contract.listSessions, async ({ all }, ...by) =>
      (await meshLogins()).sessions.list(callerOf(...by), { all: all === "true" }),
    ),
    local(contract.endSession, async ({ id }, ...by) =>
      (await meshLogins()).sessions.end(id, callerOf(...by)),
    ),
    local(contract.listLogins, async ({ all }, ...by) =>
      (await meshLogins()).list(callerOf(...by), all === "true"),
    ),
    local(contract.logOutEverywhere, (request, by, requester, call) =>
      logOut(requester.userId, request, by, requester, call),
    ),
    local(contract.logOutToken, async (_, by, { credentials }) =>
      (await meshLogins()).logOutToken(by, credentials),
    ),
    local(contract.logOutUser, ({ id, ...request }, ...by) => logOut(id, request, ...by)),
    implement(
      contract.listNodeSessions,
      ({ all, id }, { requester }) => {
        // A single session is looked up in order to end it.
        if (all) demand(requester, { verb: id === undefined ? "list" : "delete", resource: "sessions" });
        const items = sessions.list({ principal: requester }, all);
        return { items: items.filter((session) => id === undefined || session.id === id) };
      },
      ({ items }, { node }) => items.every((session) => session.node === node),
    ),
  ];
}

function invitationProcedures(components: SecurityProceduresComponents): Implementation[] {
  const { security } = components;
  const withUrl = (
    issued: Omit<contract.NewInvitation, "url">,
    { principal }: Acting,
  ): contract.NewInvitation => {
    const { node, nodes = [] } = security.status(principal);
    const [baseUrl = ""] = [...nodes.filter(({ id }) => id === node), ...nodes].flatMap(
      ({ apiUrls }) => apiUrls,
    );
    return { ...issued, url: contract.invitationUrl(baseUrl, issued.token) };
  };
  return [
    local(contract.inviteUser, async (request, by) =>
      withUrl(await (await security.invitations()).invite(request, by), by),
    ),
    local(contract.reinviteUser, async ({ id, ...terms }, by) =>
      withUrl(await (await security.invitations()).reinvite(id, terms, withdrawing(by, terms)), by),
    ),
  ];
}

function secondFactorProcedures({
  secondFactors,
}: Pick<SecurityUseCases, "secondFactors">): Implementation[] {
  return [
    local(contract.getSecondFactor, async (_, by) => (await secondFactors()).status(by)),
    local(contract.beginSecondFactor, async (_, by) => (await secondFactors()).begin(by)),
    local(contract.confirmSecondFactor, async (input, by) => (await secondFactors()).confirm(input, by)),
    local(contract.verifySecondFactor, async (input, by) => (await secondFactors()).verify(input, by)),
    local(contract.disableSecondFactor, async (input, by) => (await secondFactors()).disable(input, by)),
    local(contract.renewRecoveryCodes, async (input, by) =>
      (await secondFactors()).renewRecoveryCodes(input, by),
    ),
    local(contract.resetSecondFactor, async ({ id, ...input }, by) =>
      (await secondFactors()).reset(id, input, by),
    ),
    implement(contract.getSecondFactorPolicy, async () => (await secondFactors()).policy()),
    withDryRun(
      local(contract.requireSecondFactor, async (input, by) => (await secondFactors()).require(input, by)),
    ),
  ];
}

/** Like `implement`, for a handler that needs a login on this node. A call forwarded by another node is refused. */
function local<Input extends z.ZodObject, Output extends z.ZodType>(
  definition: ProcedureDefinition<Input, Output>,
  run: (
    input: z.infer<Input>,
    by: Acting,
    requester: LocalRequester,
    call: CallContext,
  ) => Answer<Output> | Promise<Answer<Output>>,
): Implementation {
  return implement(definition, (input, call) => {
    const { beginChange, ifMatch, isDryRun, requester } = call;
    if (requester instanceof LocalRequester)
      return run(input, { ...requester.acting, beginChange, ifMatch, isDryRun }, requester, call);
    throw new MeshError("PERMISSION_DENIED", "You must be logged in on the node that handles this request");
  });
}

/** A caller who is connected to this node, with the credentials that they presented to it. */
export class LocalRequester implements Requester {
  readonly userName: string;
  readonly userId: string | null;
  readonly credentialId: string;
  readonly acting: Acting;
  readonly credentials: PresentedCredentials;
  readonly #authorize: Authorize;

  constructor(acting: Acting, credentials: PresentedCredentials, authorize: Authorize) {
    this.userName = acting.principal.userName;
    this.userId = acting.principal.userId;
    this.credentialId = acting.principal.credentialId;
    this.acting = acting;
    this.credentials = credentials;
    this.#authorize = authorize;
  }

  refusal(access: Access): string | undefined {
    return this.#authorize(this.acting.principal, access);
  }
}

function requireNoFailures(failures: readonly string[] = []): void {
  if (failures.length > 0) throw new MeshError("FAILED_PRECONDITION", failures.join("; "));
}
