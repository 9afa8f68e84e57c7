import { randomUUID } from "node:crypto";
import {
  type AuditEntry,
  ChangeGate,
  type CredentialChange,
  type GateFacts,
  type PresentedCredentials,
  type Principal,
  principalView,
  type SecurityUseCases,
} from "@pi-controller/access";
import { manifests } from "@pi-controller/catalog/manifests";
import { systemClock } from "@pi-controller/runtime";
import {
  type Access,
  accessModelOf,
  MeshError,
  type Rule,
  rulesAllow,
  type SessionStatus,
  type SessionView,
} from "@pi-controller/schema";
import { memoryActs } from "./memory-acts.ts";
import { nodeId } from "./samples.ts";
import { PASSWORD, SECRET, unclaimedStatus, userView } from "./security-samples.ts";

/** Keyed by user name. A user's bearer token is `token-` followed by the name. */
const accounts: Readonly<
  Record<string, { readonly roles: readonly string[]; readonly rules: readonly Rule[] }>
> = {
  ada: { roles: ["admin"], rules: [{ verbs: ["*"], resources: ["*"] }] },
  mona: { roles: ["monitor"], rules: [{ verbs: ["get", "list", "watch"], resources: [...monitored()] }] },
  /** A tenant: may do everything in one namespace, and nothing else. */
  tess: {
    roles: ["plant"],
    rules: [{ verbs: ["*"], resources: ["*"], namespaces: ["plant"] }],
  },
  /** May revoke other users' pins, but cannot reserve any. */
  rita: { roles: ["warden"], rules: [{ verbs: ["revoke"], resources: ["gpio"] }] },
  /** May release their own pins, but not anybody else's. */
  dora: { roles: ["guest"], rules: [{ verbs: ["delete"], resources: ["gpio"] }] },
  /** Is logged in, and has no rights. */
  nemo: { roles: [], rules: [] },
};
export type UserName = "ada" | "mona" | "tess" | "rita" | "dora" | "nemo";

export const bearerOf = (name: UserName) => `token-${name}`;

interface Session {
  readonly id: string;
  readonly name: string;
}

/** In-memory security use cases for edge tests. They give the real responses and errors, without the trust layer. */
export class MemorySecurity implements SecurityUseCases {
  readonly #sessions = new Map<string, Session>();
  /** Users whose access was revoked after they had authenticated. */
  readonly shutOut = new Set<string>();
  readonly records: AuditEntry[] = [];
  /** The credentials that each request presented. */
  readonly presented: PresentedCredentials[] = [];
  /** Applies to every caller. */
  gateFacts: GateFacts = { isProgram: false, hasScope: false, hasFactor: false, isFactorRequired: false };
  /** The kind of credential that bearer tokens stand for. */
  bearerKind: Principal["via"] = "api-token";
  readonly gate = new ChangeGate({ clock: systemClock(), factsOf: () => this.gateFacts });
  readonly credentialChanges: CredentialChange[] = [];
  readonly onCredentialsChanged = (change: CredentialChange) => void this.credentialChanges.push(change);
  readonly #acts = memoryActs();
  readonly users: SecurityUseCases["users"] = this.#acts.users;
  readonly apiTokens = this.#acts.apiTokens;
  readonly terminalLogins = this.#acts.terminalLogins;
  readonly enrolment = this.#acts.enrolment;
  readonly oidcProviders = this.#acts.oidcProviders;
  readonly certificates = this.#acts.certificates;

  /** None of its procedures has a sample request. */
  readonly secondFactors = () =>
    Promise.reject(new MeshError("UNIMPLEMENTED", "There are no second factors"));

  readonly authenticator = {
    authenticate: async (credentials: PresentedCredentials): Promise<Principal | undefined> => {
      this.presented.push(credentials);
      const { session, bearer, clientCertificate } = credentials;
      if (session !== undefined) return this.#ofSession(session);
      if (bearer !== undefined) return this.#known(bearer.replace(/^token-/, ""), this.bearerKind, bearer);
      if (clientCertificate !== undefined) return this.#known("ada", "client-certificate", "certificate");
      return undefined;
    },
    stillValid: ({ userName }: Principal) => !this.shutOut.has(userName),
    renewed: () => undefined,
  };

  readonly authorize = ({ userName, rules }: Principal, access: Access): string | undefined =>
    rulesAllow(rules, access) ? undefined : `${userName} may not ${access.verb} ${access.resource}`;

  readonly failover: SecurityUseCases["failover"] = async () => ({
    issue: async () => ({
      token: `${SECRET}.failover`,
      expiresAt: "2026-11-21T18:00:00.000Z",
      remembered: false,
    }),
  });

  readonly sessions: SecurityUseCases["sessions"] = {
    login: async ({ userName, password }) => {
      if (accounts[userName] === undefined || password !== PASSWORD) {
        throw new MeshError("UNAUTHENTICATED", "User name or password is wrong");
      }
      return this.openSession(userName);
    },
    logout: async (secret) => void this.#sessions.delete(secret),
    disabledUserOf: () => undefined,
    userNameOf: (typed) => (Object.hasOwn(accounts, typed) ? typed : undefined),
    list: (acting, all) => this.#sessionViews(acting, all),
    jwt: async () => ({ token: `${SECRET}.jwt`, expiresAt: "2026-11-21T10:05:00.000Z" }),
    stopPass: async () => ({ token: `${SECRET}.stop`, expiresAt: "2026-11-21T10:15:00.000Z" }),
    changePassword: async ({ password }) => {
      if (password !== PASSWORD) throw new MeshError("UNAUTHENTICATED", "The password is wrong");
    },
  };

