// Features: nodes
import { randomBytes } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { multiaddr } from "@multiformats/multiaddr";
import { makeJwt, signDelegation } from "@pi-controller/access/testing";
import { temporaryKey } from "@pi-controller/mesh/libp2p";
import { nodesCollection } from "@pi-controller/roster";
import { systemClock } from "@pi-controller/runtime";
import { type CertificateList, DAY_MS, type Jwt, type SessionStatus } from "@pi-controller/schema";
import {
  authorityContext,
  coSign,
  type Envelope,
  formatApiToken,
  newSeed,
  PasswordHasher,
  parseApiToken,
  parseJoinToken,
  passwordKeyring,
  publicKeyOfSeed,
  type Statement,
  type StatementDraft,
  signingKey,
  toBase64Url,
  trustCollection,
  unseal,
} from "@pi-controller/trust";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createJoinToken } from "../../scripts/mesh-setup.ts";
import {
  addUser,
  asStranger,
  bearerOf,
  json,
  logIn,
  makeApiToken,
  nodeOf,
  type Person,
  revoke,
  statusWith,
} from "../support/acts.ts";
import {
  expectNotAdmitted,
  isLetIn,
  sayItLeft,
  storedDelegations,
  storedStrings,
  tlsAs,
} from "../support/card-attacks.ts";
import { claimsOfSecurity } from "../support/claims.ts";
import { startMesh } from "../support/meshes.ts";
import { allSee, Cleanup, joinByToken, PeerProcess } from "../support/peer-process.ts";
import { encodingsOf } from "../support/secrets.ts";
import { copyCard, forge, forgeries, Rogue, readCard, type StolenCard } from "../support/stolen-card.ts";
import { STRANGER_TIMEOUT_MS, startStranger } from "../support/strangers.ts";
import { waitFor } from "../support/wait.ts";

const WRONG_TIME = "2026-01-01T00:00:00.000Z";
const cleanup = new Cleanup();
let first: PeerProcess;
let second: PeerProcess;
/** Was revoked before the card was stolen. */
let revokedBefore: StolenCard;
/** Its card is stolen: `card` is what is on it. */
let victim: PeerProcess;
let card: StolenCard;
let rogue: Rogue;
/** Logged in on the victim before it was stolen, and nowhere else. */
let mona: Person;
let adminId: string;
/** Every secret that the node ever had, by description. */
const secrets = new Map<string, string>();

beforeAll(async () => {
  const [one, other, doomed] = await startMesh(cleanup, 3);
  [first, second] = [one, other];
  const { access } = first;
  const joinToken = await createJoinToken((path, init) => first.request(path, init), access);
  const dataDirectory = join(cleanup.temporaryDirectory(), "pi-s");
  // Where the person who writes the card puts it.
  mkdirSync(dataDirectory, { mode: 0o700 });
  writeFileSync(join(dataDirectory, "join-token"), joinToken, { mode: 0o600 });
  victim = cleanup.peer(
    await PeerProcess.start({ name: "pi-s", dataDirectory, access, flags: ["--no-mdns"] }),
  );
  await joinByToken(first, victim);
  await allSee([first, second, victim], ["pi-a", "pi-b", "pi-s"], "alive");
  mona = await addUser(first, "mona", ["monitor"]);
  const { cookie } = await waitFor("mona is known there", () => logIn(victim, mona), { everyMs: 500 });
  const apiToken = await makeApiToken(victim, mona, { cookie });
  // Also certifies the nodes that have come with a token.
  await logIn(first, access);
  await waitFor("the victim serves a certificate of its own authority", async () => {
    const { items } = (await victim.request("/api/v2/certificates")).body as CertificateList;
    return items.some(({ kind, renewsAt }) => kind === "leaf" && renewsAt !== null);
  });
  await doomed.kill("SIGKILL");
  revokedBefore = await readCard(cleanup, copyCard(cleanup, doomed));
  await revoke(first, revokedBefore.node);
  await waitFor("everybody knows that it was revoked", async () =>
    (await Promise.all([second, victim].map((peer) => peer.nodes()))).every(
      (nodes) => !nodes.some(({ name }) => name === doomed.name),
    ),
  );
  secrets.set("the join token", joinToken);
  secrets.set(
    "the key of the join token",
    toBase64Url(parseJoinToken(joinToken)?.seed ?? new Uint8Array(32)),
  );
  secrets.set("the API token", apiToken);
  secrets.set("the key of the API token", toBase64Url(parseApiToken(apiToken)?.seed ?? new Uint8Array(32)));
  secrets.set("the session", cookie.split("=")[1] ?? "");
  secrets.set("mona's password", mona.password);
  secrets.set("the admin's password", access.password);
  secrets.set("the admin's API token", access.apiToken);
  await victim.kill("SIGKILL");
  card = await readCard(cleanup, copyCard(cleanup, victim));
  adminId = [...card.trust.view.users.values()].find(({ name }) => name === access.userName)?.id ?? "";
  const victims = [first, second].map(async (peer) => ({
    node: await nodeOf(peer),
    address: peer.meshAddress,
  }));
  rogue = await Rogue.start(cleanup, card, await Promise.all(victims));
});
afterAll(() => cleanup.run());

