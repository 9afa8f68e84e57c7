import { randomInteger, seededRandom, shuffle } from "@pi-controller/runtime";
import { DAY_MS } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { publicKeyOfSeed } from "../crypto/ed25519.ts";
import { toBase64Url } from "../crypto/encoding.ts";
import { joinTokenSigningKey, signingKey } from "../crypto/signing-keys.ts";
import type { UserKey } from "../keys.ts";
import { TEST_START_MS, type TestMesh, testMesh } from "../testing/mesh.ts";
import { type TestNode, testNode, testSeed } from "../testing/nodes.ts";
import { newUser } from "./building/users.ts";
import { resolve } from "./resolve.ts";
import { readEnvelope, type SignedStatement, signStatement } from "./signed-statement.ts";
import type { Envelope, SigningKey, Statement, StatementOf } from "./statements.ts";
import { viewOf } from "./view.ts";

const at = (ms: number) => new Date(TEST_START_MS + ms).toISOString();
const joinToken = { id: "t0ken00000000001", seed: testSeed("join token") };

let mesh: TestMesh;
let authority: SigningKey;
let ada: UserKey;
let bob: UserKey;
let bobEnvelopes: readonly Envelope[];
let base: Envelope[];
const first = testNode(0);
const second = testNode(1);
const third = testNode(2);
const stranger = signingKey({ kind: "authority" }, testSeed("somebody else"));

beforeAll(async () => {
  mesh = await testMesh(0);
  authority = mesh.authority;
  ada = mesh.authority.user;
  const components = {
    signer: {
      sign: (draft: Parameters<typeof mesh.trust.sign>[0], keys: readonly SigningKey[]) =>
        mesh.trust.sign(draft, keys),
    },
    hasher: mesh.hasher,
  };
  const wanted = {
    name: "bob",
    roles: [],
    oidcSubject: null,
    password: "another horse",
    createdMs: TEST_START_MS,
  };
  const built = await newUser(components, wanted, authority);
  bob = built.key;
  bobEnvelopes = built.envelopes;
  base = [...mesh.founded.envelopes, ...bobEnvelopes, sign(token(), [authority])];
});
afterAll(() => mesh.dispose());

type Fields<S> = S extends Statement
  ? Omit<S, "version" | "issuedAt"> & { version?: number; issuedAt?: string }
  : never;

function sign(fields: Fields<Statement>, keys: readonly SigningKey[]): Envelope {
  return signStatement({ version: 1, issuedAt: at(0), ...fields } as Statement, keys);
}

function token(changes: Partial<StatementOf<"join-token">> = {}): Fields<StatementOf<"join-token">> {
  return {
    kind: "join-token",
    id: joinToken.id,
    publicKey: toBase64Url(publicKeyOfSeed(joinToken.seed)),
    label: "shelf",
    createdAt: at(0),
    createdBy: ada.user.id,
    expiresAt: at(DAY_MS),
    uses: 3,
    revoked: false,
    ...changes,
  };
}

function member(
  node: TestNode,
  admittedBy: StatementOf<"member">["admittedBy"] = { kind: "authority", user: ada.user.id },
  changes: Partial<StatementOf<"member">> = {},
): Fields<StatementOf<"member">> {
  return {
    kind: "member",
    node: node.node,
    boxKey: toBase64Url(node.key.box.publicKey),
    admittedBy,
    ...changes,
  };
}

const byToken = (sponsor: TestNode) =>
  ({ kind: "join-token", token: joinToken.id, sponsor: sponsor.node }) as const;

function sponsored(
  node: TestNode,
  sponsor: TestNode,
  changes: Partial<StatementOf<"member">> = {},
): Envelope {
  return sign(member(node, byToken(sponsor), changes), [
    joinTokenSigningKey(joinToken),
    node.key,
    sponsor.key,
  ]);
}

function revocation(node: TestNode, memberVersion: number, by: string): Fields<StatementOf<"revocation">> {
  return { kind: "revocation", node: node.node, memberVersion, reason: "stolen", by };
}

