import { randomInteger, seededRandom } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { afterEach, describe, expect, it } from "vitest";
import { publicKeyOfSeed } from "../crypto/ed25519.ts";
import { toBase64Url } from "../crypto/encoding.ts";
import { signingKey } from "../crypto/signing-keys.ts";
import { type TestMesh, testMesh } from "../testing/mesh.ts";
import { type TestNode, testNode, testSeed } from "../testing/nodes.ts";
import { trustIntroduction } from "./introduction.ts";
import type { Trust } from "./trust.ts";

/** A member that every mesh here knows. */
const FOUNDER = testNode(0).node;

const meshes: TestMesh[] = [];
afterEach(() => {
  for (const mesh of meshes.splice(0)) mesh.dispose();
});

async function newMesh(): Promise<TestMesh> {
  const mesh = await testMesh();
  meshes.push(mesh);
  return mesh;
}

async function admit({ trust, authority }: TestMesh, count: number, to: Trust = trust): Promise<void> {
  const admittedBy = { kind: "authority", user: authority.user.user.id } as const;
  const envelopes = Array.from({ length: count }, (_, index) => {
    const { node, key } = testNode(`member ${index}`);
    const boxKey = toBase64Url(key.box.publicKey);
    return to.sign({ kind: "member", node, boxKey, admittedBy }, [authority]);
  });
  await to.merge(envelopes);
}

/** Makes `one` run an introduction with `other`, and counts the requests. */
async function introduce(one: Trust, other: Trust, peer = FOUNDER): Promise<number> {
  const responder = trustIntroduction({ trust: other });
  let requests = 0;
  await trustIntroduction({ trust: one }).introduce(peer, (payload) => {
    requests++;
    return responder.answer("one", payload);
  });
  return requests;
}

describe("trustIntroduction", () => {
  it("needs only one request if both sides have the same statements", async () => {
    const mesh = await newMesh();
    expect(await introduce(mesh.trust, mesh.another())).toBe(1);
  });

  it("sends each side the statements that it lacks", async () => {
    const mesh = await newMesh();
    const other = mesh.another();
    await admit(mesh, 2);
    await admit(mesh, 3, other);
    expect(await introduce(mesh.trust, other)).toBe(3 - 1);
    expect(await introduce(other, mesh.trust)).toBe(1);
    expect(mesh.trust.hash).toBe(other.hash);
    expect(mesh.trust.view.members.size).toBe(4);
  });

  it("fetches a large set page by page", async () => {
    const mesh = await newMesh();
    const other = mesh.another();
    await admit(mesh, 2_100);
    expect(await introduce(other, mesh.trust)).toBe(3);
    expect(other.hash).toBe(mesh.trust.hash);
  });

  it("rejects a peer from another mesh", async () => {
    const [one, other] = [await newMesh(), await newMesh()];
    await expect(introduce(one.trust, other.trust)).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  });

  it("rejects malformed messages without changing any statement", async () => {
    const { trust } = await newMesh();
    const introduction = trustIntroduction({ trust });
    const hash = trust.hash;
    const genuine = Buffer.from(JSON.stringify({ kind: "hello", meshId: trust.meshId, hash: "other" }));
    const answer = Buffer.from(await introduction.answer("one", genuine));
    const page = Buffer.from(
      await introduction.answer(
        "one",
        Buffer.from(JSON.stringify({ kind: "fetch", keys: ["genesis", "authority"] })),
      ),
    );
    const seed = 42;
    const random = seededRandom(seed);
    for (let round = 0; round < 2_000; round++) {
      const source = [genuine, answer, page][round % 3] ?? genuine;
      const bytes = Buffer.from(source.subarray(0, randomInteger(random, source.length + 1)));
      if (bytes.length > 0) bytes[randomInteger(random, bytes.length)] = randomInteger(random, 256);
      try {
        await introduction.answer("one", bytes);
        await introduction.introduce(FOUNDER, async () => (round % 2 === 0 ? bytes : source));
      } catch (error) {
        expect(error, `seed ${seed}`).toBeInstanceOf(MeshError);
      }
      expect(trust.hash, `seed ${seed}`).toBe(hash);
    }
  });

  it("gives up on a peer that sends more than it was asked for", async () => {
    const { trust } = await newMesh();
    const introduction = trustIntroduction({ trust });
    for (const page of [
      { kind: "envelopes", answered: 1, envelopes: Array(2_000).fill(0) },
      { kind: "envelopes", answered: 4, envelopes: [] },
    ]) {
      let requests = 0;
      const asked = introduction.introduce(FOUNDER, async () => {
        const entries = ["a", "b", "c"].map((name) => [`member/${name}`, "d"]);
        return Buffer.from(JSON.stringify(requests++ === 0 ? { kind: "index", entries } : page));
      });
      await expect(asked).rejects.toMatchObject({ code: "DATA_LOSS" });
      expect(requests).toBe(2);
    }
  });

  it("does not block the event loop while verifying a thousand forged statements", async () => {
    const { trust, authority } = await newMesh();
    const forger = signingKey({ kind: "authority" }, testSeed("forger"));
    const user = authority.user.user.id;
    const forged = Array.from({ length: 1_000 }, (_, index) =>
      trust.sign({ kind: "role", name: `role-${index}`, description: user, rules: [], deleted: false }, [
        forger,
      ]),
    );
    let turns = 0;
    let done = false;
    const count = () => {
      turns++;
      if (!done) setImmediate(count);
    };
    setImmediate(count);
    const { accepted, rejected } = await trust.merge(forged);
    done = true;
    expect([accepted.length, rejected.length]).toEqual([0, 1_000]);
    expect(turns).toBeGreaterThan(5);
  });

  it("gives up on a peer that promises statements and sends none", async () => {
    const { trust } = await newMesh();
    const introduction = trustIntroduction({ trust });
    let requests = 0;
    const asked = introduction.introduce(FOUNDER, async () => {
      const answers = [
        { kind: "index", entries: [["member/x", "d"]] },
        { kind: "envelopes", answered: 0, envelopes: [] },
      ];
      return Buffer.from(JSON.stringify(answers[Math.min(requests++, 1)]));
    });
    await expect(asked).rejects.toMatchObject({ code: "DATA_LOSS" });
    expect(requests).toBe(2);
  });
});

