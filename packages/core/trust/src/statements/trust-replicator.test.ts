import { pick, type Random, randomInteger, seededRandom, silentLogger } from "@pi-controller/runtime";
import { afterEach, describe, expect, it, vi } from "vitest";
import { testNode } from "../testing/nodes.ts";
import { type FixturePeer, TrustFixture } from "../testing/peers.ts";
import { resetUser } from "./building/users.ts";
import type { Envelope, StatementDraft } from "./statements.ts";
import { TrustReplicator, trustCollection } from "./trust-replicator.ts";

let fixture: TrustFixture;
afterEach(() => fixture.dispose());

const records = (peer: FixturePeer) => peer.documents.mesh.collection(trustCollection);
const hashes = () => new Set(fixture.peers.map(({ trust }) => trust.hash));
/** Whether a peer's document matches its trust state. */
const isWhole = (peer: FixturePeer) =>
  [...peer.trust.statements()].every(
    ({ key, envelope }) => records(peer).get(key)?.statement === envelope.statement,
  );

async function revoke(node: number, by = 0): Promise<void> {
  const { authority } = fixture.mesh;
  const { trust } = fixture.peer(by);
  const statement = {
    kind: "revocation",
    node: testNode(node).node,
    memberVersion: 1,
    reason: "stolen",
    by: authority.user.user.id,
  } as const;
  await fixture.finish(trust.publish([trust.sign(statement, [authority])]));
}

