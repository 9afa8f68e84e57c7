import { readFileSync } from "node:fs";
import { join } from "node:path";
import {
  ApiTokens,
  AuditLog,
  authorize,
  CredentialAuthenticator,
  certificateUseCases,
  createEvidence,
  createOidcLogins,
  createSessions,
  defaultSessionOptions,
  Intents,
  type OidcOptions,
  parseOidcOptions,
  type SecurityUseCases,
  SessionStore,
  sessionStatus,
  TerminalLogins,
  Users,
} from "@pi-controller/access";
import type { AddressBook, Membership, Network, PendingDiscovery } from "@pi-controller/mesh";
import type { NodeUseCases, Roster } from "@pi-controller/nodes";
import type { CallContext } from "@pi-controller/procedures";
import { decodeTyped, errorMessage, type Service, withoutQuotes } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { Events } from "@pi-controller/telemetry";
import {
  type ActingUser,
  type AuthorityKey,
  certifyWaiting,
  type Enrolment,
  LoginLimit,
  limitedKeyring,
  type MeshSecrets,
  NodeCertificates,
  type NodeKey,
  type NodeNames,
  PasswordHasher,
  passwordKeyring,
  publishOverdue,
  revocationInquiry,
  type Trust,
  type TrustNews,
  unlockUser,
  type Witness,
  withAuthority,
} from "@pi-controller/trust";
import type { Config } from "../config/config.ts";
import type { StageContext } from "../create-peer.ts";
import { createMemberEnrolment } from "./enrolment.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

export interface MemberSecurityComponents {
  readonly context: StageContext;
  readonly trust: Trust;
  readonly nodeKey: NodeKey;
  readonly network: Network;
  readonly addressBook: AddressBook;
  readonly membership: Pick<Membership, "members">;
  readonly events: Events;
  readonly roster: Roster;
  readonly news: TrustNews;
  readonly secrets: MeshSecrets;
  readonly names: NodeNames;
  readonly sharedAddresses: () => readonly string[];
  readonly pendingDiscovery: PendingDiscovery | undefined;
  /** Members out of reach; see `RevocationInquiry`. */
  readonly witnesses: () => readonly Witness[];
  readonly nodes: NodeUseCases;
  /** A started network that speaks to one pending node. */
  readonly openPendingNetwork: () => Promise<Network>;
  /** See `EnrolmentComponents`. */
  readonly wipe: () => Promise<void>;
  readonly onGone: (reason: "left" | "revoked") => void;
}

export interface MemberSecurity {
  readonly useCases: SecurityUseCases;
  readonly certificates: NodeCertificates;
  readonly enrolment: Enrolment;
  /** Members that do not know this node; see `RevocationInquiry`. */
  unknownTo(): readonly string[];
  /** Whether it is the user who asks. @throws MeshError UNAUTHENTICATED, PERMISSION_DENIED */
  confirm(password: string, context: CallContext): Promise<void>;
  /** Has the authority of the mesh sign, for an admin. @throws MeshError UNAUTHENTICATED, PERMISSION_DENIED */
  signAsMesh(bytes: Uint8Array, password: string, context: CallContext): Promise<Uint8Array>;
  /** What is on the disk, and what proves this node to others: before anything listens. */
  readonly early: readonly Service[];
  /** What needs all else. */
  readonly late: readonly Service[];
}

