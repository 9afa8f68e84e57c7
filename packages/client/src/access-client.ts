import * as contract from "@pi-controller/access/contract";
import {
  type ApiTokenRequest,
  type Approval,
  type AuditQuery,
  type BackupPreviewRequest,
  backupPreviewSchema,
  type ClientCertificateRequest,
  type Confirmation,
  type JoinTokenRequest,
  type LoginApproval,
  type NodeId,
  newTerminalLoginSchema,
  type PasswordChange,
  type PendingNodeLookup,
  type PiLogin,
  type RecoveryRequest,
  type RestoreRequest,
  type RevocationRequest,
  type RoleChange,
  type RoleView,
  recoveryResultSchema,
  revealedCodeSchema,
  type SetupRequest,
  sessionStatusSchema,
  setupResultSchema,
  type TerminalLoginRequest,
  terminalLoginStateSchema,
  type UserChange,
  type UserCreation,
} from "@pi-controller/schema";
import type { CallOptions } from "./call-options.ts";
import { type HttpConnection, segment } from "./http.ts";
import { loginClient } from "./login-client.ts";
import type { ProcedureCalls } from "./procedure-client.ts";
import type { SplitRules } from "./released-types.ts";

/** A Pi Zero is slow to check a password and years of signatures. */
const RESTORE_TIMEOUT_MS = 5 * 60_000;

/** A list has your own objects; with `all`, those of all users, which needs the right to list them. */
export interface OwnOrAll {
  readonly all?: boolean;
}

export type SessionClient = ReturnType<typeof sessionClient>;

const TERMINAL_LOGINS = "/api/v2/terminal-logins";

/**
 * Logins, sessions, API tokens, and the set-up of a new node. Logging in and setting up are plain HTTP routes and not
 * procedures, because they set cookies or have no user yet. Everything else goes through `call`.
 */
