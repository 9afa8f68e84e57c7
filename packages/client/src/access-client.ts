import * as contract from "@pi-controller/access/contract";
import {
  type ApiTokenRequest,
  type Approval,
  type AuditQuery,
  type ClientCertificateRequest,
  type Confirmation,
  type JoinTokenRequest,
  joinRules,
  joinScope,
  type LoginRequest,
  type NodeId,
  newTerminalLoginSchema,
  type PasswordChange,
  type PendingNodeLookup,
  type RestoreRequest,
  type RevocationRequest,
  type RoleChange,
  type SessionStatus,
  type SetupRequest,
  sessionStatusSchema,
  setupResultSchema,
  type TerminalLoginRequest,
  terminalLoginStateSchema,
  type UserChange,
  type UserCreation,
} from "@pi-controller/schema";
import * as z from "zod";
import { type CallOptions, type HttpConnection, segment } from "./http.ts";
import type { ProcedureCalls } from "./procedure-client.ts";

/** A Pi Zero takes its time to check a password, and all that people have signed in years. */
const RESTORE_TIMEOUT_MS = 5 * 60_000;

/** Lists one's own, or everybody's, which takes the right to list them. */
export interface OwnOrAll {
  readonly all?: boolean;
}

export type SessionClient = ReturnType<typeof sessionClient>;

const SESSION = "/api/v1/session";
const TERMINAL_LOGINS = "/api/v1/terminal-logins";

/** Who asks: logging in and out, sessions, API tokens; and the set-up of a node that belongs to no mesh. */
export function sessionClient(http: HttpConnection, { act, call }: ProcedureCalls) {
  return {
    session: {
      /** What this peer is, and who one is to it; anybody may ask. */
      status: async (options?: CallOptions) =>
        withAllRules(await http.read({ method: "GET", path: SESSION }, sessionStatusSchema, options)),
      /** Sets the session cookie in a browser. @throws MeshError UNAUTHENTICATED, RESOURCE_EXHAUSTED (locked out) */
      login: async (body: LoginRequest, options?: CallOptions) =>
        withAllRules(await http.read({ method: "POST", path: SESSION, body }, sessionStatusSchema, options)),
      async logout(options?: CallOptions): Promise<void> {
        await http.read({ method: "DELETE", path: SESSION }, z.null(), options);
      },
      /** @throws MeshError UNAUTHENTICATED with the field `password` when the present one is wrong */
      changePassword: (change: PasswordChange, options?: CallOptions) =>
        act(contract.changePassword, change, options),
      jwt: (options?: CallOptions) => call(contract.createJwt, {}, options),
      /** A token for an emergency stop at any node, and nothing else, for when this one has gone. */
      stopPass: (options?: CallOptions) => call(contract.createStopPass, {}, options),
      /** Asks for a login that somebody approves on the page of the node. */
      beginTerminalLogin: (body: TerminalLoginRequest, options?: CallOptions) =>
        http.read({ method: "POST", path: TERMINAL_LOGINS, body }, newTerminalLoginSchema, options),
      /** Whether somebody has. @throws MeshError NOT_FOUND once it is over */
      terminalLogin(id: string, options?: CallOptions) {
        const path = `${TERMINAL_LOGINS}/${segment(id)}`;
        return http.read({ method: "GET", path }, terminalLoginStateSchema, options);
      },
      /** Where to send the browser for a login through an OpenID provider. */
      oidcLoginUrl: http.url({ path: "/api/v1/oidc/login" }).href,
    },
    sessions: {
      list: async (query?: OwnOrAll, options?: CallOptions) =>
        (await call(contract.listSessions, queryOf(query), options)).items,
      /** @throws MeshError NOT_FOUND */
      end: (id: string, options?: CallOptions) => act(contract.endSession, { id }, options),
    },
    apiTokens: {
      list: async (query?: OwnOrAll, options?: CallOptions) =>
        (await call(contract.listApiTokens, queryOf(query), options)).items.map(joinScope),
      /** The answer is the one time that the token is shown. */
      create: async (request: ApiTokenRequest, options?: CallOptions) =>
        joinScope(await call(contract.createApiToken, request, options)),
      /** @throws MeshError NOT_FOUND */
      revoke: (id: string, confirmation: Confirmation, options?: CallOptions) =>
        act(contract.revokeApiToken, { ...confirmation, id }, options),
    },
    /** Makes a mesh, on a node that belongs to none. @throws MeshError INVALID_ARGUMENT with the field `code` */
    setup: (body: SetupRequest, options?: CallOptions) =>
      http.read({ method: "POST", path: "/api/v1/setup", body }, setupResultSchema, options),
    /** Makes a mesh of a backup, on a node that belongs to none. @throws MeshError INVALID_ARGUMENT naming what is wrong */
    restore: (body: RestoreRequest, options?: CallOptions) =>
      http.read(
        // A large backup is taken from those alone who show at once that they may send it.
        { method: "POST", path: "/api/v1/setup/restore", body, bearer: encodeURIComponent(body.code) },
        setupResultSchema,
        { timeoutMs: RESTORE_TIMEOUT_MS, ...options },
      ),
  };
}