describe("the introduction of an unknown peer", () => {
  const [first, second] = [testNode("first"), testNode("second")];

  /** Admits a node with a join token of its own. */
  async function sponsor({ authority, trust }: TestMesh, joining: TestNode, by: TestNode): Promise<void> {
    const id = joining.node.slice(-16).toLowerCase();
    const seed = testSeed(id);
    const token = {
      id,
      publicKey: toBase64Url(publicKeyOfSeed(seed)),
      label: "",
      createdAt: new Date(trust.now()).toISOString(),
      createdBy: authority.user.user.id,
      expiresAt: new Date(trust.now() + 60_000).toISOString(),
      uses: 1,
      revoked: false,
    };
    const entry = {
      node: joining.node,
      boxKey: toBase64Url(joining.key.box.publicKey),
      admittedBy: { kind: "join-token", token: id, sponsor: by.node },
    } as const;
    const signers = [signingKey({ kind: "join-token", token: id }, seed), joining.key, by.key];
    await trust.publish([
      trust.sign({ kind: "join-token", ...token }, [authority]),
      trust.sign({ kind: "member", ...entry }, signers),
    ]);
  }

  it("accepts a member that the authority admitted", async () => {
    const mesh = await newMesh();
    const away = mesh.another();
    await admit(mesh, 2);
    await introduce(away, mesh.trust, testNode("member 1").node);
    expect(away.hash).toBe(mesh.trust.hash);
  });

  it("follows a chain of unknown sponsors, long after their tokens have expired", async () => {
    const mesh = await newMesh();
    const away = mesh.another();
    await sponsor(mesh, first, mesh.node);
    await sponsor(mesh, second, first);
    await mesh.clock.advance(400 * 86_400_000);
    await introduce(away, mesh.trust, second.node);
    expect(away.view.members.size).toBe(3);
  });

  it("accepts no statements from a peer that is not a member", async () => {
    const mesh = await newMesh();
    const away = mesh.another();
    const { hash } = away;
    await admit(mesh, 2);
    await expect(introduce(away, mesh.trust, first.node)).rejects.toMatchObject({
      code: "PERMISSION_DENIED",
    });
    expect(away.hash).toBe(hash);
  });

  it("refuses a member of another mesh", async () => {
    const [mesh, other] = [await newMesh(), await newMesh()];
    await sponsor(other, first, other.node);
    await expect(introduce(mesh.trust, other.trust, first.node)).rejects.toThrow("cannot prove");
    expect(mesh.trust.view.members.size).toBe(1);
  });

  it("refuses an entry that a node sponsored after it had left", async () => {
    const mesh = await newMesh();
    await sponsor(mesh, first, mesh.node);
    const departure = { node: first.node, by: first.node, memberVersion: 1, reason: "" };
    await mesh.trust.publish([mesh.trust.sign({ kind: "revocation", ...departure }, [first.key])]);
    const member = mesh.another();
    await sponsor(mesh, second, first);
    await expect(introduce(member, mesh.trust, second.node)).rejects.toThrow("cannot prove");
    expect(member.view.members.has(second.node)).toBe(false);
  });
});