export function sessionClient(http: HttpConnection, { callVoid, call }: ProcedureCalls) {
  return {
    session: {
      ...loginClient(http, () => sessionStatusSchema),
      /** @throws MeshError UNAUTHENTICATED with the field `password` if the current password is wrong */
      changePassword: (change: PasswordChange, options?: CallOptions) =>
        callVoid(contract.changePassword, change, options),
      /** Resets an admin with the emergency kit. Needs no login. @throws MeshError INVALID_ARGUMENT naming what is wrong */
      recover: (body: RecoveryRequest, options?: CallOptions) =>
        http.read({ method: "POST", path: "/api/v2/recovery", body }, recoveryResultSchema, {
          timeoutMs: RESTORE_TIMEOUT_MS,
          ...options,
        }),
      /** Whom an invitation is for. Needs no login. @throws MeshError NOT_FOUND; FAILED_PRECONDITION once it has expired */
      findInvitation: (token: string, options?: CallOptions) =>
        http.read(
          { method: "POST", path: `${contract.INVITATIONS_PATH}/find`, body: { token } },
          contract.invitationSchema,
          options,
        ),
      /** Sets the invited user's password. Needs no login. @throws MeshError as `findInvitation` */
      acceptInvitation: (body: contract.InvitationAcceptance, options?: CallOptions) =>
        http.read(
          { method: "POST", path: `${contract.INVITATIONS_PATH}/accept`, body },
          contract.invitationSchema,
          options,
        ),
      jwt: (options?: CallOptions) => call(contract.createJwt, {}, options),
      /** A token that only allows emergency stops, on any node, in case this one becomes unreachable. */
      stopPass: (options?: CallOptions) => call(contract.createStopPass, {}, options),
      /** Requests a login that the user approves on the node's web page. */
      beginTerminalLogin: (body: TerminalLoginRequest, options?: CallOptions) =>
        http.read({ method: "POST", path: TERMINAL_LOGINS, body }, newTerminalLoginSchema, options),
      /** Whether the login has been approved. @throws MeshError NOT_FOUND once it has expired */
      terminalLogin(id: string, options?: CallOptions) {
        const path = `${TERMINAL_LOGINS}/${segment(id)}`;
        return http.read({ method: "GET", path }, terminalLoginStateSchema, options);
      },
    },
    sessions: {
      list: async (query?: OwnOrAll, options?: CallOptions) =>
        (await call(contract.listSessions, queryOf(query), options)).items,
      /** @throws MeshError NOT_FOUND */
      end: (id: string, options?: CallOptions) => callVoid(contract.endSession, { id }, options),
    },
    apiTokens: {
      list: async (query?: OwnOrAll, options?: CallOptions) =>
        (await call(contract.listApiTokens, queryOf(query), options)).items,
      /** The token is returned only this once. */
      create: async (request: ApiTokenRequest, options?: CallOptions) =>
        await call(contract.createApiToken, request, options),
      /** @throws MeshError NOT_FOUND */
      revoke: (id: string, confirmation: Confirmation, options?: CallOptions) =>
        callVoid(contract.revokeApiToken, { ...confirmation, id }, options),
    },
    /**
     * Gets the set-up code of a node that is not set up yet, for the user and password that Raspberry Pi Imager gave it.
     *
     * @throws MeshError INVALID_ARGUMENT with the field `piPassword`, RESOURCE_EXHAUSTED, FAILED_PRECONDITION
     */
    setupCode: async (body: PiLogin, options?: CallOptions) =>
      (await http.read({ method: "POST", path: "/api/v2/setup/code", body }, revealedCodeSchema, options))
        .code,
    /** Creates a mesh, on a node that is not set up yet. @throws MeshError INVALID_ARGUMENT with the field `code` */
    setup: (body: SetupRequest, options?: CallOptions) =>
      http.read({ method: "POST", path: "/api/v2/setup", body }, setupResultSchema, options),
    /** Shows what `restore` would restore. @throws MeshError INVALID_ARGUMENT naming `code`, `backup` or `key` */
    previewBackup: (body: BackupPreviewRequest, options?: CallOptions) =>
      http.read(
        { method: "POST", path: "/api/v2/setup/preview-backup", body, bearer: encodeURIComponent(body.code) },
        backupPreviewSchema,
        { timeoutMs: RESTORE_TIMEOUT_MS, ...options },
      ),
    /** Restores a mesh from a backup, on a node that is not set up yet. @throws MeshError INVALID_ARGUMENT naming what is wrong */
    restore: (body: RestoreRequest, options?: CallOptions) =>
      http.read(
        // The node accepts a large body only if the set-up code is in the header.
        { method: "POST", path: "/api/v2/setup/restore", body, bearer: encodeURIComponent(body.code) },
        setupResultSchema,
        { timeoutMs: RESTORE_TIMEOUT_MS, ...options },
      ),
  };
}

function queryOf({ all }: OwnOrAll = {}): { readonly all?: "true" } {
  return all === true ? { all: "true" } : {};
}

/** The query of `GET /api/v2/audit`. */
export type AuditListQuery = Partial<AuditQuery>;

export type PeopleClient = ReturnType<typeof peopleClient>;