function apiToken(
  user: UserKey,
  changes: Partial<StatementOf<"api-token">> = {},
): Fields<StatementOf<"api-token">> {
  return {
    kind: "api-token",
    id: "ap1t0ken00000001",
    user: user.user.id,
    name: "backup",
    publicKey: toBase64Url(publicKeyOfSeed(testSeed("api token"))),
    scope: null,
    createdAt: at(0),
    expiresAt: at(DAY_MS),
    node: first.node,
    revoked: false,
    ...changes,
  };
}

const read = (envelopes: readonly Envelope[]) => envelopes.map((envelope) => readEnvelope(envelope));
const resolved = (...more: Envelope[]) => resolve(read([...base, ...more]), mesh.founded.meshId);
const view = (...more: Envelope[]) => viewOf(resolved(...more), mesh.founded.meshId);
/** Why the last of these statements is refused; undefined if it is accepted. */
const refusal = (...more: Envelope[]) => {
  const signed = read([...base, ...more]);
  return resolve(signed, mesh.founded.meshId).rejected.find((r) => r.signed === signed.at(-1))?.reason;
};

describe("statement signers", () => {
  it("must be the authority for authority statements", () => {
    const statements: Fields<Statement>[] = [
      { kind: "authority", version: 2, boxes: {} },
      member(second),
      revocation(first, 1, ada.user.id),
      { kind: "certificate", node: first.node, requestVersion: 1, certificate: "x" },
      token({ version: 2 }),
      { ...bob.user, version: 2, roles: ["admin"] },
      { kind: "role", name: "viewer", description: "", rules: [], deleted: false },
      {
        kind: "client-certificate",
        fingerprint: "0".repeat(64),
        user: bob.user.id,
        name: "x",
        createdAt: at(0),
        expiresAt: at(DAY_MS),
        revoked: false,
      },
    ];
    const others = [stranger, first.key, bob, ada, joinTokenSigningKey(joinToken)];
    for (const statement of statements) {
      expect(refusal(sign(statement, [authority])), statement.kind).toBeUndefined();
      for (const key of others) expect(refusal(sign(statement, [key])), statement.kind).toMatch(/signed/);
      expect(refusal(sign(statement, [authority, first.key])), statement.kind).toMatch(
        /wrong number of signatures/,
      );
    }
  });

  it("must be the user for their own credential and tokens", () => {
    const [, credential] = bobEnvelopes;
    if (credential === undefined) throw new Error("no credential");
    const fields = JSON.parse(credential.statement) as StatementOf<"credential">;
    const statements: Fields<Statement>[] = [{ ...fields, version: 2 }, apiToken(bob)];
    for (const statement of statements) {
      expect(refusal(sign(statement, [bob]))).toBeUndefined();
      for (const key of [authority, ada, first.key, stranger]) {
        expect(refusal(sign(statement, [key]))).toBe("it is not signed by the user");
      }
    }
    const nobody = "user-0000000000000000";
    const ghost = { ...bob, signer: { kind: "user", user: nobody } } as const;
    expect(refusal(sign(apiToken(bob, { user: nobody }), [ghost]))).toBe("the user does not exist");
  });

  it("may be the authority for revoking an API token, but not for creating one", () => {
    const made = sign(apiToken(bob), [bob]);
    const ended = sign(apiToken(bob, { version: 2, revoked: true }), [authority]);
    expect(refusal(made, ended)).toBeUndefined();
    expect(view(made, ended).apiTokens.get("ap1t0ken00000001")?.revoked).toBe(true);
    expect(refusal(sign(apiToken(bob), [authority]))).toBe("it is not signed by the user");
  });

  it("must be the node for its own certificate request and departure", () => {
    const request: Fields<StatementOf<"certificate-request">> = {
      kind: "certificate-request",
      node: first.node,
      request: "x",
      dnsNames: [],
      ipAddresses: [],
    };
    expect(refusal(sign(request, [first.key]))).toBeUndefined();
    expect(refusal(sign(request, [authority]))).toBe("it is not signed by the node");
    expect(refusal(sign({ ...request, node: third.node }, [third.key]))).toBe("the node is not a member");
    expect(refusal(sign(revocation(first, 1, first.node), [first.key]))).toBeUndefined();
    expect(refusal(sign(revocation(first, 1, first.node), [authority]))).toBe("it is not signed by the node");
    const joined = sign(member(second), [authority]);
    expect(refusal(joined, sign(revocation(first, 1, second.node), [second.key]))).toMatch(
      /only revoke itself/,
    );
    expect(refusal(sign(revocation(third, 1, third.node), [third.key]))).toBe("the node is not a member");
  });

  it("other than the authority cannot use very high versions", () => {
    const made = sign({ ...apiToken(bob), version: 2 ** 32 }, [bob]);
    expect(refusal(made)).toBeUndefined();
    const last = sign({ ...apiToken(bob), version: 2 ** 48 }, [bob]);
    expect(refusal(last)).toMatch(/too high/);
    const ofSponsor = sponsored(third, first, { version: 2 ** 48 });
    expect(refusal(ofSponsor)).toMatch(/too high/);
    expect(refusal(sign(member(third, undefined, { version: 2 ** 48 }), [authority]))).toBeUndefined();
  });

  it("tell a mesh that this release has founded from an earlier one", () => {
    expect(mesh.trust.view.foundingFormat).toBe(1);
  });

  it("are rooted only in the genesis that matches the mesh id", () => {
    const other = sign(
      {
        kind: "genesis",
        version: 1,
        meshName: "else",
        authority: toBase64Url(publicKeyOfSeed(testSeed("somebody else"))),
        rootCertificate: "",
      },
      [stranger],
    );
    expect(refusal(other)).toBe("it is the genesis of another mesh");
    expect(() => resolve(read([other]), mesh.founded.meshId)).toThrow("genesis statement");
    const [genesis] = mesh.founded.envelopes;
    if (genesis === undefined) throw new Error("no genesis");
    const forged = { ...genesis, signatures: [{ ...genesis.signatures[0], value: "A".repeat(86) }] };
    expect(() => resolve(read([forged as Envelope]), mesh.founded.meshId)).toThrow("genesis statement");
  });
});

