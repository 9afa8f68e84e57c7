import type { Rule } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { publicKeyOfSeed } from "../../crypto/ed25519.ts";
import { toBase64Url } from "../../crypto/encoding.ts";
import { joinTokenSigningKey } from "../../crypto/signing-keys.ts";
import { TEST_START_MS, type TestMesh, testMesh } from "../../testing/mesh.ts";
import { type TestNode, testNode, testSeed } from "../../testing/nodes.ts";
import { endGrants } from "../ended-grants.ts";
import { coSign } from "../signed-statement.ts";
import { verifyAll } from "../view.ts";
import { departureStatement, revocationStatements } from "./revocation.ts";

const TOKEN = { id: "t0ken00000000001", seed: testSeed("join token") };
const [first, second, third] = [testNode(0), testNode(1), testNode(2)];
let mesh: TestMesh;
afterEach(() => mesh.dispose());

/** A mesh whose second member was approved, and has sponsored the third. */
async function chain(): Promise<TestMesh> {
  const made = await testMesh();
  const { trust, authority } = made;
  const expiresAt = new Date(TEST_START_MS + 86_400_000).toISOString();
  const user = authority.user.user.id;
  const entry = ({ node, key }: TestNode) => ({
    kind: "member" as const,
    node,
    boxKey: toBase64Url(key.box.publicKey),
  });
  const byToken = { kind: "join-token", token: TOKEN.id, sponsor: second.node } as const;
  const half = trust.sign({ ...entry(third), admittedBy: byToken }, [joinTokenSigningKey(TOKEN), third.key]);
  await trust.publish([
    trust.sign({ ...entry(second), admittedBy: { kind: "authority", user } }, [authority]),
    trust.sign(
      {
        kind: "join-token",
        id: TOKEN.id,
        publicKey: toBase64Url(publicKeyOfSeed(TOKEN.seed)),
        label: "",
        createdAt: expiresAt,
        createdBy: user,
        expiresAt,
        uses: 1,
        revoked: false,
      },
      [authority],
    ),
    coSign(half, second.key),
  ]);
  return made;
}

describe("revocationStatements", () => {
  it("remove one member, and keep the nodes it sponsored", async () => {
    mesh = await chain();
    const { trust, authority } = mesh;
    await trust.publish(revocationStatements(trust, trust.view, second.node, "stolen", authority));
    expect([...trust.view.members.keys()].sort()).toEqual([first.node, third.node].sort());
    expect(trust.view.usesOf(TOKEN.id)).toBe(1);
    expect(() => revocationStatements(trust, trust.view, second.node, "", authority)).toThrow(
      expect.objectContaining({ code: "NOT_FOUND" }),
    );
  });

  it("keep a grant ended when the node that ended it is revoked, and then its sponsor", async () => {
    mesh = await chain();
    const { trust, authority } = mesh;
    const rule: Rule = { verbs: ["get"], resources: ["devices"], names: ["lamp"] };
    await trust.publish([
      trust.sign({ kind: "role", name: "child", description: "", rules: [rule], deleted: false }, [
        authority,
      ]),
    ]);
    await endGrants({ trust, nodeKey: third.key }, ["devices"], "lamp");
    for (const { node } of [third, second]) {
      await trust.publish(revocationStatements(trust, trust.view, node, "dead", authority));
      expect(trust.view.roles.get("child")?.rules).toEqual([]);
    }
  });

  it("also revoke a node that has already left", async () => {
    mesh = await chain();
    const { trust, authority } = mesh;
    await trust.publish([departureStatement(trust, trust.view, second.key)]);
    await trust.publish(revocationStatements(trust, trust.view, second.node, "stolen", authority));
    expect(trust.view.revocations.get(second.node)?.by).toBe(authority.user.user.id);
    expect([...trust.view.members.keys()].sort()).toEqual([first.node, third.node].sort());
  });
});