function withAllRules(status: SessionStatus): SessionStatus {
  return { ...status, principal: status.principal && joinRules(status.principal) };
}

/** The query of a list that has one's own, or everybody's. */
function queryOf({ all }: OwnOrAll = {}): { readonly all?: "true" } {
  return all === true ? { all: "true" } : {};
}

/** As `GET /api/v1/audit` takes it. */
export type AuditListQuery = Partial<AuditQuery>;

export type PeopleClient = ReturnType<typeof peopleClient>;

/** Who may do what, and who did. What changes something asks for the acting user's password again. */
export function peopleClient({ act, call }: ProcedureCalls) {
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
        act(contract.removeUser, { ...confirmation, id }, options),
    },
    roles: {
      list: async (options?: CallOptions) =>
        (await call(contract.listRoles, {}, options)).items.map(joinRules),
      /** Makes the role or replaces it. @throws MeshError FAILED_PRECONDITION for a built-in one */
      put: async (name: string, change: RoleChange, options?: CallOptions) =>
        joinRules(await call(contract.putRole, { ...change, name }, options)),
      /** @throws MeshError NOT_FOUND, FAILED_PRECONDITION while users have it */
      remove: (name: string, confirmation: Confirmation, options?: CallOptions) =>
        act(contract.removeRole, { ...confirmation, name }, options),
    },
    audit: {
      /** Newest first; of this peer, or of the one that the query names. */
      list: (query: AuditListQuery = {}, options?: CallOptions) =>
        call(contract.listAuditRecords, query, options),
    },
    inventory: { get: (options?: CallOptions) => call(contract.getInventory, {}, options) },
  };
}

export type EnrolmentClient = ReturnType<typeof enrolmentClient>;

/** Which nodes belong to the mesh, and their certificates. */
export function enrolmentClient(http: HttpConnection, { act, call }: ProcedureCalls) {
  return {
    pendingNodes: {
      list: async (options?: CallOptions) => (await call(contract.listPendingNodes, {}, options)).items,
      /** Where multicast does not reach. @throws MeshError NOT_FOUND */
      lookUp: (lookup: PendingNodeLookup, options?: CallOptions) =>
        call(contract.lookUpPendingNode, lookup, options),
      /** @throws MeshError INVALID_ARGUMENT with the field `code`, UNAUTHENTICATED with `password`, RESOURCE_EXHAUSTED */
      approve: (id: NodeId, approval: Approval, options?: CallOptions) =>
        call(contract.approveNode, { ...approval, id }, options),
    },
    joinTokens: {
      list: async (options?: CallOptions) => (await call(contract.listJoinTokens, {}, options)).items,
      /** The answer is the one time that the token is shown. */
      create: (request: JoinTokenRequest, options?: CallOptions) =>
        call(contract.createJoinToken, request, options),
      revoke: (id: string, confirmation: Confirmation, options?: CallOptions) =>
        act(contract.revokeJoinToken, { ...confirmation, id }, options),
    },
    certificates: {
      list: (options?: CallOptions) => call(contract.listCertificates, {}, options),
      /** Renews the one that this peer serves with. */
      renew: (options?: CallOptions) => call(contract.renewCertificate, {}, options),
      /** The root to install, for browsers to open: PEM, and DER, which phones take. */
      rootPemUrl: http.url({ path: "/root.pem" }).href,
      rootDerUrl: http.url({ path: "/root.crt" }).href,
    },
    clientCertificates: {
      list: async (query?: OwnOrAll, options?: CallOptions) =>
        (await call(contract.listClientCertificates, queryOf(query), options)).items,
      issue: (request: ClientCertificateRequest, options?: CallOptions) =>
        call(contract.issueClientCertificate, request, options),
      revoke: (fingerprint: string, confirmation: Confirmation, options?: CallOptions) =>
        act(contract.revokeClientCertificate, { ...confirmation, fingerprint }, options),
    },
    /** Cuts a member off for good. @throws MeshError NOT_FOUND */
    revokeNode: (id: NodeId, request: RevocationRequest, options?: CallOptions) =>
      act(contract.revokeNode, { ...request, id }, options),
    /** The peer that answers leaves the mesh and wipes its keys. */
    leaveMesh: (confirmation: Confirmation, options?: CallOptions) =>
      act(contract.leaveMesh, confirmation, options),
  };
}
