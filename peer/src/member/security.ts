import { join } from "node:path";
import {
  AuditLog,
  authorize,
  CertificateUseCases,
  ExpiryWarnings,
  keepSignatures,
  type SecurityUseCases,
  sessionStatus,
} from "@pi-controller/access";
import type { Feature, UserSignatures } from "@pi-controller/feature";
import { localAccess, loginActions } from "@pi-controller/hosts";
import { helperClient } from "@pi-controller/hosts/helper";
import type { Network } from "@pi-controller/mesh";
import type { CallContext } from "@pi-controller/procedures";
import { announcementsCollection } from "@pi-controller/roster";
import { SerialQueue, type Service } from "@pi-controller/runtime";
import {
  type CertificateNeed,
  DAY_MS,
  isOutdated,
  MESH_HOST_NAME,
  type MoveTicket,
  type NodeId,
} from "@pi-controller/schema";
import {
  type ActingUser,
  type AuthorityKey,
  type CertifyOrder,
  certificateNeed,
  certificateNeedWatch,
  certifyWaiting,
  createTokenAuthority,
  dropSpentTokenAuthorities,
  type Enrolment,
  NodeCertificates,
  type NodeNames,
  type NodePlaces,
  publishOverdue,
  revocationInquiry,
  signAsUser,
  type UserKey,
  unlockUser,
  waitingRequests,
  withAuthority,
} from "@pi-controller/trust";
import type { CertifiedKey, createAppAuthority } from "@pi-controller/trust/app-certificates";
import type { Config } from "../config/config.ts";
import type { StageContext } from "../context.ts";
import { isSimulated } from "../machine/board.ts";
import { joinOriginsOf } from "../network/addresses.ts";
import { openPendingNetwork } from "../network/pending-network.ts";
import { markForgetting } from "../storage/data-directory.ts";
import type { SpillFiles } from "../storage/spill-files.ts";
import { endLoginClaim } from "../unclaimed/accepts-login.ts";
import { AcceptedSignatures } from "./accepted-signatures.ts";
import { type Authentication, createAuthentication } from "./authentication.ts";
import type { CoreParts, CoreSecurity } from "./core.ts";
import { createMemberEnrolment, type MemberEnrolmentComponents } from "./enrolment.ts";
import { entryNodes } from "./entry-nodes.ts";
import type { SecurityPorts } from "./feature-ports.ts";
import { createMemberNames, type MemberNames } from "./names.ts";
import { untilInRoster } from "./roster-wait.ts";
import { callAudit, deferredJobRuns, userEvidence } from "./user-evidence.ts";
import { signedDigests, userSignatures, validSignatures } from "./user-signatures.ts";
import { observeWitnesses, witnessesOf } from "./witnesses.ts";

export interface MemberSecurityComponents
  extends CoreParts,
    Pick<MemberEnrolmentComponents, "addressBook" | "discovery" | "nodeKey" | "onGone" | "trust"> {
  readonly context: StageContext;
  readonly spillFiles: SpillFiles;
  readonly network: Network;
  /** See `RevocationInquiryComponents`. */
  readonly onTicket: (ticket: MoveTicket, origin: string) => Promise<void>;
  /** This and `featurePorts` are called only after the member is assembled. */
  readonly features: () => readonly Feature[];
  readonly featurePorts: () => SecurityPorts;
}

export interface MemberSecurity extends CoreSecurity, Pick<Authentication, "observeLogouts"> {
  readonly useCases: SecurityUseCases;
  readonly signatures: UserSignatures;
  readonly names: MemberNames;
  /** Every host name that this node answers for. */
  hostNames(): readonly string[];
  /** The host names that no other node answers for. */
  ownHostNames(): readonly string[];
  readonly certificates: NodeCertificates;
  readonly certificateNeed: () => CertificateNeed | undefined;
  readonly expiryWarnings: Pick<ExpiryWarnings, "unresolved">;
  readonly enrolment: Enrolment;
  /** Members that do not know this node; see `RevocationInquiry`. */
  unknownTo(): readonly string[];
  /** Checks the calling user's password. @throws MeshError UNAUTHENTICATED, PERMISSION_DENIED */
  confirm(password: string, context: CallContext): Promise<void>;
  /** Unseals the calling user's own key. @throws MeshError like `confirm` */
  unlockUser(password: string, context: CallContext): Promise<UserKey>;
  /** Signs with the calling user's own key. @throws MeshError UNAUTHENTICATED, PERMISSION_DENIED */
  signAsUser(bytes: Uint8Array, password: string, context: CallContext): Promise<Uint8Array>;
  readonly recoverAdmin: Authentication["recoverAdmin"];
  /** Lends the mesh's authority key to `use`, for an admin. @throws MeshError UNAUTHENTICATED, PERMISSION_DENIED */
  withAuthority<Result>(
    password: string,
    context: CallContext,
    use: (key: AuthorityKey) => Promise<Result>,
  ): Promise<Result>;
  /** Certifies the nodes that wait for it. */
  signCertificates(key: AuthorityKey): Promise<void>;
  /** Creates the CA of an app's name, for an admin. @throws MeshError like `withAuthority` and `createAppAuthority` */
  certifyAppHost(host: string, password: string, context: CallContext): Promise<CertifiedKey>;
}