  readonly invitations: SecurityUseCases["invitations"] = async () => {
    const invitation = { userName: "mona", displayName: "Mona", expiresAt: "2026-11-28T10:00:00.000Z" };
    const issue = async () => ({ ...invitation, token: SECRET });
    return { invite: issue, reinvite: issue, find: () => invitation, accept: async () => invitation };
  };

  readonly meshLogins: SecurityUseCases["meshLogins"] = async () => ({
    sessions: {
      list: async (acting, { all }) => ({ items: this.#sessionViews(acting, all) }),
      end: async (id, acting) => {
        const all = acting.may({ verb: "delete", resource: "sessions" });
        const found = [...this.#sessions].find(
          ([, session]) => session.id === id && (all || session.name === acting.principal.userName),
        );
        if (found === undefined) throw new MeshError("NOT_FOUND", "There is no such session");
        this.#sessions.delete(found[0]);
      },
    },
    list: async () => ({ items: [], unanswered: [] }),
    logOut: async () => ({ revoked: [], remaining: [], lapsedRecords: 0, unanswered: [] }),
    logOutToken: async () => {},
  });

  /** In the format that the nodes of `@pi-controller/pins/testing` accept. */
  readonly evidence: SecurityUseCases["evidence"] = {
    of: async ({ principal }) => `proof-of-${principal.userName}`,
    verify: async (text) => this.#known(text.replace(/^proof-of-/, ""), "jwt", text),
  };

  readonly intents: SecurityUseCases["intents"] = {
    sign: async ({ principal }, _credentials, digest) => `${principal.userName}/${digest}`,
    verify: async (text, digest) => {
      const [name = "", signed] = text.split("/");
      if (signed !== digest) throw new MeshError("UNAUTHENTICATED", "The signature is not valid");
      return this.#known(name, "jwt", text);
    },
    recallUser: () => undefined,
    verifyLasting: (text, digest) => this.intents.verify(text, digest),
    examine: async (text, digest) => ({
      signer: await this.intents.verify(text, digest),
      problem: undefined,
    }),
    recall: (text) => ({
      signer: this.#known(text.split("/")[0] ?? "", "jwt", text),
      userId: text.split("/")[0] ?? "",
      isNodeTrusted: true,
      holdsRole: () => true,
      credential: "valid",
    }),
  };

  readonly oidc: SecurityUseCases["oidc"] = {
    begin: async (_origin, callbackUrl) => ({
      location: `https://provider.example/authorize?redirect_uri=${encodeURIComponent(callbackUrl)}`,
      state: `state${SECRET}`,
    }),
    complete: async ({ url, state }) => {
      const { searchParams } = new URL(url);
      if (state !== `state${SECRET}` || searchParams.get("code") !== "good") {
        throw new MeshError("UNAUTHENTICATED", "The provider did not say who this is");
      }
      return this.openSession("mona");
    },
  };

  readonly audit: SecurityUseCases["audit"] = {
    record: (entry) => void this.records.push(entry),
    query: async () => ({
      node: nodeId(0),
      items: this.records.map((entry, index) => ({
        ...entry,
        sequence: index + 1,
        at: "2026-11-21T10:00:00.000Z",
        node: nodeId(0),
        hash: "00",
      })),
      nextCursor: null,
      chain: { intact: true, firstSequence: 1, detail: "" },
    }),
  };

  status(principal: Principal | undefined): SessionStatus {
    return {
      ...unclaimedStatus(),
      state: "member",
      meshName: "home",
      principal: principal === undefined ? null : principalView(principal, { users: new Map() }),
    };
  }

  /** Logs a user in without their password. */
  openSession(name: string): { readonly secret: string; readonly principal: Principal } {
    const secret = `${SECRET}-${randomUUID()}`;
    this.#sessions.set(secret, { id: randomUUID(), name });
    return { secret, principal: this.#ofSession(secret) };
  }

  #ofSession(secret: string): Principal {
    const session = this.#sessions.get(secret);
    if (session === undefined) throw new MeshError("UNAUTHENTICATED", "The session is over");
    return this.#known(session.name, "session", session.id);
  }

  #known(name: string, via: Principal["via"], credentialId: string): Principal {
    const account = Object.hasOwn(accounts, name) ? accounts[name] : undefined;
    if (account === undefined || this.shutOut.has(name)) {
      throw new MeshError("UNAUTHENTICATED", "The token is not valid");
    }
    const { id, canUnseal } = userView(name, account.roles);
    const expiry = { idleExpiresAt: null, expiresAt: null };
    return { ...account, ...expiry, userId: id, userName: name, via, credentialId, canUnseal };
  }

  #sessionViews({ principal }: { readonly principal: Partial<Principal> }, all: boolean): SessionView[] {
    const time = "2026-11-21T10:00:00.000Z";
    return [...this.#sessions.values()]
      .filter(({ name }) => all || name === principal.userName)
      .map(({ id, name }) => ({
        id,
        node: nodeId(0),
        userId: `user-${name.padEnd(16, "0")}`,
        userName: name,
        via: "password",
        current: id === principal.credentialId,
        address: "127.0.0.1",
        userAgent: "test",
        createdAt: time,
        lastUsedAt: time,
        idleExpiresAt: time,
        expiresAt: time,
      }));
  }
}

function monitored() {
  return accessModelOf(Object.values(manifests)).builtInRoles.monitor.rules.flatMap(
    ({ resources }) => resources,
  );
}