/** Sends each envelope to every peer in turn, and waits until it has certainly arrived. */
async function tell(envelopes: readonly Envelope[]): Promise<void> {
  for (const envelope of envelopes) await rogue.state([envelope]);
  await graffiti();
}

/** Waits for a permitted write to arrive, which proves that the thief's earlier writes arrived too. */
async function graffiti(): Promise<void> {
  const id = (await temporaryNode()).node;
  const name = `graffiti-${id.slice(-8).toLowerCase()}`;
  const times = { createdAt: WRONG_TIME, updatedAt: WRONG_TIME };
  const record = { id, kind: "manual", name, labels: {}, address: "127.9.9.9", ...times } as const;
  await rogue.documents.mesh.collection(nodesCollection).put(id, record);
  for (const peer of [first, second]) {
    await waitFor(`${peer.name} has read the document`, async () => (await peer.stateOf(name)) !== undefined);
  }
}

async function temporaryNode() {
  const privateKey = await temporaryKey();
  const { network } = await startStranger(cleanup, { privateKey, networkKey: card.networkKey });
  return { node: network.self, privateKey, network };
}

async function onBoth(path: string, headers: Readonly<Record<string, string>>): Promise<number[]> {
  return Promise.all([first, second].map((peer) => statusWith(peer, headers, path)));
}

/** The API's response, without fields that change with time. */
async function listed(path: string): Promise<unknown> {
  return Promise.all([first, second].map(async (peer) => (await peer.request(path)).body));
}

const named: string[] = [];
/** A test of one claim of docs/security.md. */
function claim(name: string, prove: () => Promise<void>): void {
  named.push(name);
  it(name, prove);
}