/** Its refusals call nodes and devices by their names. */
function authorizer({ featurePorts, roster }: MemberSecurityComponents): SecurityUseCases["authorize"] {
  return (principal, access) =>
    authorize(
      principal,
      access,
      (id) => roster.nameOf(id) ?? featurePorts().deviceReferences.nameOf(access.resource, id),
    );
}

/** Assembles a member's authentication, authorisation, certificates, enrolment and audit log. Starts nothing. */
export function createMemberSecurity(config: Config, components: MemberSecurityComponents): MemberSecurity {
  const { context, featurePorts, nodeKey, roster, trust } = components;
  const { component } = context;
  const { node } = nodeKey;
  const nameOf = (id: NodeId) => roster.nameOf(id);
  const names = createMemberNames(config, { ...components, component }, node);
  const certificates = createCertificates(config, components, names);
  const { certifier, certifyListed, signCertificates } = createCertifier(components, names);
  const need = () => certificateNeed(certificates.served(), names.outerAddresses(), trust.now());
  const expiry = createExpiryWarnings(components);
  const authentication = createAuthentication(config, {
    ...components,
    component,
    nameOf: (id) => nameOf(id) ?? id,
    jobRuns: deferredJobRuns(() => featurePorts().jobRuns),
    findTablet: (keyHash) => featurePorts().findTablet(keyHash),
    onUsed: (id) => expiry.noteUse(id),
    validSignatures: () => signaturesIn(components),
    // Signs what has been waiting for the authority key; usually nothing.
    async onAuthorityUnlocked(key) {
      await publishOverdue(trust, key);
      await certifyListed(key);
      await dropSpentTokenAuthorities(trust, key);
    },
    onPasswordConfirmed: certifyListed,
  });
  const { keyring, oidcLabel } = authentication;
  const auditLog = createAuditLog(config, components);
  const enrolment = createMemberEnrolment({
    ...components,
    ...component("enrolment"),
    keyring,
    isSplit: () => isSplit(components),
    openPendingNetwork: () => openPendingNetwork(component("network")),
    wipe: () => markForgetting(config.dataDir),
    signCertificates,
    beforeRetirement: (key) => keepSignaturesOfDeparted(components, key),
    certifyJoinToken: (key, token) => createTokenAuthority(certifier, key, token),
  });
  const signing = { signCertificates: certifyListed, places: placesOf(components, names) };
  const upkeep = [authentication.waitingWork, ...createUpkeep(config, components, need)];
  const inquiry = createRevocationInquiry(config, components);
  const useCases: SecurityUseCases = {
    ...authentication.useCases,
    authorize: authorizer(components),
    enrolment,
    certificates: createCertificateUseCases(config, components, { keyring, certificates, ...signing }),
    audit: auditLog,
    status: (principal) => ({
      ...sessionStatus(principal, {
        trust,
        node,
        nodeName: names.nodeName(),
        oidcLabel,
        rememberDays: config.sessionRememberDays,
      }),
      ...(principal !== undefined && { nodes: entryNodes(components) }),
    }),
  };
  const accepted = createAcceptedSignatures(config, components);
  return {
    useCases,
    observeLogouts: authentication.observeLogouts,
    signatures: userSignatures(useCases, accepted),
    evidence: userEvidence(useCases, (text) => featurePorts().verifyController(text)),
    callAudit: callAudit(useCases),
    names,
    ...hostNamesOf(names, certificates),
    certificates,
    certificateNeed: need,
    expiryWarnings: expiry,
    enrolment,
    unknownTo: () => inquiry.unknownTo(),
    confirm: async (password, call) => {
      await unlockUser(keyring, actingUser(call), password);
    },
    unlockUser: (password, call) => unlockUser(keyring, actingUser(call), password),
    signAsUser: (bytes, password, call) => signAsUser(keyring, actingUser(call), password, bytes),
    recoverAdmin: authentication.recoverAdmin,
    withAuthority: (password, call, use) => withAuthority(keyring, actingUser(call), password, use),
    signCertificates,
    certifyAppHost: (host, password, call) =>
      withAuthority(keyring, actingUser(call), password, (key) => certifyAppHost(certifier, key, host)),
    // Finding the machine's names over mDNS takes a second. That comes after the pins, which float until they are driven,
    // and before the certificates, which need the names.
    early: [
      names.watch,
      accepted,
      auditLog,
      authentication.sessionStore,
      authentication.codeClaims,
      certificates,
    ],
    late: [authentication.sessions, authentication.failoverCleanup, expiry, enrolment, inquiry, ...upkeep],
  };
}