/** Users, roles and the audit log. Changes need the acting user's password. */
export function peopleClient({ callVoid, call }: ProcedureCalls) {
  return {
    users: {
      list: async (options?: CallOptions) => (await call(contract.listUsers, {}, options)).items,
      /** @throws MeshError NOT_FOUND */
      get: (id: string, options?: CallOptions) => call(contract.getUser, { id }, options),
      /** @throws MeshError ALREADY_EXISTS */
      create: (creation: UserCreation, options?: CallOptions) => call(contract.createUser, creation, options),
      /** @throws MeshError NOT_FOUND, FAILED_PRECONDITION when no admin would be left */
      update: (id: string, change: UserChange, options?: CallOptions) =>
        call(contract.updateUser, { ...change, id }, options),
      /** @throws MeshError as `update` */
      remove: (id: string, confirmation: Confirmation, options?: CallOptions) =>
        callVoid(contract.removeUser, { ...confirmation, id }, options),
    },
    roles: {
      list: async (options?: CallOptions): Promise<(RoleView & SplitRules)[]> =>
        (await call(contract.listRoles, {}, options)).items,
      /** Creates or replaces the role. @throws MeshError FAILED_PRECONDITION for a built-in one */
      put: (name: string, change: RoleChange, options?: CallOptions): Promise<RoleView & SplitRules> =>
        call(contract.putRole, { ...change, name }, options),
      /** @throws MeshError NOT_FOUND, FAILED_PRECONDITION while users have it */
      remove: (name: string, confirmation: Confirmation, options?: CallOptions) =>
        callVoid(contract.removeRole, { ...confirmation, name }, options),
    },
    audit: {
      /** Newest first; from this peer, unless the query names another. */
      list: (query: AuditListQuery = {}, options?: CallOptions) =>
        call(contract.listAuditRecords, query, options),
    },
    inventory: { get: (options?: CallOptions) => call(contract.getInventory, {}, options) },
  };
}

export type EnrolmentClient = ReturnType<typeof enrolmentClient>;

/** Enrolment and revocation of nodes, and certificates. */
export function enrolmentClient(http: HttpConnection, { callVoid, call }: ProcedureCalls) {
  return {
    pendingNodes: {
      list: async (options?: CallOptions) => (await call(contract.listPendingNodes, {}, options)).items,
      /** Finds a new node by its address, for networks without multicast. @throws MeshError NOT_FOUND */
      lookUp: (lookup: PendingNodeLookup, options?: CallOptions) =>
        call(contract.lookUpPendingNode, lookup, options),
      /** @throws MeshError INVALID_ARGUMENT with the field `code`, UNAUTHENTICATED with `password`, RESOURCE_EXHAUSTED */
      approve: (id: NodeId, approval: Approval, options?: CallOptions) =>
        call(contract.approveNode, { ...approval, id }, options),
      /** Like `approve`, with the Pi's own user and password. A wrong one gives INVALID_ARGUMENT with the field `piPassword`. */
      approveWithLogin: (id: NodeId, approval: LoginApproval, options?: CallOptions) =>
        call(contract.approveNodeWithLogin, { ...approval, id }, options),
    },
    joinTokens: {
      list: async (options?: CallOptions) => (await call(contract.listJoinTokens, {}, options)).items,
      /** The token is returned only this once. */
      create: (request: JoinTokenRequest, options?: CallOptions) =>
        call(contract.createJoinToken, request, options),
      revoke: (id: string, confirmation: Confirmation, options?: CallOptions) =>
        callVoid(contract.revokeJoinToken, { ...confirmation, id }, options),
    },
    certificates: {
      list: (options?: CallOptions) => call(contract.listCertificates, {}, options),
      /** Renews this peer's server certificate. */
      renew: (options?: CallOptions) => call(contract.renewCertificate, {}, options),
      /** Links to the root certificate: as PEM, and as DER for phones. */
      rootPemUrl: http.url({ path: "/root.pem" }).href,
      rootDerUrl: http.url({ path: "/root.crt" }).href,
    },
    clientCertificates: {
      list: async (query?: OwnOrAll, options?: CallOptions) =>
        (await call(contract.listClientCertificates, queryOf(query), options)).items,
      issue: (request: ClientCertificateRequest, options?: CallOptions) =>
        call(contract.issueClientCertificate, request, options),
      revoke: (fingerprint: string, confirmation: Confirmation, options?: CallOptions) =>
        callVoid(contract.revokeClientCertificate, { ...confirmation, fingerprint }, options),
    },
    /** Removes a member permanently. @throws MeshError NOT_FOUND */
    revokeNode: (id: NodeId, request: RevocationRequest, options?: CallOptions) =>
      callVoid(contract.revokeNode, { ...request, id }, options),
    /** The peer that answers leaves the mesh and wipes its keys. */
    leaveMesh: (confirmation: Confirmation, options?: CallOptions) =>
      callVoid(contract.leaveMesh, confirmation, options),
  };
}
