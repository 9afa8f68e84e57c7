import { hash, randomBytes } from "node:crypto";
import { seededRandom, silentLogger } from "@pi-controller/runtime";
import {
  formatApiToken,
  newSeed,
  newTokenId,
  privateKeyOfSeed,
  publicKeyOfSeed,
  type SigningKey,
  type StatementDraft,
  signWith,
  type Trust,
  toBase64Url,
} from "@pi-controller/trust";
import { type TestMesh, testMesh, testNode } from "@pi-controller/trust/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { findBearer } from "../authentication/bearer.ts";
import { type ApiToken, timestamp } from "../authentication/principal.ts";
import { signatureHash } from "./carry-over.ts";
import { Intents } from "./intents.ts";
import { INTENT_TYPE } from "./jws.ts";
import { loginKeyOf } from "./login-key.ts";
import { SignatureWitness, type WitnessedRecord } from "./signature-witness.ts";
import { type JwtSource, makeUserJwt } from "./user-jwt.ts";

const DAY_MS = 86_400_000;
const LAPSED = "credential-unknown";

/** A member with its own statements and accepted digests. */
class Member {
  readonly key: TestMesh["node"]["key"];
  readonly trust: Trust;
  readonly witness: SignatureWitness;
  readonly intents: Intents;
  readonly #accepted = new Set<string>();

  /** @param isEarlierRelease it forgets expired credentials, whatever they have signed */
  constructor(index: number, isEarlierRelease = false) {
    this.key = testNode(index).key;
    this.trust = mesh.another(mesh.clock, isEarlierRelease ? {} : { witness: this.key.node });
    const common = { trust: this.trust, nodeKey: this.key };
    this.witness = new SignatureWitness({
      ...common,
      clock: mesh.clock,
      logger: silentLogger,
      random: seededRandom(index),
      records: () => listRecords(),
      wasAccepted: async (digest) => this.#accepted.has(digest),
    });
    this.intents = new Intents({ ...common, store: { get: () => undefined }, witness: this.witness });
  }

  async statusOf({ digest, signature }: WitnessedRecord): Promise<string> {
    const { problem } = await this.intents.examine(signature, digest);
    if (problem === undefined) this.#accepted.add(digest);
    return problem ?? "valid";
  }

  /** Vouches for a record without any check, as a stolen node could. */
  async vouchFor(id: string, { signature }: WitnessedRecord): Promise<void> {
    await this.witness.stop();
    await publish(
      { kind: "witness", node: this.key.node, signatures: { [id]: [signatureHash(signature)] } },
      this.key,
    );
  }
}

let mesh: TestMesh;
let members: Member[];
let first: Member;
let records: WitnessedRecord[];
let listRecords: () => Promise<WitnessedRecord[]>;
beforeEach(async () => {
  mesh = await testMesh();
  first = new Member(0);
  members = [first];
  records = [];
  listRecords = async () => records;
  await first.witness.start();
});
afterEach(async () => {
  for (const { witness } of members) await witness.stop();
  mesh.dispose();
});

async function exchange(): Promise<void> {
  for (const to of members) for (const from of members) await to.trust.merge(from.trust.envelopes());
}

async function publish(draft: StatementDraft, key: SigningKey = mesh.authority): Promise<void> {
  await first.trust.publish([first.trust.sign(draft, [key])]);
  await exchange();
}

async function passDays(days: number): Promise<void> {
  await mesh.clock.advance(days * DAY_MS);
  for (const { trust } of members) trust.tidy();
  await exchange();
}

async function join({ isRunning = true, isEarlierRelease = false } = {}): Promise<Member> {
  const member = new Member(members.length, isEarlierRelease);
  const { box, node } = member.key;
  members.push(member);
  const admittedBy = { kind: "authority", user: mesh.authority.user.user.id } as const;
  await publish({ kind: "member", node, boxKey: toBase64Url(box.publicKey), admittedBy });
  if (isRunning) await member.witness.start();
  return member;
}

/** The fields of a credential that lasts for a day. */
function lifetime() {
  const nowMs = first.trust.now();
  const dates = { createdAt: timestamp(nowMs), expiresAt: timestamp(nowMs + DAY_MS) };
  return { ...dates, user: mesh.authority.user.user.id, name: "laptop", revoked: false };
}