function signaturesIn({
  context,
  features,
}: Pick<MemberSecurityComponents, "context" | "features">): Promise<string[]> {
  return validSignatures(features(), context.component("users").logger);
}

async function keepSignaturesOfDeparted(
  components: MemberSecurityComponents,
  key: AuthorityKey,
): Promise<void> {
  const { trust } = components;
  const nodes = [...trust.view.revocations.values()].flatMap(({ by, node }) => (by === node ? [node] : []));
  if (nodes.length > 0)
    await keepSignatures({ trust, validSignatures: () => signaturesIn(components) }, { nodes }, key);
}

const certifyAppHost: typeof createAppAuthority = async (...args) =>
  (await import("@pi-controller/trust/app-certificates")).createAppAuthority(...args);

function hostNamesOf(
  names: MemberNames,
  certificates: NodeCertificates,
): Pick<MemberSecurity, "hostNames" | "ownHostNames"> {
  return {
    // A name that the mesh has certified remains valid after the node is renamed; see `reviewRequest`.
    hostNames: () => [
      ...names.certificateNames().dnsNames,
      ...names.reachableDnsNames(),
      ...certificates.served().leaf.names.dnsNames,
    ],
    ownHostNames: () =>
      [...names.reachableDnsNames(), ...names.certificateNames().dnsNames].filter(
        (name) => name !== MESH_HOST_NAME,
      ),
  };
}

function createCertifier(
  { context, documents, featurePorts, roster, trust }: MemberSecurityComponents,
  names: MemberNames,
) {
  const nodeName = (id: NodeId) => roster.nameOf(id);
  const certifier = { ...context.component("certificates"), ...names, trust, nodeName };
  // Two runs at once would answer the same request with the same version.
  const queue = new SerialQueue();
  const signCertificates = (key: AuthorityKey, order?: CertifyOrder): Promise<void> =>
    queue.run(() => certifyWaiting(certifier, key, order));
  /** A node's own name is certified only if the roster has it, and a request is answered only once. */
  async function certifyListed(key: AuthorityKey, order?: CertifyOrder): Promise<void> {
    const waiting = waitingRequests(trust.view).map((request) => request.node);
    await untilInRoster({ clock: context.clock, documents }, waiting);
    await signCertificates(key, order);
    // Every admin login and every change of the root passes through here.
    await featurePorts().sealRoot(key);
  }
  return { certifier, certifyListed, signCertificates };
}

function placesOf({ documents: { mesh }, nodes }: MemberSecurityComponents, names: MemberNames): NodePlaces {
  return {
    siteOf: (node) => nodes.siteOf(node),
    addressesOf: (node) =>
      (mesh.collection(announcementsCollection).get(node)?.apiUrls ?? [])
        .flatMap((url) => URL.parse(url)?.hostname ?? [])
        .filter((address) => !names.sharedAddresses().includes(address)),
  };
}

