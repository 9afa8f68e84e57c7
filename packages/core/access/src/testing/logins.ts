import { type Clock, silentLogger } from "@pi-controller/runtime";
import {
  AddressLimit,
  type AuthorityKey,
  authorityStatement,
  type Keyring,
  keepersOf,
  LoginLimit,
  limitedKeyring,
  type NodeKey,
  newUser,
  PasswordHasher,
  passwordKeyring,
  type RequestOrigin,
  type Trust,
} from "@pi-controller/trust";
import { TEST_PASSWORD, type TestMesh, testCost } from "@pi-controller/trust/testing";
import { CredentialAuthenticator } from "../authentication/authenticator.ts";
import type { Acting, Principal } from "../caller.ts";
import { ChangeGate, gateFactsOf } from "../gateway/change-gate.ts";
import { defaultSessionOptions, SessionStore } from "../sessions/session-store.ts";
import { Sessions, type SessionsComponents } from "../sessions/sessions.ts";
import { ApiTokens } from "../tokens/api-tokens.ts";

export interface TestLogins {
  readonly trust: Trust;
  readonly keyring: Keyring;
  readonly hasher: PasswordHasher;
  readonly store: SessionStore;
  readonly sessions: Sessions;
  readonly gate: ChangeGate;
  readonly authenticator: CredentialAuthenticator;
  readonly apiTokens: ApiTokens;
  readonly limit: AddressLimit;
  /** User names of logins that were locked. */
  readonly locked: string[];
  /** One entry for each time that the authority was unsealed for pending work. */
  readonly unlocked: AuthorityKey[];
  /** The signatures that count as valid when access is withdrawn. */
  readonly signatures: string[];
  dispose(): Promise<void>;
}

const noCodes = () => Promise.reject(new Error("This test has no second factors"));

/** The login components of one node, wired as in a peer, but with cheap password hashing. */
export async function testLogins(
  trust: Trust,
  clock: Clock,
  nodeKey: NodeKey,
  useCode: SessionsComponents["useCode"] = noCodes,
): Promise<TestLogins> {
  const hasher = new PasswordHasher({ clock }, { cost: testCost });
  const keyring = limitedKeyring({ clock, keyring: passwordKeyring({ trust, hasher }) });
  const logger = silentLogger;
  const store = new SessionStore({ clock, trust, logger }, { ...defaultSessionOptions, file: ":memory:" });
  const limit = new AddressLimit({ clock });
  const locked: string[] = [];
  const unlocked: AuthorityKey[] = [];
  const signatures: string[] = [];
  const gate = new ChangeGate({ clock, factsOf: (principal) => gateFactsOf(principal, trust.view) });
  const sessions = new Sessions({
    gate,
    clock,
    logger,
    trust,
    keyring: passwordKeyring({ trust, hasher }),
    hasher,
    store,
    limit: new LoginLimit({ clock }),
    nodeKey,
    validSignatures: async () => signatures,
    useCode,
    onLoginLocked: ({ userName }) => void locked.push(userName),
    onAuthorityUnlocked: async (authority) => void unlocked.push(authority),
  });
  await store.start();
  await sessions.start();
  return {
    trust,
    keyring,
    hasher,
    store,
    sessions,
    gate,
    authenticator: new CredentialAuthenticator({ clock, trust, sessions: store, limit, node: nodeKey.node }),
    apiTokens: new ApiTokens(
      { trust, keyring, validSignatures: async () => signatures },
      { node: nodeKey.node },
    ),
    limit,
    locked,
    unlocked,
    signatures,
    async dispose() {
      await sessions.stop();
      await store.stop();
    },
  };
}

export function origin(address = "10.0.0.1"): RequestOrigin {
  return { address, userAgent: "test", correlationId: "request-1" };
}

export function acting(principal: Principal, address?: string): Acting {
  return { ...origin(address), principal };
}

/** Adds an admin besides the one who founded a mesh, because the last one cannot be demoted. */
export async function addAdmin({ trust, hasher, authority }: TestMesh): Promise<void> {
  const user = { name: "grace", roles: ["admin"], oidcSubject: null, password: TEST_PASSWORD };
  const { envelopes } = await newUser(
    { signer: trust, hasher },
    { ...user, createdMs: trust.now() },
    authority,
  );
  await trust.publish(envelopes);
  await trust.publish([await authorityStatement(trust, keepersOf(trust.view), authority)]);
}
