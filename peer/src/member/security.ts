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
import type { Feature } from "@pi-controller/feature";
import { machineNamesWatch } from "@pi-controller/hardware/names";
import type { Network } from "@pi-controller/mesh";
import { announcementsCollection, nodesCollection } from "@pi-controller/nodes";
import type { CallContext } from "@pi-controller/procedures";
import { decodeTyped, errorMessage, Subscriptions, withoutQuotes } from "@pi-controller/runtime";
import { MESH_HOST_NAME, MeshError, type NodeId } from "@pi-controller/schema";
import {
  type ActingUser,
  type AuthorityKey,
  certifyWaiting,
  type Enrolment,
  LoginLimit,
  limitedKeyring,
  NodeCertificates,
  type NodeNames,
  namesOfNode,
  PasswordHasher,
  passwordKeyring,
  publishOverdue,
  revocationInquiry,
  unlockUser,
  withAuthority,
} from "@pi-controller/trust";
import type { Config } from "../config/config.ts";
import type { StageContext } from "../context.ts";
import { knockOriginsOf } from "../network/addresses.ts";
import { openPendingNetwork } from "../network/pending-network.ts";
import { reachableNames } from "../network/reachable-names.ts";
import { markForgetting } from "../storage/data-directory.ts";
import type { CoreParts, CoreSecurity } from "./core.ts";
import { createMemberEnrolment, type MemberEnrolmentComponents } from "./enrolment.ts";
import { callAudit, userEvidence } from "./user-evidence.ts";
import { witnessesOf } from "./witnesses.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

export interface MemberSecurityComponents
  extends CoreParts,
    Pick<
      MemberEnrolmentComponents,
      "addressBook" | "discovery" | "nodeKey" | "onGone" | "secrets" | "trust"
    > {
  readonly context: StageContext;
  readonly network: Network;
  /** Once the member is put together. */
  readonly features: () => readonly Feature[];
}

export interface MemberSecurity extends CoreSecurity {
  readonly useCases: SecurityUseCases;
  readonly names: NodeNames;
  /** All by which this node is asked for. */
  hostNames(): readonly string[];
  /** Those that no other node answers for. */
  ownHostNames(): readonly string[];
  readonly certificates: NodeCertificates;
  readonly enrolment: Enrolment;
  /** Members that do not know this node; see `RevocationInquiry`. */
  unknownTo(): readonly string[];
  /** Whether it is the user who asks. @throws MeshError UNAUTHENTICATED, PERMISSION_DENIED */
  confirm(password: string, context: CallContext): Promise<void>;
  /** Has the authority of the mesh sign, for an admin. @throws MeshError UNAUTHENTICATED, PERMISSION_DENIED */
  signAsMesh(bytes: Uint8Array, password: string, context: CallContext): Promise<Uint8Array>;
}

/** Who may do what on a member, put together. */
export function createMemberSecurity(config: Config, components: MemberSecurityComponents): MemberSecurity {
  const { documents, events, features, membership, network, nodeKey, roster, trust } = components;
  const { component, keys } = components.context;
  const { node } = nodeKey;
  const machineNames = machineNamesWatch(component("network"));
  const reachable = () => reachableNames(config, machineNames.current());
  const sharedAddresses = () => features().flatMap((feature) => feature.sharedAddresses?.() ?? []);
  const names: NodeNames = {
    nodeName: () => roster.nameOf(node) ?? config.name,
    certificateNames() {
      const { dnsNames, ipAddresses } = reachable();
      return namesOfNode(names.nodeName(), { dnsNames, ipAddresses: [...sharedAddresses(), ...ipAddresses] });
    },
    observe(listener) {
      const subscriptions = new Subscriptions();
      subscriptions.add(
        machineNames.observe(listener),
        documents.mesh.collection(nodesCollection).observe(listener),
      );
      return () => subscriptions.end();
    },
  };
  const hasher = new PasswordHasher(component("users"));
  const passwords = passwordKeyring({ trust, hasher });
  const keyring = limitedKeyring({ ...component("users"), keyring: passwords });
  const nameOf = (id: NodeId) => roster.nameOf(id);
  const certifier = { ...component("certificates"), trust, nodeName: nameOf, sharedAddresses };
  const certificates = new NodeCertificates(
    {
      ...component("certificates"),
      names,
      now: () => trust.now(),
      membership: { node, key: nodeKey, trust },
      onRenewed: (expiresAt) => events.emit("security.certificate.renewed", { node, data: { expiresAt } }),
    },
    { directory: config.dataDir, keys },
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
    openPendingNetwork: () => openPendingNetwork(component("network")),
    wipe: () => markForgetting(config.dataDir),
    signCertificates,
  });
  const joinOrigins = knockOriginsOf(config.join, config.port);
  const inquiry = revocationInquiry({
    ...component("enrolment"),
    trust,
    nodeKey,
    witnesses: () =>
      witnessesOf({
        self: node,
        members: trust.view.members.keys(),
        connected: network.status().connections.map(({ peer }) => peer),
        stateOf: (id) => membership.member(id)?.state,
        apiUrlsOf: (id) => documents.mesh.collection(announcementsCollection).get(id)?.apiUrls ?? [],
        joinOrigins,
      }),
  });
  const apiTokens = new ApiTokens({ trust, keyring }, { node });
  const useCases: SecurityUseCases = {
    authenticator,
    authorize: (principal, access) => authorize(principal, access, nameOf),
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
      sessionStatus(principal, { trust, node, nodeName: names.nodeName(), oidcLabel: provider?.label }),
  };
  return {
    useCases,
    evidence: userEvidence(useCases, features),
    callAudit: callAudit(useCases),
    names,
    // A name that the mesh has certified stays this node's, whatever it is called since: see `reviewRequest`.
    hostNames: () => [
      ...names.certificateNames().dnsNames,
      ...reachable().dnsNames,
      ...certificates.served().leaf.names.dnsNames,
    ],
    ownHostNames: () =>
      [...reachable().dnsNames, ...names.certificateNames().dnsNames].filter(
        (name) => name !== MESH_HOST_NAME,
      ),
    certificates,
    enrolment,
    unknownTo: () => inquiry.unknownTo(),
    confirm: (password, context) => unlockUser(keyring, actingUser(context), password),
    signAsMesh: (bytes, password, context) =>
      withAuthority(keyring, actingUser(context), password, async (authority) => authority.sign(bytes)),
    // Finding the machine's names takes mDNS a second: after the pins, which float until then, and before the certificates.
    early: [machineNames, auditLog, store, certificates],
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
    const message = `Cannot read the file ${file} (oidc-client-secret-file): ${errorMessage(error)}`;
    throw new MeshError("FAILED_PRECONDITION", message);
  }
}