describe("statements in the mesh document", () => {
  it("reach all members when they are published", async () => {
    fixture = await TrustFixture.create(3);
    await fixture.connectAll();
    await fixture.until(() => fixture.peers.every(isWhole));
    await revoke(2);
    await fixture.until(() => !fixture.peer(1).trust.view.members.has(testNode(2).node), 5_000);
  });

  it("are not written by a member before its document has caught up", async () => {
    fixture = await TrustFixture.create(1);
    const peer = fixture.peer(0);
    await peer.replicator.stop();
    const { promise: caughtUp, resolve } = Promise.withResolvers<void>();
    const { clock } = fixture.mesh;
    const components = { trust: peer.trust, document: peer.documents.mesh, clock, random: seededRandom(1) };
    const replicator = new TrustReplicator({ ...components, logger: silentLogger, caughtUp });
    await replicator.start();
    await fixture.run(5_000);
    expect(records(peer).all()).toEqual([]);
    resolve();
    await fixture.until(() => isWhole(peer));
    await replicator.stop();
  });

  it("are restored after being deleted, downgraded or forged", async () => {
    fixture = await TrustFixture.create(3);
    await fixture.connectAll();
    await fixture.until(() => fixture.peers.every(isWhole));
    const [one, other] = [fixture.peer(0), fixture.peer(1)];
    const key = `member/${testNode(2).node}`;
    const older = records(one).get(key) as Envelope;
    await fixture.admit(testNode(2), 2);
    await fixture.until(() => hashes().size === 1 && fixture.peers.every(isWhole));
    const forged = { ...older, statement: older.statement.replace('"version":1', '"version":7') };
    const attacks = [
      () => records(other).delete(key),
      () => records(other).put(key, older),
      () => records(other).put(key, forged),
      () => records(other).put(key, records(other).get("genesis") as Envelope),
    ];
    for (const attack of attacks) {
      await fixture.finish(attack());
      expect(one.trust.view.members.get(testNode(2).node)?.version).toBe(2);
      await fixture.until(() => fixture.peers.every(isWhole));
    }
    expect(hashes().size).toBe(1);
  });

  it("include the rival of a role until a later version replaces both", async () => {
    fixture = await TrustFixture.create(3);
    const save = (index: number, description: string) => {
      const { trust } = fixture.peer(index);
      const role = { kind: "role", name: "guest", description, deleted: false } as const;
      return fixture.finish(trust.publish([trust.sign({ ...role, rules: [] }, [fixture.mesh.authority])]));
    };
    await save(0, "one");
    await save(1, "other");
    await fixture.connectAll();
    await fixture.until(() => hashes().size === 1 && fixture.peers.every(isWhole));
    const rivals = [...fixture.peer(2).trust.statements()].filter(({ key }) => key.startsWith("rival/"));
    expect(rivals).toHaveLength(1);
    await save(2, "both");
    await fixture.until(() => hashes().size === 1 && fixture.peers.every(isWhole));
    await fixture.mesh.clock.advance(3_600_000);
    await fixture.until(() => rivals.every(({ key }) => records(fixture.peer(0)).get(key) === undefined));
  });

  it("are not parsed again if they are unchanged", async () => {
    fixture = await TrustFixture.create(2);
    await fixture.connectAll();
    await fixture.until(() => fixture.peers.every(isWhole));
    const [one] = fixture.peers as [FixturePeer];
    const texts = new Set([...one.trust.statements()].map(({ envelope }) => envelope.statement));
    const parse = vi.spyOn(JSON, "parse");
    try {
      // Any new statement causes all of them to be checked again.
      await revoke(1);
      await fixture.run(5_000);
      const parsed = parse.mock.calls.filter(([text]) => texts.has(text));
      expect(one.trust.view.members.size).toBe(1);
      expect(parsed).toEqual([]);
    } finally {
      parse.mockRestore();
    }
  });

  it("are not rewritten while all members agree", async () => {
    fixture = await TrustFixture.create(3);
    await fixture.connectAll();
    await fixture.until(() => fixture.peers.every(isWhole));
    await fixture.run(5_000);
    let changes = 0;
    for (const peer of fixture.peers) records(peer).observe(() => changes++);
    await fixture.run(300_000);
    expect(changes).toBe(0);
  });

  it("are restored with backoff if a member keeps deleting them", async () => {
    fixture = await TrustFixture.create(2);
    await fixture.connectAll();
    await fixture.until(() => fixture.peers.every(isWhole));
    const [one, hostile] = [fixture.peer(0), fixture.peer(1)];
    await hostile.replicator.stop();
    let puts = 0;
    records(hostile).observe((changes) => {
      if (!changes.some(({ id, value }) => id === "authority" && value !== undefined)) return;
      puts++;
      void records(hostile).delete("authority");
    });
    await fixture.finish(records(hostile).delete("authority"));
    await fixture.run(600_000);
    expect(puts).toBeGreaterThan(5);
    expect(puts).toBeLessThan(40);
    expect(one.trust.view.authorityBoxes).toBeDefined();
  });

  it("are accepted among any number of forged ones", async () => {
    fixture = await TrustFixture.create(1);
    const one = fixture.peer(0);
    const { trust, authority, founded } = fixture.mesh;
    const forged = founded.envelopes[1] as Envelope;
    const junk = Array.from(
      { length: 5_500 },
      (_, index) =>
        [
          // Records are ordered by id, so these sort before all genuine ones.
          `!${index}`,
          { ...forged, statement: forged.statement.replace('"version":1', `"version":${index + 2}`) },
        ] as const,
    );
    await fixture.finish(
      one.documents.mesh.transact((transaction) => {
        for (const [id, envelope] of junk) transaction.put(trustCollection, id, envelope);
        transaction.put(trustCollection, "role/first", trust.sign(role("first"), [authority]));
      }),
    );
    await fixture.until(() => trust.view.roles.has("first"));
    // This happens during a full rescan, which follows every trust change. A member can trigger one with its own requests.
    await fixture.finish(records(one).put("role/second", trust.sign(role("second"), [authority])));
    await trust.merge([trust.sign(role("other"), [authority])]);
    await fixture.until(() => trust.view.roles.has("second"));
  });

  it("are accepted later if they depend on a statement that has not arrived yet", async () => {
    fixture = await TrustFixture.create(1);
    const one = fixture.peer(0);
    const { trust, authority, hasher } = fixture.mesh;
    const before = authority.user.user;
    const reset = await resetUser({ signer: trust, hasher }, before, "new password", authority);
    const [user, credential] = reset.envelopes;
    await fixture.finish(records(one).put(`credential/${before.id}`, credential));
    await fixture.run(500);
    expect(trust.view.users.get(before.id)?.signingKey).toBe(before.signingKey);
    await fixture.finish(records(one).put(`user/${before.id}`, user));
    await fixture.until(() => trust.view.credentials.get(before.id)?.version === 2, 10_000);
    expect(trust.view.users.get(before.id)?.signingKey).not.toBe(before.signingKey);
    const keyring = fixture.mesh.keyring.unlockUser({ id: before.id }, "new password");
    await expect(fixture.finish(keyring)).resolves.toBeDefined();
  });
});