describe("an entry made with a join token", () => {
  it("needs signatures from the token, the node and a sponsor that is a member", () => {
    const keys = [joinTokenSigningKey(joinToken), second.key, first.key];
    const statement = member(second, byToken(first));
    expect(refusal(sign(statement, keys))).toBeUndefined();
    expect(refusal(sign(statement, keys.slice(0, 2)))).toMatch(/wrong number of signatures/);
    const otherToken = joinTokenSigningKey({ ...joinToken, seed: testSeed("another token") });
    expect(refusal(sign(statement, [otherToken, second.key, first.key]))).toBe(
      "it is not signed by its join token",
    );
    expect(refusal(sign(statement, [joinTokenSigningKey(joinToken), third.key, first.key]))).toBe(
      "it is not signed by the node itself",
    );
    expect(refusal(sign(statement, [joinTokenSigningKey(joinToken), second.key, third.key]))).toBe(
      "it is not signed by its sponsor",
    );
    expect(refusal(sponsored(second, third))).toBe("its sponsor is not a member");
    expect(refusal(sponsored(second, second))).toBe("a node cannot sponsor itself");
    const unknown = { kind: "join-token", token: "0000000000000000", sponsor: first.node } as const;
    expect(refusal(sign(member(second, unknown), keys))).toBe("its join token is unknown");
  });

  it("counts as a use of the token, even after the authority has re-signed it", () => {
    expect(view(sponsored(second, first)).usesOf(joinToken.id)).toBe(1);
    const anew = sign(
      member(second, { kind: "authority", user: ada.user.id, token: joinToken.id }, { version: 2 }),
      [authority],
    );
    expect(view(sponsored(second, first), anew).usesOf(joinToken.id)).toBe(1);
  });

  it("is rejected if made over ten minutes after the token expired or was revoked", () => {
    expect(refusal(sponsored(second, first, { issuedAt: at(DAY_MS + 9 * 60_000) }))).toBeUndefined();
    expect(refusal(sponsored(second, first, { issuedAt: at(DAY_MS + 11 * 60_000) }))).toBe(
      "its join token had expired",
    );
    const revoked = sign(token({ version: 2, revoked: true, issuedAt: at(3_600_000) }), [authority]);
    expect(refusal(revoked, sponsored(second, first, { issuedAt: at(3_599_000) }))).toBeUndefined();
    expect(refusal(revoked, sponsored(second, first, { issuedAt: at(5_000_000) }))).toBe(
      "its join token had been revoked",
    );
  });

  it("may have a chain of sponsors, but not a cycle", () => {
    const chain = view(sponsored(third, second), sponsored(second, first));
    expect([...chain.members.keys()].sort()).toEqual([first.node, second.node, third.node].sort());
    const circle = view(sponsored(third, second), sponsored(second, third));
    expect([...circle.members.keys()]).toEqual([first.node]);
  });

  it("becomes invalid when its sponsor is revoked, unless the authority re-signed it", () => {
    const revoked = sign(revocation(second, 1, ada.user.id), [authority]);
    const chain = [sign(member(second), [authority]), sponsored(third, second)];
    expect(view(...chain).members.has(third.node)).toBe(true);
    expect(view(...chain, revoked).members.has(third.node)).toBe(false);
    const anew = sign(
      member(third, { kind: "authority", user: ada.user.id, token: joinToken.id }, { version: 2 }),
      [authority],
    );
    expect(view(...chain, revoked, anew).members.has(third.node)).toBe(true);
  });

  it("stays valid when its sponsor leaves voluntarily", () => {
    const chain = [sign(member(second), [authority]), sponsored(third, second)];
    const left = view(...chain, sign(revocation(second, 1, second.node), [second.key]));
    expect(left.members.has(second.node)).toBe(false);
    expect(left.members.has(third.node)).toBe(true);
  });
});