/** @returns a function that adds a record. Whenever it is called, the signature has today's date */
function signerOf(source: JwtSource): (content: string) => WitnessedRecord {
  const facts = {
    meshId: first.trust.meshId,
    node: first.key.node,
    nowMs: first.trust.now(),
    endsAtMs: Infinity,
  };
  return (content) => {
    const digest = hash("sha256", content);
    const { token } = makeUserJwt({ type: INTENT_TYPE, lifetimeMs: 1_000 }, source, facts, { digest });
    const record = { digest, signature: token };
    records.push(record);
    return record;
  };
}

async function createToken(fields: Partial<ApiToken> = {}) {
  const [id, seed] = [newTokenId(), newSeed()];
  const publicKey = toBase64Url(publicKeyOfSeed(seed));
  const draft = {
    kind: "api-token",
    id,
    publicKey,
    scope: null,
    node: first.key.node,
    ...lifetime(),
    ...fields,
  } as const;
  await publish(draft, mesh.authority.user);
  const token = first.trust.view.apiTokens.get(id) ?? expect.fail("The token is missing");
  const key = privateKeyOfSeed(seed);
  const sign = signerOf({ via: "api-token", token, key: { sign: (bytes) => signWith(key, bytes) } });
  return { id, sign, revoke: () => publish({ ...draft, revoked: true }), text: formatApiToken({ id, seed }) };
}

async function createCertificate() {
  const [id, loginSeed] = [randomBytes(32).toString("hex"), newSeed()];
  const draft = {
    kind: "client-certificate",
    fingerprint: id,
    loginKey: loginKeyOf(loginSeed),
    ...lifetime(),
  } as const;
  await publish(draft);
  const sign = signerOf({
    via: "client-certificate",
    claims: { sub: draft.user, cred: id },
    loginSeed,
    nodeKey: first.key,
  });
  return { id, sign, revoke: () => publish({ ...draft, revoked: true }) };
}

/** Has these members verify a record now. */
async function seen(record: WitnessedRecord, by: readonly Member[] = members): Promise<WitnessedRecord> {
  for (const member of by) expect(await member.statusOf(record)).toBe("valid");
  return record;
}

describe.each([
  ["API token", () => createToken()],
  ["client certificate", createCertificate],
])("an expired %s", (_name, create) => {
  it("keeps its signatures valid", async () => {
    const record = await seen((await create()).sign("job"));
    await passDays(40);
    expect(await first.statusOf(record)).toBe("valid");
  });

  it.each([1, 40])("cannot backdate a signature on day %i", async (days) => {
    const { sign } = await create();
    await seen(sign("job"));
    await passDays(days);
    const forged = sign("another job");
    await expect(first.intents.verifyLasting(forged.signature, forged.digest)).rejects.toThrow("had expired");
    await passDays(2);
    expect(await first.statusOf(forged)).toBe(LAPSED);
  });

  it("ends its signatures when it is revoked", async () => {
    const { revoke, sign } = await create();
    const record = await seen(sign("job"));
    await passDays(40);
    await revoke();
    await passDays(40);
    expect(await first.statusOf(record)).toBe("credential-revoked");
  });
});

describe("an expired API token", () => {
  it("cannot sign content again that was accepted earlier", async () => {
    const { sign } = await createToken();
    await seen(sign("job"));
    await passDays(2);
    expect(await first.statusOf(sign("job"))).toBe(LAPSED);
  });

  it("still limits its signatures to its scope", async () => {
    const scope: ApiToken["scope"] = [{ verbs: ["update"], resources: ["gpio"] }];
    const { digest, signature } = await seen((await createToken({ scope })).sign("job"));
    await passDays(40);
    expect((await first.intents.verifyLasting(signature, digest)).rules).toEqual(scope);
  });

  it("is refused as expired for as long as it is kept", async () => {
    const { sign, text } = await createToken();
    await seen(sign("job"));
    await passDays(40);
    await expect(findBearer(text, first.trust.view, first.trust.now())).rejects.toThrow("has expired");
  });

  it("keeps the correction of its dates", async () => {
    const { node } = first.key;
    const { id, sign } = await createToken({ datedBy: { node, time: "unconfirmed" } });
    await seen(sign("job"));
    await passDays(0.5);
    const { createdAt, expiresAt } = lifetime();
    await publish({ kind: "dating", node, token: id, createdAt, expiresAt }, first.key);
    await passDays(40);
    expect(first.trust.view.apiTokens.get(id)).toMatchObject({ expiresAt });
  });

  it("is kept while a feature cannot list its records", async () => {
    const record = await seen((await createToken()).sign("job"));
    listRecords = () => Promise.reject(new Error("The database is damaged"));
    await passDays(40);
    expect(await first.statusOf(record)).toBe("valid");
  });

  it("cannot be brought back by one member once its revocation is forgotten", async () => {
    const stolen = await join();
    const { id, revoke, sign } = await createToken();
    const unrevoked = first.trust.envelopes([`api-token/${id}`]);
    const record = await seen(sign("job"));
    await revoke();
    await first.witness.stop();
    const upgraded = new Member(0);
    await passDays(40);
    await stolen.vouchFor(id, record);
    await upgraded.trust.merge([
      ...first.trust.envelopes([`member/${stolen.key.node}`, `witness/${stolen.key.node}`]),
      ...unrevoked,
    ]);
    expect(upgraded.trust.view.apiTokens.size).toBe(0);
  });
});

