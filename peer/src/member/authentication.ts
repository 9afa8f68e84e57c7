import { join } from "node:path";
import {
  ApiTokens,
  ChangeGate,
  CLAIM_METHOD,
  CredentialAuthenticator,
  createEvidence,
  createOidcLogins,
  defaultSessionOptions,
  gateFactsOf,
  Intents,
  type OidcOptions,
  parseOidcOptions,
  type SecurityUseCases,
  SessionStore,
  Sessions,
  TerminalLogins,
  TrustedProviders,
  Users,
  type UsersComponents,
  type ValidSignatures,
} from "@pi-controller/access";
import type { FailoverPasses } from "@pi-controller/access/failover";
import type { MeshLogins, MeshLoginsComponents } from "@pi-controller/access/mesh-logins";
import type { AdminRecovery } from "@pi-controller/access/recovery";
import type { SecondFactors, SecondFactorsComponents } from "@pi-controller/access/second-factors";
import { type Documents, defineCollection } from "@pi-controller/document";
import type { Membership, Network } from "@pi-controller/mesh";
import type { FindTablet, JobRuns } from "@pi-controller/procedures";
import {
  backgroundService,
  decodeTyped,
  Emitter,
  errorMessage,
  readLimitedFileSync,
  type Service,
  type Unsubscribe,
  withoutQuotes,
} from "@pi-controller/runtime";
import { DAY_MS, HOUR_MS, MeshError, type NodeId, sessionViewSchema } from "@pi-controller/schema";
import type { Events } from "@pi-controller/telemetry";
import {
  type AuthorityKey,
  encodeNews,
  exchangeWithMajority,
  type Keyring,
  LoginLimit,
  limitedKeyring,
  NEWS_METHOD,
  type NodeKey,
  PasswordHasher,
  passwordKeyring,
  type Trust,
} from "@pi-controller/trust";
import * as z from "zod";
import type { Config } from "../config/config.ts";
import type { Component } from "../context.ts";
import { UNSAVED_LOGOUTS } from "../storage/data-directory.ts";
import type { FileContent } from "../storage/spill-file.ts";
import type { SpillFiles } from "../storage/spill-files.ts";
import { authorityWork } from "./authority-work.ts";

/** In each node's document: its sessions that have a failover pass. Other nodes accept a pass only while it is listed. */
const failoverSessions = defineCollection({
  name: "failover-sessions",
  backup: { omitted: "identity" },
  schema: z.object({
    id: z.string(),
    /** Lets users find and end the session while its node is off. */
    view: sessionViewSchema.extend({ logoutVersion: z.int() }).optional(),
  }),
});

export interface AuthenticationComponents {
  readonly spillFiles: SpillFiles;
  readonly documents: Pick<Documents, "node" | "own">;
  readonly component: Component;
  readonly trust: Trust;
  readonly nodeKey: NodeKey;
  readonly network: Network;
  readonly membership: Pick<Membership, "member">;
  readonly nameOf: (node: NodeId) => string;
  readonly events: Pick<Events, "emit">;
  readonly validSignatures: ValidSignatures;
  readonly jobRuns: JobRuns;
  readonly findTablet: FindTablet;
  /** See `AuthenticatorComponents`. */
  readonly onUsed: (credentialId: string) => void;
  /** Called while an admin's login has the mesh's authority key unsealed. */
  readonly onAuthorityUnlocked: (key: AuthorityKey) => Promise<void>;
  /** Runs after an admin has confirmed an action with their password. */
  readonly onPasswordConfirmed: (key: AuthorityKey) => Promise<void>;
}

/** Users, and the ways in which they prove who they are. */
export interface Authentication {
  readonly useCases: Pick<
    SecurityUseCases,
    | "apiTokens"
    | "authenticator"
    | "evidence"
    | "failover"
    | "gate"
    | "intents"
    | "onCredentialsChanged"
    | "invitations"
    | "meshLogins"
    | "oidc"
    | "oidcProviders"
    | "secondFactors"
    | "sessions"
    | "terminalLogins"
    | "users"
  >;
  /** Checks passwords, with a limit on wrong attempts. */
  readonly keyring: Keyring;
  /** Resets an admin with the keys from the emergency kit. @returns their name */
  readonly recoverAdmin: (recovery: AdminRecovery) => Promise<string>;
  readonly sessionStore: Service;
  readonly waitingWork: Service;
  readonly sessions: Service;
  /** Calls back after sessions of this node have ended. */
  readonly observeLogouts: (listener: () => void) => Unsubscribe;
  /** Withdraws the failover passes of sessions that ended while the peer was not running. */
  readonly failoverCleanup: Service;
  /** Tells other nodes which one-time codes have been used. */
  readonly codeClaims: Service;
  /** The name of the single sign-on provider, if one is configured. */
  readonly oidcLabel: string | undefined;
}