describe("revocation and removal", () => {
  it("removes a member until it is enrolled again, and voids its old tokens permanently", () => {
    const joined = sign(member(second), [authority]);
    const made = sign(apiToken(bob, { node: second.node }), [bob]);
    const revoked = sign(revocation(second, 1, ada.user.id), [authority]);
    const before = view(joined, made);
    expect([before.members.has(second.node), before.apiTokens.size]).toEqual([true, 1]);
    const after = view(joined, made, revoked);
    expect([
      after.members.has(second.node),
      after.revocations.has(second.node),
      after.apiTokens.size,
    ]).toEqual([false, true, 0]);
    const anew = view(joined, made, revoked, sign(member(second, undefined, { version: 2 }), [authority]));
    expect([anew.members.has(second.node), anew.revocations.has(second.node), anew.apiTokens.size]).toEqual([
      true,
      false,
      0,
    ]);
  });

  it("by the authority cannot be hidden by the node's own departure", () => {
    const joined = sign(member(second), [authority]);
    const revoked = sign(revocation(second, 1, ada.user.id), [authority]);
    const left = sign({ ...revocation(second, 2 ** 48, second.node), version: 2 ** 48 }, [second.key]);
    expect(view(joined, left).members.has(second.node)).toBe(true);
    expect(view(joined, revoked, left).members.has(second.node)).toBe(false);
    const anew = sign(member(second, undefined, { version: 2 }), [authority]);
    expect(view(joined, revoked, left, anew).members.has(second.node)).toBe(true);
  });

  it("by a node's own departure cannot be undone by another departure", () => {
    const joined = sign(member(second), [authority]);
    const left = sign(revocation(second, 1, second.node), [second.key]);
    const takenBack = sign({ ...revocation(second, 2, second.node), version: 2 }, [second.key]);
    expect(view(joined, left, takenBack).members.has(second.node)).toBe(false);
    expect(refusal(joined, left, takenBack)).toBe("the node never had that member version");
    const anew = sign(member(second, undefined, { version: 2 }), [authority]);
    expect(view(joined, left, anew).members.has(second.node)).toBe(true);
  });

  it("of a token or user wins over any later version", () => {
    const ended = sign(apiToken(bob, { version: 2, revoked: true }), [bob]);
    const changed = sign(apiToken(bob, { version: 9 }), [bob]);
    expect(view(ended, changed).apiTokens.get("ap1t0ken00000001")?.revoked).toBe(true);
    const deleted = sign({ ...bob.user, version: 2, deleted: true }, [authority]);
    const promoted = sign({ ...bob.user, version: 9, roles: ["admin"] }, [authority]);
    const { users, credentials } = view(deleted, promoted);
    expect([users.has(bob.user.id), credentials.has(bob.user.id)]).toEqual([false, false]);
  });

  it("of a user keeps their name", () => {
    const deleted = sign({ ...bob.user, version: 2, deleted: true }, [authority]);
    expect(view(deleted).deletedUserNames).toEqual(new Map([[bob.user.id, bob.user.name]]));
  });

  it("of a user's old key by a reset voids what that key signed", () => {
    const made = sign(apiToken(bob), [bob]);
    const reset = sign(
      { ...bob.user, version: 2, signingKey: toBase64Url(publicKeyOfSeed(testSeed("new bob"))) },
      [authority],
    );
    expect(view(made).apiTokens.size).toBe(1);
    const after = view(made, reset);
    expect([after.apiTokens.size, after.credentials.has(bob.user.id)]).toEqual([0, false]);
  });
});