describe("a thief with the card of a node cannot", () => {
  claim("admit another node, with or without that node's set-up code", async () => {
    // A member is admitted, so a non-member is refused only for not being one.
    expect(await isLetIn(cleanup, card, rogue.victims, card.privateKey)).toBe(true);
    await rogue.connect();
    const { node, privateKey } = await temporaryNode();
    const boxKey = toBase64Url(randomBytes(32));
    const byAuthority = { kind: "member", node, boxKey, admittedBy: { kind: "authority", user: adminId } };
    const token = { id: "0".repeat(16), seed: newSeed() };
    const tokenKey = signingKey({ kind: "join-token", token: token.id }, token.seed);
    const usedTokens = [...card.trust.view.joinTokens.keys()];
    const admitted = (id: string) =>
      forge(
        {
          ...byAuthority,
          admittedBy: { kind: "join-token", token: id, sponsor: card.node },
        } as StatementDraft,
        signingKey({ kind: "join-token", token: id }, token.seed),
      );
    const joinToken: StatementDraft = {
      kind: "join-token",
      id: token.id,
      publicKey: toBase64Url(publicKeyOfSeed(token.seed)),
      label: "",
      createdAt: WRONG_TIME,
      createdBy: adminId,
      expiresAt: "2099-01-01T00:00:00.000Z",
      uses: 10,
      revoked: false,
    };
    expect(tokenKey.signer).toMatchObject({ kind: "join-token" });
    await tell([
      ...forgeries(card, adminId, byAuthority as StatementDraft),
      ...forgeries(card, adminId, joinToken),
      ...[token.id, ...usedTokens].map((id) => coSign(admitted(id), card.nodeKey)),
    ]);
    expect(await isLetIn(cleanup, card, rogue.victims, privateKey)).toBe(false);

    const directory = cleanup.temporaryDirectory();
    const pending = cleanup.peer(
      await PeerProcess.start({ name: "pi-p", dataDirectory: directory, flags: ["--no-mdns"] }),
    );
    const own = { ...byAuthority, node: await nodeOf(pending) } as StatementDraft;
    await expectNotAdmitted(cleanup, card, pending, forgeries(card, adminId, own));
  });

  claim("pass for another node, in the mesh or in TLS", async () => {
    // The thief says in the second one's name, with the stolen key, that it has left.
    await sayItLeft(card, rogue, await nodeOf(second));
    await graffiti();
    expect(await first.stateOf(second.name)).toBe("alive");
    // A peer that dials the second node does not accept the thief in its place either.
    const dialler = await startStranger(cleanup, { networkKey: card.networkKey });
    const [own = ""] = rogue.stranger.network.status().addresses;
    const posed = multiaddr(own.split("/p2p/")[0] ?? "").toString();
    dialler.addressBook.add(await nodeOf(second), [`${posed}/p2p/${await nodeOf(second)}`]);
    const dial = await dialler.network.dial({ peer: await nodeOf(second) }, STRANGER_TIMEOUT_MS);
    expect(dial.outcome).not.toBe("connected");

    expect(await tlsAs(cleanup, card, "pi-s.local")).toBe("trusted");
    expect(await tlsAs(cleanup, card, "pi-b.local")).toMatch(/permitted subtree|name constraint/i);
    expect(await tlsAs(cleanup, card, "example.org")).toMatch(/permitted subtree|name constraint/i);
  });

  claim("make a user, change a role, or make a token for a user", async () => {
    const before = await listed("/api/v2/users");
    const rolesBefore = await listed("/api/v2/roles");
    const user = card.trust.view.users.get(mona.id);
    const credential = card.trust.view.credentials.get(adminId);
    if (user === undefined || credential === undefined) throw new Error("They are in every member's trust");
    const seed = newSeed();
    const token = { id: "1".repeat(16), seed };
    const publicKey = toBase64Url(publicKeyOfSeed(seed));
    const everything = [{ verbs: ["*" as const], resources: ["*" as const] }];
    const life = { createdAt: WRONG_TIME, expiresAt: "2099-01-01T00:00:00.000Z", revoked: false };
    const known = ({ version: _version, issuedAt: _issuedAt, ...content }: Statement) =>
      content as StatementDraft;
    await tell([
      ...forgeries(card, adminId, {
        ...known(user),
        id: "user-0000000000000000",
        name: "eve",
        roles: ["admin"],
      } as StatementDraft),
      ...forgeries(card, adminId, { ...known(user), roles: ["admin"] } as StatementDraft),
      ...forgeries(card, adminId, { ...known(user), signingKey: publicKey } as StatementDraft),
      ...forgeries(card, adminId, {
        kind: "role",
        name: "monitor",
        description: "",
        rules: everything,
        deleted: false,
      }),
      ...forgeries(card, adminId, {
        kind: "role",
        name: "eve",
        description: "",
        rules: everything,
        deleted: false,
      }),
      ...forgeries(card, adminId, {
        ...known(credential),
        salt: toBase64Url(randomBytes(16)),
      } as StatementDraft),
      ...forgeries(card, adminId, {
        kind: "api-token",
        id: token.id,
        user: adminId,
        name: "eve",
        publicKey,
        scope: null,
        node: card.node,
        ...life,
      }),
    ]);
    expect(await listed("/api/v2/users")).toEqual(before);
    expect(await listed("/api/v2/roles")).toEqual(rolesBefore);
    expect(await onBoth("/api/v2/mesh", bearerOf(formatApiToken(token)))).toEqual([401, 401]);
    // The passwords are unchanged.
    await logIn(first, first.access);
    await logIn(second, mona);
  });

  claim("make a JWT for a user who did not log in on that node", async () => {
    const nowMs = Date.now();
    const { meshId } = card.trust;
    const credential = card.trust.view.credentials.get(adminId);
    const delegation = {
      sub: adminId,
      iss: meshId,
      node: card.node,
      userVersion: card.trust.view.users.get(adminId)?.version ?? 1,
      credentialVersion: credential?.version ?? 1,
      exp: Math.floor((nowMs + DAY_MS) / 1_000),
    };
    const signers = [card.nodeKey, signingKey({ kind: "user", user: adminId }, newSeed())];
    const session = { via: "session", userId: adminId, sessionId: "s", nodeKey: card.nodeKey } as const;
    const life = { meshId, node: card.node, nowMs, endsAtMs: nowMs + DAY_MS };
    const [storedToken] = [...card.trust.view.apiTokens.values()].filter(({ user }) => user === adminId);
    if (storedToken === undefined) throw new Error("The admin has an API token");
    const forged = [
      ...signers.map((key) => makeJwt({ ...session, delegation: signDelegation(delegation, key) }, life)),
      makeJwt({ via: "api-token", token: storedToken, key: card.nodeKey }, life),
      // Attempts to escalate the delegations of users who logged in on the node.
      ...storedDelegations(card).map((text) => makeJwt({ ...session, delegation: text }, life)),
    ];
    for (const { token } of forged) {
      expect(await onBoth("/api/v2/mesh", bearerOf(token))).toEqual([401, 401]);
    }
    // A genuine one, by contrast, works everywhere.
    const own = await logIn(first, first.access);
    const made = await first.request("/api/v2/session/jwt", { method: "POST", headers: own });
    const { token } = made.body as Jwt;
    expect(await onBoth("/api/v2/mesh", bearerOf(token))).toEqual([200, 200]);
  });

  claim("log in as anybody, or use a session, from what is on the disk", async () => {
    const running = cleanup.peer(
      await PeerProcess.start({
        name: "pi-s",
        dataDirectory: copyCard(cleanup, victim),
        flags: ["--no-mdns"],
      }),
    );
    expect((await running.session()).state).toBe("member");
    const cookieName = `session-${card.node.slice(-8)}`;
    const found = storedStrings(card);
    expect(found.length).toBeGreaterThan(10);
    for (const text of found) {
      const headers = { cookie: `${cookieName}=${encodeURIComponent(text)}` };
      expect(await statusWith(running, headers), "a stored text as a session").toBe(401);
      if (/^[\w.~+/-]+=*$/.test(text)) {
        expect(await statusWith(running, bearerOf(text)), "a stored text as a token").toBe(401);
      }
    }
    for (const credential of card.trust.view.credentials.values()) {
      for (const password of [credential.verifier, credential.sealedSeed, credential.salt]) {
        const login = json("POST", { userName: mona.userName, password });
        expect((await asStranger(running)("/api/v2/session", login)).status).not.toBe(200);
      }
    }
    // With the node's own key the thief can sign as the node, but has no proof of any user who had logged in on it.
    const nowMs = Date.now();
    for (const delegation of storedDelegations(card)) {
      const source = { via: "session", userId: mona.id, sessionId: "s", nodeKey: card.nodeKey } as const;
      const life = { meshId: card.trust.meshId, node: card.node, nowMs, endsAtMs: nowMs + DAY_MS };
      const { token } = makeJwt({ ...source, delegation }, life);
      expect(await onBoth("/api/v2/mesh", bearerOf(token)), "a stored delegation").toEqual([401, 401]);
    }
    const status = (await asStranger(running)("/api/v2/session")).body as SessionStatus;
    expect(status.principal).toBeNull();
    await running.kill("SIGKILL");
  });

  claim("read a join token, an API token, a password or the authority's key from the disk", async () => {
    const { trust, nodeKey } = card;
    const hasher = new PasswordHasher({ clock: systemClock() });
    const keyring = passwordKeyring({ trust, hasher });
    const authority = await keyring.unlockAuthority(adminId, first.access.password);
    secrets.set("the authority's key", toBase64Url(authority.seed));
    secrets.set("the root's key", toBase64Url(authority.rootKey));
    secrets.set("the admin's key", toBase64Url(authority.user.seed));
    authority.wipe();
    const files = readdirSync(victim.dataDirectory, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name));
    expect(files.length).toBeGreaterThan(8);
    const leaks: string[] = [];
    for (const file of files) {
      const bytes = readFileSync(file);
      for (const [what, secret] of secrets) {
        if (encodingsOf(secret).some((form) => bytes.includes(form))) leaks.push(`${what} in ${file}`);
      }
    }
    expect(leaks).toEqual([]);
    // The boxes there are sealed to other recipients than the node.
    const boxes = trust.view.authorityBoxes?.boxes ?? {};
    expect(Object.keys(boxes)).toContain(adminId);
    for (const [user, box] of Object.entries(boxes)) {
      await expect(nodeKey.box.open(box, authorityContext(user))).rejects.toThrow();
    }
    for (const { user, sealedSeed } of trust.view.credentials.values()) {
      expect(() => unseal(nodeKey.storageKey, sealedSeed, `user ${user}`)).toThrow();
    }
  });

  claim("undo or hide a revocation, of itself or of others, by changing the shared document", async () => {
    const revoked = revokedBefore.node;
    const member = revokedBefore.trust.envelopes([`member/${revoked}`]);
    expect(member).toHaveLength(1);
    const key = `revocation/${revoked}`;
    const records = rogue.documents.mesh.collection(trustCollection);
    expect(records.get(key)).toBeDefined();
    await records.delete(key);
    const undone = { kind: "revocation", node: revoked, memberVersion: 1, reason: "", by: adminId } as const;
    const again = { admittedBy: { kind: "authority", user: adminId }, boxKey: toBase64Url(randomBytes(32)) };
    await tell([
      ...member,
      ...forgeries(card, adminId, { kind: "member", node: revoked, ...again } as StatementDraft),
      ...forgeries(card, adminId, undone),
      // Forged in advance for the thief's own node: they must not block its genuine revocation.
      ...forgeries(card, adminId, { ...undone, node: card.node }),
    ]);
    expect(await isLetIn(cleanup, card, rogue.victims, revokedBefore.privateKey)).toBe(false);
    for (const peer of [first, second]) {
      expect((await peer.nodes()).map(({ id }) => id)).not.toContain(revoked);
    }
    // A member restores the genuine statement in the document, for nodes that were down.
    const truth = card.trust.envelopes([key])[0];
    await waitFor("it is put back", () => records.get(key)?.statement === truth?.statement);
  });

  // revocation.test.ts brings a revoked card back a month later.
  claim("take part after it was revoked, with its old documents, however long after", async () => {
    await revoke(first, card.node);
    await waitFor("the thief is cut off", () => rogue.stranger.network.status().connections.length === 0);
    expect(await rogue.connect()).not.toContain("connected");
    expect(await isLetIn(cleanup, card, rogue.victims, card.privateKey)).toBe(false);
    for (const { node } of rogue.victims) {
      const ask = rogue.stranger.network.request(node, "documents.sync", new Uint8Array(), {
        timeoutMs: STRANGER_TIMEOUT_MS,
      });
      await expect(ask).rejects.toMatchObject({ code: "UNAVAILABLE" });
    }
  });
});

describe("docs/security.md", () => {
  it("lists exactly the claims that these tests prove", () => {
    const claims = claimsOfSecurity();
    expect(claims.length).toBeGreaterThanOrEqual(8);
    expect([...named].sort()).toEqual([...claims].sort());
  });
});