/** Reports a certificate that needs an admin, and stops the machine's login from claiming it again. */
function createUpkeep(
  config: Config,
  { context, events, nodeKey: { node } }: MemberSecurityComponents,
  need: MemberSecurity["certificateNeed"],
): Service[] {
  const watch = certificateNeedWatch({
    ...context.component("certificates"),
    need,
    onNeeded: ({ detail, fix }) =>
      events.emit("security.certificate.needed", { node, data: { message: `${detail} ${fix}` } }),
  });
  if (isSimulated(config)) return [watch];
  return [
    watch,
    endLoginClaim({
      ...context.component("enrolment"),
      access: localAccess(),
      host: helperClient(loginActions),
    }),
  ];
}

function createCertificates(
  config: Config,
  { context, events, nodeKey, trust }: MemberSecurityComponents,
  names: NodeNames,
): NodeCertificates {
  const { node } = nodeKey;
  return new NodeCertificates(
    {
      ...context.component("certificates"),
      names,
      now: () => trust.now(),
      membership: { node, key: nodeKey, trust },
      onRenewed: (expiresAt) => events.emit("security.certificate.renewed", { node, data: { expiresAt } }),
    },
    { directory: config.dataDir, keys: context.keys },
  );
}

function createCertificateUseCases(
  { hsts }: Config,
  { context, events, features, nodeKey: { node }, roster, trust }: MemberSecurityComponents,
  parts: Pick<
    ConstructorParameters<typeof CertificateUseCases>[0],
    "certificates" | "keyring" | "places" | "signCertificates"
  >,
): CertificateUseCases {
  return new CertificateUseCases(
    {
      ...context.component("certificates"),
      ...parts,
      node,
      trust,
      nodeName: (id) => roster.nameOf(id),
      validSignatures: () => signaturesIn({ context, features }),
      onRootChanged: (change, data) => events.emit(`security.root.${change}`, { node, data }),
    },
    { hsts },
  );
}

function createAcceptedSignatures(
  config: Config,
  { context, features }: MemberSecurityComponents,
): AcceptedSignatures {
  return new AcceptedSignatures(
    { ...context.component("peer"), digestsInUse: () => signedDigests(features()) },
    { directory: config.dataDir },
  );
}

function createExpiryWarnings({ context, events, nodeKey, trust }: MemberSecurityComponents): ExpiryWarnings {
  return new ExpiryWarnings({
    clock: context.clock,
    trust,
    onExpiring: (data) => events.emit("security.credential.expiring", { node: nodeKey.node, data }),
  });
}

function createAuditLog(config: Config, { context, nodeKey, trust }: MemberSecurityComponents): AuditLog {
  return new AuditLog(
    { ...context.component("audit"), now: () => trust.now(), retentionNow: () => trust.clock.retentionNow() },
    {
      file: join(config.dataDir, "audit.db"),
      node: nodeKey.node,
      retention: { maxRecords: config.auditKeep, maxAgeMs: config.auditKeepDays * DAY_MS },
    },
  );
}

/** Creates the service that asks unreachable members, through their APIs, whether this node was revoked. */
function createRevocationInquiry(
  config: Config,
  { context, documents, membership, network, nodeKey, onTicket, trust }: MemberSecurityComponents,
): ReturnType<typeof revocationInquiry> {
  const joinOrigins = joinOriginsOf(config.join, config.port);
  return revocationInquiry({
    ...context.component("enrolment"),
    trust,
    nodeKey,
    onTicket,
    isSplit: () => isSplit({ documents, trust }),
    observeWitnesses: (listener) => observeWitnesses({ membership, network, trust }, listener),
    witnesses: () =>
      witnessesOf({
        self: nodeKey.node,
        members: trust.view.members.keys(),
        connected: network.status().connections.map(({ peer }) => peer),
        stateOf: (id) => membership.member(id)?.state,
        apiUrlsOf: (id) => documents.mesh.collection(announcementsCollection).get(id)?.apiUrls ?? [],
        joinOrigins,
      }),
  });
}

/** Whether some member last ran another protocol. */
function isSplit({ documents, trust }: Pick<MemberSecurityComponents, "documents" | "trust">): boolean {
  const announcements = documents.mesh.collection(announcementsCollection).all();
  return announcements.some((each) => trust.view.members.has(each.id) && isOutdated(each));
}

/** The calling user, in the form that the trust package expects. */
export function actingUser({
  correlationId,
  requester,
}: Pick<CallContext, "correlationId"> & { readonly requester: ActingUser["principal"] }): ActingUser {
  return { correlationId, principal: requester };
}