/** Who may do what on a member, put together. */
export function createMemberSecurity(config: Config, components: MemberSecurityComponents): MemberSecurity {
  const { events, names, nodeKey, roster, trust } = components;
  const { component } = components.context;
  const { node } = nodeKey;
  const hasher = new PasswordHasher(component("users"));
  const passwords = passwordKeyring({ trust, hasher });
  const keyring = limitedKeyring({ ...component("users"), keyring: passwords });
  const certifier = {
    ...component("certificates"),
    trust,
    nodeName: (id: NodeId) => roster.nameOf(id),
    sharedAddresses: components.sharedAddresses,
  };
  const certificates = new NodeCertificates(
    {
      ...component("certificates"),
      names,
      now: () => trust.now(),
      membership: { node, key: nodeKey, trust },
      onRenewed: (expiresAt) => events.emit("security.certificate.renewed", { node, data: { expiresAt } }),
    },
    { directory: config.dataDir, keys: components.context.keys },
  );
  const signCertificates = (key: AuthorityKey) => certifyWaiting(certifier, key);
  /** What has waited for the authority to be unsealed: little or nothing, most of the time. */
  const catchUp = async (key: AuthorityKey) => {
    await publishOverdue(trust, components.secrets, key);
    await signCertificates(key);
  };
  const store = new SessionStore(
    { ...component("sessions"), trust },
    {
      ...defaultSessionOptions,
      file: join(config.dataDir, "sessions.db"),
      idleMs: config.sessionIdleHours * HOUR_MS,
      absoluteMs: config.sessionDays * DAY_MS,
    },
  );
  const sessions = createSessions({
    ...component("sessions"),
    trust,
    // Limited by name and address where a login is made.
    keyring: passwords,
    hasher,
    store,
    limit: new LoginLimit(component("sessions")),
    nodeKey,
    onLoginLocked: (data) => events.emit("security.login.locked", { node, data }),
    onAuthorityUnlocked: catchUp,
  });
  const provider = oidcProvider(config);
  const authenticator = new CredentialAuthenticator({
    ...component("sessions"),
    trust,
    sessions: store,
    node,
  });
  const evidence = createEvidence({ ...component("sessions"), trust, store, nodeKey, authenticator });
  const auditLog = new AuditLog(
    { ...component("audit"), now: () => trust.now() },
    {
      file: join(config.dataDir, "audit.db"),
      node,
      retention: { maxRecords: config.auditKeep, maxAgeMs: config.auditKeepDays * DAY_MS },
    },
  );
  const enrolment = createMemberEnrolment({
    ...components,
    ...component("enrolment"),
    keyring,
    discovery: components.pendingDiscovery,
    signCertificates,
  });
  const inquiry = revocationInquiry({
    ...component("enrolment"),
    trust,
    nodeKey,
    witnesses: components.witnesses,
  });
  const apiTokens = new ApiTokens({ trust, keyring }, { node });
  const useCases: SecurityUseCases = {
    authenticator,
    authorize: (principal, access) => authorize(principal, access, (id) => roster.nameOf(id)),
    sessions,
    evidence,
    intents: new Intents({ trust, store, nodeKey }),
    oidc: createOidcLogins({ ...component("sessions"), trust, store }, { node, provider }),
    users: new Users({
      trust,
      keyring,
      hasher,
      onUserChanged: (data, { correlationId }) =>
        events.emit("security.user.changed", { node, data, correlationId }),
    }),
    apiTokens,
    terminalLogins: new TerminalLogins({ ...component("sessions"), apiTokens }),
    enrolment,
    certificates: certificateUseCases(
      { ...component("certificates"), node, trust, keyring, certificates, signCertificates },
      { hsts: config.hsts },
    ),
    audit: auditLog,
    status: (principal) =>
      sessionStatus(principal, {
        trust,
        node,
        nodeName: names.nodeName(),
        oidcLabel: provider?.label,
      }),
  };
  return {
    useCases,
    certificates,
    enrolment,
    unknownTo: () => inquiry.unknownTo(),
    confirm: (password, context) => unlockUser(keyring, actingUser(context), password),
    signAsMesh: (bytes, password, context) =>
      withAuthority(keyring, actingUser(context), password, async (authority) => authority.sign(bytes)),
    early: [auditLog, store, certificates],
    late: [sessions, enrolment, inquiry],
  };
}

/** The user of a call, as trust knows them. */
export function actingUser({
  correlationId,
  requester,
}: Pick<CallContext, "correlationId"> & { readonly requester: ActingUser["principal"] }): ActingUser {
  return { correlationId, principal: requester };
}

/** @throws MeshError INVALID_ARGUMENT, and FAILED_PRECONDITION when the file with the client secret cannot be read */
function oidcProvider(config: Config): OidcOptions | undefined {
  if (config.oidcIssuer === "") return undefined;
  return parseOidcOptions({
    issuer: config.oidcIssuer,
    clientId: config.oidcClientId,
    label: config.oidcLabel,
    ...(config.oidcClientSecretFile === "" ? {} : { clientSecret: readSecret(config.oidcClientSecretFile) }),
  });
}

function readSecret(file: string): string {
  try {
    return withoutQuotes(decodeTyped(readFileSync(file)));
  } catch (error) {
    const reason = errorMessage(error);
    throw new MeshError(
      "FAILED_PRECONDITION",
      `Cannot read the file ${file} (oidc-client-secret-file): ${reason}`,
    );
  }
}