describe("a signature of an expired token", () => {
  it("stays valid on a node that was off during the expiry", async () => {
    const off = await join({ isRunning: false });
    const record = await seen((await createToken()).sign("job"), [off]);
    await passDays(40);
    await off.witness.start();
    await passDays(2);
    expect(await off.statusOf(record)).toBe("valid");
  });

  it("is valid on nodes that join later, also after the first witness has left", async () => {
    const record = await seen((await createToken()).sign("job"));
    await passDays(40);
    await seen(record, [await join(), await join()]);
    await passDays(10);
    const { node } = first.key;
    await publish({ kind: "revocation", node, by: node, memberVersion: 1, reason: "" }, first.key);
    expect(await (await join()).statusOf(record)).toBe("valid");
  });

  it("comes back on a node that had forgotten the token, if most members have kept it", async () => {
    await join();
    const forgetful = await join({ isRunning: false, isEarlierRelease: true });
    const record = await seen((await createToken()).sign("job"));
    await mesh.clock.advance(40 * DAY_MS);
    forgetful.trust.tidy();
    expect(await forgetful.statusOf(record)).toBe(LAPSED);
    await exchange();
    expect(await forgetful.statusOf(record)).toBe("valid");
  });

  it("is refused by old and new nodes if only one of two members vouches for it", async () => {
    const stolen = await join();
    const { id, sign } = await createToken();
    await seen(sign("job"));
    await passDays(40);
    const forged = sign("another job");
    await stolen.vouchFor(id, forged);
    expect([await first.statusOf(forged), await (await join()).statusOf(forged)]).toEqual([LAPSED, LAPSED]);
  });

  it("is refused if the only member that vouches for it has a silent one beside it", async () => {
    const { id, sign } = await createToken();
    await passDays(2);
    const silent = await join({ isRunning: false });
    await passDays(8);
    const forged = sign("job");
    await first.vouchFor(id, forged);
    expect(await silent.statusOf(forged)).toBe(LAPSED);
  });

  it("is not displaced by more signatures than a statement holds", async () => {
    const record = await seen((await createToken()).sign("job"));
    await passDays(2);
    const { id, sign } = await createToken();
    const flood = Array.from({ length: 2_500 }, (_, index) => ({ ...sign(`${index}`), wasVerified: true }));
    records = [...flood, record];
    await passDays(1.5);
    expect(first.trust.view.witnesses.get(first.key.node)?.signatures).toHaveProperty(id);
    expect(await first.statusOf(record)).toBe("valid");
  });
});

it("keeps only the tokens that records need, after ten years with a new token every quarter", async () => {
  const lasting = await seen((await createToken()).sign("job"));
  const sizes = new Set<number>();
  for (let quarter = 0; quarter < 40; quarter++) {
    records = [lasting];
    await seen((await createToken()).sign(`revision ${quarter}`));
    await passDays(92);
    sizes.add(JSON.stringify(first.trust.envelopes()).length);
  }
  expect(await first.statusOf(lasting)).toBe("valid");
  expect(first.trust.view.apiTokens.size).toBe(2);
  // Only the digits of a version number are added.
  expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThan(3);
});

it("stops while a feature is still listing its records", async () => {
  await createToken();
  listRecords = () => new Promise(() => {});
  await passDays(2);
  await expect(first.witness.stop()).resolves.toBeUndefined();
});