/** @throws MeshError when the OIDC settings are invalid, or the client secret cannot be read */
export function createAuthentication(config: Config, components: AuthenticationComponents): Authentication {
  const { component, events, membership, network, nodeKey, onAuthorityUnlocked, trust, validSignatures } =
    components;
  const { findTablet, jobRuns, onUsed } = components;
  const { node } = nodeKey;
  const gate = new ChangeGate({ ...component("sessions"), factsOf: (who) => gateFactsOf(who, trust.view) });
  const common = { ...component("sessions"), trust, gate };
  const hasher = new PasswordHasher(component("users"));
  const passwords = passwordKeyring({ trust, hasher });
  const limited = limitedKeyring({ ...component("users"), keyring: passwords });
  const waitingWork = authorityWork({ ...common, keyring: limited, work: components.onPasswordConfirmed });
  const { keyring } = waitingWork;
  const logouts = new Emitter<void>((error) => common.logger.error({ error }, "A logout listener failed"));
  const onEnded = () => {
    withdrawEndedSessions(components, store);
    logouts.emit();
  };
  const store: SessionStore = new SessionStore(
    { ...common, onEnded, unsavedLogouts: unsavedLogoutsIn(components.spillFiles) },
    {
      ...defaultSessionOptions,
      file: join(config.dataDir, "sessions.db"),
      idleMs: config.sessionIdleHours * HOUR_MS,
      absoluteMs: config.sessionDays * DAY_MS,
      rememberedMs: config.sessionRememberDays * DAY_MS,
    },
  );
  const isDown = (id: NodeId) => membership.member(id)?.state === "dead";
  let loaded: Promise<SecondFactors> | undefined;
  const secondFactors = (): Promise<SecondFactors> =>
    (loaded ??= loadSecondFactors(components, { gate, keyring, sessions, isDown }));
  const sessions: Sessions = new Sessions({
    ...common,
    // Not the limited keyring: logins have their own limit, by user name and address.
    keyring: passwords,
    hasher,
    store,
    limit: new LoginLimit(component("sessions")),
    nodeKey,
    validSignatures,
    useCode: async (...args) => (await secondFactors()).useCode(...args),
    onLoginLocked: (data) => events.emit("security.login.locked", { node, data }),
    onAuthorityUnlocked,
  });
  const provider = oidcProvider(config);
  let passes: Promise<FailoverPasses> | undefined;
  const failover = () => (passes ??= loadFailover(components, store, sessions));
  let logins: Promise<MeshLogins> | undefined;
  const bearers = { failover, findTablet, jobRuns, onUsed };
  const authenticator = new CredentialAuthenticator({ ...common, ...bearers, sessions: store, node });
  const apiTokens = new ApiTokens({ trust, keyring, validSignatures }, { node });
  return {
    useCases: {
      authenticator,
      sessions,
      gate,
      onCredentialsChanged: (data, correlationId) =>
        events.emit("security.credentials.changed", { node, data, correlationId }),
      secondFactors,
      failover,
      meshLogins: () => (logins ??= loadMeshLogins(components, { isDown, keyring, sessions, store })),
      evidence: createEvidence({ ...common, ...bearers, store, nodeKey, authenticator }),
      intents: new Intents({ trust, store, nodeKey }),
      oidc: createOidcLogins({ ...common, store }, { node, provider }),
      oidcProviders: new TrustedProviders({ ...common, keyring, store, validSignatures }, { provider }),
      ...userUseCases(components, { keyring, hasher, isDown }),
      apiTokens,
      terminalLogins: new TerminalLogins({ ...component("sessions"), apiTokens }),
    },
    keyring,
    recoverAdmin: async (recovery) =>
      (await import("@pi-controller/access/recovery")).recoverAdmin({ ...components, hasher }, recovery),
    sessionStore: store,
    waitingWork,
    sessions,
    observeLogouts: (listener) => logouts.on(listener),
    failoverCleanup: backgroundService("failover passes", onEnded),
    codeClaims: backgroundService("code claims", (subscriptions) => {
      subscriptions.add(
        network.handle(CLAIM_METHOD, async (request) => (await secondFactors()).answerClaim(request)),
      );
    }),
    oidcLabel: provider?.label,
  };
}