describe("peers after a partition", () => {
  it("converge regardless of what each side published, deleted or rolled back", async () => {
    for (let seed = 1; seed <= 6; seed++) {
      const random = seededRandom(seed);
      fixture = await TrustFixture.create(3, seed);
      await fixture.run(3_000);
      const { authority } = fixture.mesh;
      const keys = [...fixture.mesh.trust.statements()].map(({ key }) => key);
      for (let step = 0; step < 25; step++) {
        const peer = fixture.peer(randomInteger(random, 3));
        const key = pick(random, keys) ?? "genesis";
        const work = [
          () => peer.trust.publish([peer.trust.sign(roleOf(randomInteger(random, 3), random), [authority])]),
          () => records(peer).delete(key),
          () =>
            records(peer).put(
              key,
              (pick(random, records(peer).all()) ?? fixture.mesh.founded.envelopes[0]) as Envelope,
            ),
          () => fixture.run(randomInteger(random, 3_000)),
        ][randomInteger(random, 4)];
        await fixture.finish(Promise.resolve(work?.()));
      }
      await fixture.connectAll();
      await fixture
        .until(() => hashes().size === 1 && fixture.peers.every(isWhole))
        .catch((error: unknown) => {
          throw new Error(`seed ${seed}`, { cause: error });
        });
      if (seed < 6) await fixture.dispose();
    }
  });
});

function role(name: string): StatementDraft {
  return { kind: "role", name, description: "", rules: [], deleted: false };
}

function roleOf(index: number, random: Random): StatementDraft {
  const description = `${randomInteger(random, 1_000)}`;
  return { kind: "role", name: `role-${index}`, description, rules: [], deleted: random.next() < 0.3 };
}

describe("the introduction", () => {
  it("delivers a missed revocation as soon as a node reconnects", async () => {
    fixture = await TrustFixture.create(3);
    await revoke(2, 0);
    expect(fixture.peer(1).trust.view.members.has(testNode(2).node)).toBe(true);
    await fixture.connect(fixture.peer(1), fixture.peer(0));
    expect(fixture.peer(1).trust.view.members.has(testNode(2).node)).toBe(false);
    expect(hashes().size).toBe(2);
  });

  it("connects a node to a member that was admitted while it was down", async () => {
    fixture = await TrustFixture.create(2);
    await fixture.finish(fixture.admit(testNode(2)));
    const [away, added] = [fixture.peer(1), await fixture.start(testNode(2))];
    await fixture.connect(added, away);
    expect(away.network.status().connections).toMatchObject([{ peer: added.node.node }]);
    expect(hashes().size).toBe(1);
  });

  it("rejects a revoked node", async () => {
    fixture = await TrustFixture.create(3);
    await revoke(2, 0);
    const dialled = await fixture.finish(
      fixture.peer(2).network.dial({ addresses: [fixture.network.addressOf(testNode(0).node)] }, 5_000),
    );
    await fixture.run(1_000);
    expect(fixture.peer(0).network.status().connections).toEqual([]);
    expect(dialled.outcome === "connected" ? fixture.peer(2).network.status().connections : []).toEqual([]);
  });
});