describe("a retirement", () => {
  const ID = "t0ken00000000002";
  const statementsFor = (meaning: "retired" | "stolen") =>
    revocationStatements(mesh.trust, mesh.trust.view, second.node, "", mesh.authority, meaning);

  beforeEach(async () => {
    mesh = await chain();
    const { user } = mesh.authority;
    const token = {
      kind: "api-token",
      id: ID,
      user: user.user.id,
      name: "script",
      publicKey: "A".repeat(43),
      scope: null,
      createdAt: new Date(TEST_START_MS).toISOString(),
      expiresAt: new Date(TEST_START_MS + 86_400_000).toISOString(),
      node: second.node,
      revoked: false,
    } as const;
    await mesh.trust.publish([mesh.trust.sign(token, [user])]);
  });

  it("ends the membership, but not the API tokens that were made on the node", async () => {
    await mesh.trust.publish(statementsFor("retired"));
    expect(mesh.trust.view.members.has(second.node)).toBe(false);
    expect(mesh.trust.view.apiTokens.has(ID)).toBe(true);
  });

  it.each([
    ["retired", "stolen"],
    ["stolen", "retired"],
  ] as const)("loses to a concurrent theft, in the order %s, %s", async (one, other) => {
    for (const statements of [statementsFor(one), statementsFor(other)]) await mesh.trust.merge(statements);
    expect(mesh.trust.view.apiTokens.has(ID)).toBe(false);
  });

  it.each([0, 1])(
    "loses to an earlier theft of the same version, whichever arrives first: %i",
    async (index) => {
      const { authority, clock, trust } = mesh;
      const { node } = second;
      const memberVersion = trust.view.members.get(node)?.version ?? expect.unreachable();
      const by = authority.user.user.id;
      const theft = trust.sign({ kind: "revocation", version: 1, node, memberVersion, reason: "", by }, [
        authority,
      ]);
      await clock.advance(1_000);
      const arrivals = [statementsFor("retired")].toSpliced(index, 0, [theft]);
      for (const statements of arrivals) await trust.merge(statements);
      expect(trust.view.apiTokens.has(ID)).toBe(false);
    },
  );

  it("does not revive the tokens that an earlier theft of the node has ended", async () => {
    const { authority, trust } = mesh;
    await trust.publish(statementsFor("stolen"));
    const admittedBy = { kind: "authority", user: authority.user.user.id } as const;
    const boxKey = toBase64Url(second.key.box.publicKey);
    await trust.publish([trust.sign({ kind: "member", node: second.node, boxKey, admittedBy }, [authority])]);
    await trust.publish(statementsFor("retired"));
    expect(trust.view.members.has(second.node)).toBe(false);
    expect(trust.view.apiTokens.has(ID)).toBe(false);
  });
});

describe("a hostile sponsor", () => {
  it("cannot block its revocation with a very high statement version", async () => {
    mesh = await chain();
    const { trust, authority } = mesh;
    const admittedBy = { kind: "join-token", token: TOKEN.id, sponsor: second.node } as const;
    const entry = {
      kind: "member",
      node: third.node,
      boxKey: toBase64Url(third.key.box.publicKey),
      admittedBy,
    } as const;
    for (const version of [2 ** 32, 2 ** 48]) {
      await trust.merge([
        trust.sign({ ...entry, version }, [joinTokenSigningKey(TOKEN), third.key, second.key]),
      ]);
    }
    await trust.publish(revocationStatements(trust, trust.view, second.node, "hostile", authority));
    expect([...trust.view.members.keys()].sort()).toEqual([first.node, third.node].sort());
  });

  it("cannot block its revocation by admitting a member with an invalid box key", async () => {
    mesh = await chain();
    const { trust, authority } = mesh;
    const fourth = testNode(3);
    const admittedBy = { kind: "join-token", token: TOKEN.id, sponsor: second.node } as const;
    const entry = { kind: "member", node: fourth.node, boxKey: "A".repeat(43), admittedBy } as const;
    const half = trust.sign(entry, [joinTokenSigningKey(TOKEN), fourth.key]);
    await trust.publish([coSign(half, second.key)]);
    await trust.publish(revocationStatements(trust, trust.view, second.node, "hostile", authority));
    expect(trust.view.members.has(second.node)).toBe(false);
  });
});

describe("departureStatement", () => {
  it("removes only the node that signs it", async () => {
    mesh = await chain();
    const { trust } = mesh;
    await trust.publish([departureStatement(trust, trust.view, second.key)]);
    expect([...trust.view.members.keys()].sort()).toEqual([first.node, third.node].sort());
    expect(trust.view.revocations.get(second.node)?.by).toBe(second.node);
  });
});

describe("verifyAll", () => {
  it("accepts only valid statements of the given mesh", async () => {
    mesh = await chain();
    const { trust } = mesh;
    const said: unknown[] = [...trust.envelopes(), { statement: "{}" }, null, "nonsense"];
    const verified = verifyAll(said, trust.meshId);
    expect([...verified.view.members.keys()].sort()).toEqual([...trust.view.members.keys()].sort());
    expect(verified.envelopes).toHaveLength(trust.envelopes().length);
    expect(verified.rejected).toHaveLength(3);
    expect(() => verifyAll(said, "0".repeat(32))).toThrow(
      expect.objectContaining({ code: "FAILED_PRECONDITION" }),
    );
  });
});