function userUseCases(
  { component, events, network, nodeKey: { node }, trust, validSignatures }: AuthenticationComponents,
  {
    isDown,
    ...passwords
  }: Pick<UsersComponents, "hasher" | "keyring"> & Pick<MeshLoginsComponents, "isDown">,
): Pick<SecurityUseCases, "invitations" | "users"> {
  const parts: UsersComponents = {
    ...passwords,
    trust,
    validSignatures,
    exchangeWithMajority: (keys) =>
      exchangeWithMajority({ ...component("sessions"), trust, network, isDown }, keys),
    onUserChanged: (data, { correlationId }) =>
      events.emit("security.user.changed", { node, data, correlationId }),
  };
  const users = new Users(parts);
  const load = async () =>
    new (await import("@pi-controller/access/invitations")).Invitations({ ...parts, users });
  let loaded: ReturnType<typeof load> | undefined;
  return { users, invitations: () => (loaded ??= load()) };
}

async function loadFailover(
  components: AuthenticationComponents,
  store: SessionStore,
  sessions: Sessions,
): Promise<FailoverPasses> {
  const { documents, nodeKey, trust } = components;
  const module = await import("@pi-controller/access/failover");
  return new module.FailoverPasses({
    trust,
    nodeKey,
    store,
    published: {
      async add(id) {
        const published = documents.own.collection(failoverSessions);
        // A page renews its pass often, which must not write to every node's card.
        if (published.get(id)?.view === undefined) {
          const { logoutVersion = 0, userId = null } = store.get(id) ?? {};
          const view = sessions.list({ principal: { userId } }, false).find((session) => session.id === id);
          await published.put(id, { id, view: view && { ...view, logoutVersion } });
        }
        // The session may have ended during the write.
        withdrawEndedSessions(components, store);
      },
      has: (node, id) => documents.node(node).collection(failoverSessions).get(id) !== undefined,
    },
  });
}

/** After a failed write, the next call tries again. */
function withdrawEndedSessions(
  { component, documents }: AuthenticationComponents,
  store: SessionStore,
): void {
  const published = documents.own.collection(failoverSessions);
  for (const { id } of published.all()) {
    if (store.get(id) !== undefined) continue;
    published.delete(id).catch((error: unknown) => {
      component("sessions").logger.warn(
        { error, session: id },
        "Failed to withdraw the failover pass of a session",
      );
    });
  }
}

async function loadMeshLogins(
  components: AuthenticationComponents,
  logins: Pick<MeshLoginsComponents, "isDown" | "keyring" | "sessions" | "store">,
): Promise<MeshLogins> {
  const { component, documents, events, network } = components;
  const { node } = components.nodeKey;
  const module = await import("@pi-controller/access/mesh-logins");
  return new module.MeshLogins({
    ...components,
    ...component("sessions"),
    ...logins,
    node,
    publishedBy: (id) =>
      documents
        .node(id)
        .collection(failoverSessions)
        .all()
        .flatMap(({ view }) => view ?? []),
    deliver: (id, envelopes) => network.request(id, NEWS_METHOD, encodeNews(envelopes), { timeoutMs: 3_000 }),
    onUserChanged: (data, { correlationId }) =>
      events.emit("security.user.changed", { node, data, correlationId }),
  });
}

async function loadSecondFactors(
  { component, events, network, nodeKey: { node }, trust }: AuthenticationComponents,
  logins: Pick<SecondFactorsComponents, "gate" | "isDown" | "keyring" | "sessions">,
): Promise<SecondFactors> {
  const module = await import("@pi-controller/access/second-factors");
  return new module.SecondFactors({
    ...component("sessions"),
    ...logins,
    trust,
    network,
    onCodesLocked: (data) => events.emit("security.second-factor.locked", { node, data }),
    onUserChanged: (data, { correlationId }) =>
      events.emit("security.user.changed", { node, data, correlationId }),
    onRequirementChanged: (data, { correlationId }) =>
      events.emit("security.second-factor.required", { node, data, correlationId }),
  });
}

function oidcProvider(config: Config): OidcOptions | undefined {
  if (config.oidcIssuer === "") return undefined;
  return parseOidcOptions({
    issuer: config.oidcIssuer,
    clientId: config.oidcClientId,
    label: config.oidcLabel,
    ...(config.oidcSecondFactorAcr === "" ? {} : { secondFactorAcr: config.oidcSecondFactorAcr }),
    ...(config.oidcClientSecretFile === "" ? {} : { clientSecret: readSecret(config.oidcClientSecretFile) }),
  });
}

function readSecret(file: string): string {
  try {
    return withoutQuotes(decodeTyped(readLimitedFileSync(file)));
  } catch (error) {
    const message = `Cannot read the file ${file} (oidc-client-secret-file): ${errorMessage(error)}`;
    throw new MeshError("FAILED_PRECONDITION", message);
  }
}

function unsavedLogoutsIn(spillFiles: SpillFiles): FileContent<string> {
  const file = spillFiles.text(UNSAVED_LOGOUTS);
  return { read: () => file.read(), write: (text) => file.writeOrSpill(text) };
}