describe("merging statements", () => {
  /** A history with every kind of conflict. */
  const history = (): Envelope[] => [
    ...base,
    sponsored(second, first),
    sponsored(third, second),
    sign(member(second, undefined, { version: 2 }), [authority]),
    sign(member(second, undefined, { version: 2, issuedAt: at(1) }), [authority]),
    sign(revocation(second, 1, ada.user.id), [authority]),
    sign(revocation(third, 1, third.node), [third.key]),
    sponsored(third, first, { version: 2 }),
    sign(token({ version: 2, revoked: true, issuedAt: at(5_000) }), [authority]),
    sign(token({ version: 3, label: "no shelf" }), [authority]),
    sign(apiToken(bob), [bob]),
    sign(apiToken(bob, { version: 2, revoked: true }), [authority]),
    sign(apiToken(bob, { version: 7 }), [bob]),
    sign({ ...bob.user, version: 2, roles: ["operator"] }, [authority]),
    sign({ ...bob.user, version: 2, roles: ["monitor"] }, [authority]),
    sign({ kind: "role", name: "viewer", description: "a", rules: [], deleted: false }, [authority]),
    sign({ kind: "role", name: "viewer", description: "a", rules: [], deleted: true }, [authority]),
  ];
  const standing = (statements: readonly SignedStatement[]) => [
    ...resolve(statements, mesh.founded.meshId).standing.values(),
  ];
  const digests = (statements: readonly SignedStatement[]) =>
    statements.map(({ key, digest }) => `${key} ${digest}`).sort();

  it("gives the same result in any order and grouping", () => {
    const all = read(history());
    const expected = digests(standing(all));
    for (let seed = 1; seed <= 150; seed++) {
      const random = seededRandom(seed);
      const shuffled = shuffle(random, all);
      expect(digests(standing(shuffled)), `seed ${seed}`).toEqual(expected);
      // Two peers that each have a subset exchange all their statements until nothing changes.
      const genesis = all.slice(0, 1);
      const cut = randomInteger(random, shuffled.length);
      let one = standing([...genesis, ...shuffled.slice(0, cut)]);
      let other = standing([...genesis, ...shuffled.slice(cut)]);
      // Statements that neither could verify alone are still in the document.
      for (let round = 0; round < 4; round++) {
        one = standing([...one, ...other, ...shuffled]);
        other = standing([...other, ...one]);
      }
      expect(digests(one), `seed ${seed}`).toEqual(expected);
      expect(digests(other), `seed ${seed}`).toEqual(expected);
    }
  });

  it("is idempotent", () => {
    const once = standing(read(history()));
    expect(digests(standing([...once, ...once, ...read(history())]))).toEqual(digests(once));
  });
});
