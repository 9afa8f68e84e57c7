import { decodeJson, encodeJson } from "@pi-controller/mesh";
import { type Service, silentLogger } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { publicKeyOfSeed } from "../crypto/ed25519.ts";
import { toBase64Url } from "../crypto/encoding.ts";
import { joinTokenSigningKey } from "../crypto/signing-keys.ts";
import { type TestNode, testNode, testSeed } from "../testing/nodes.ts";
import { type FixturePeer, TrustFixture } from "../testing/peers.ts";
import { overdueStatements } from "./building/authority.ts";
import { meshSecretStatements, newMeshSecret, nextMeshSecret } from "./building/mesh-secrets.ts";
import { MeshSecrets } from "./mesh-secrets.ts";
import { OlderSecrets } from "./older-secrets.ts";
import { acknowledgementsCollection, secretRollover } from "./secret-rollover.ts";
import type { StoredSecret } from "./trust-store.ts";

interface SecretPeer {
  readonly peer: FixturePeer;
  readonly secrets: MeshSecrets;
  readonly rollover: Service;
  readonly kept: { stored: readonly StoredSecret[]; isFull: boolean };
}

let fixture: TrustFixture;
const started: SecretPeer[] = [];
afterEach(async () => {
  for (const { secrets, rollover } of started.splice(0)) {
    await rollover.stop();
    await secrets.stop();
  }
  await fixture.dispose();
});

async function withSecrets(peer: FixturePeer, document = peer.documents.mesh): Promise<SecretPeer> {
  const kept: SecretPeer["kept"] = { stored: [], isFull: false };
  const store = {
    secrets: () => kept.stored,
    keepSecrets(stored: readonly StoredSecret[]) {
      if (kept.isFull) throw new MeshError("RESOURCE_EXHAUSTED", "The disk is full");
      kept.stored = stored;
    },
  };
  const { trust, node } = peer;
  const options = { tagOf: (secret: Uint8Array) => `tag ${toBase64Url(secret)}` };
  const secrets = new MeshSecrets({ trust, node: node.key, store, logger: silentLogger }, options);
  await secrets.start();
  const { clock } = fixture.mesh;
  const components = { trust, secrets, node: node.key, document, clock };
  const rollover = secretRollover({ ...components, logger: silentLogger });
  await rollover.start(new AbortController().signal);
  const made = { peer, secrets, rollover, kept };
  started.push(made);
  return made;
}

async function changeSecret(to: readonly TestNode[]): Promise<void> {
  const { trust, authority } = fixture.mesh;
  const members = to.flatMap(({ node }) => trust.view.members.get(node) ?? []);
  const next = nextMeshSecret(trust.view);
  const envelopes = await meshSecretStatements(trust, members, next, authority);
  await fixture.finish(trust.publish(envelopes));
}

const ring = ({ secrets }: SecretPeer) => secrets.accepted().length;
const newest = ({ secrets }: SecretPeer) => secrets.newest?.epoch;

describe("MeshSecrets", () => {
  it("give all members the same secret", async () => {
    fixture = await TrustFixture.create(2);
    const [one, other] = [await withSecrets(fixture.peer(0)), await withSecrets(fixture.peer(1))];
    expect(one.secrets.newest).toMatchObject(fixture.mesh.founded.meshSecret);
    expect(other.secrets.newest).toEqual(one.secrets.newest);
    expect(one.secrets.tags()).toEqual(other.secrets.tags());
  });

  it("keep the old secret until all members have the new one", async () => {
    fixture = await TrustFixture.create(2);
    const [one, other] = [await withSecrets(fixture.peer(0)), await withSecrets(fixture.peer(1))];
    await changeSecret([testNode(0), testNode(1)]);
    await fixture.until(() => newest(one) === 2);
    expect(ring(one)).toBe(2);
    expect(newest(other)).toBe(1);
    // The secret that is sure to be accepted comes first, and then alternates with the newest.
    const dialled = [1, 2, 3].map(() => one.secrets.dialling(testNode(1).node));
    expect(dialled).toEqual([
      one.secrets.accepted()[1],
      one.secrets.accepted()[0],
      one.secrets.accepted()[1],
    ]);
    await fixture.connectAll();
    await fixture.until(() => newest(other) === 2 && ring(one) === 1 && ring(other) === 1);
    expect(one.secrets.dialling(testNode(1).node)).toEqual(one.secrets.newest?.secret);
    expect(one.kept.stored).toHaveLength(1);
  });

  it("take effect even while a full disk delays saving them", async () => {
    fixture = await TrustFixture.create(1);
    const one = await withSecrets(fixture.peer(0));
    one.kept.isFull = true;
    await changeSecret([testNode(0)]);
    await fixture.until(() => newest(one) === 2);
    const epochs = () => one.kept.stored.map(({ epoch }) => epoch);
    expect(epochs()).toEqual([1]);
    one.kept.isFull = false;
    one.secrets.setAcknowledged(new Map());
    expect(epochs()).toContain(2);
  });

  it("are stored encrypted and survive a restart", async () => {
    fixture = await TrustFixture.create(2);
    const one = await withSecrets(fixture.peer(0));
    await changeSecret([testNode(0), testNode(1)]);
    await fixture.until(() => newest(one) === 2);
    for (const { sealed } of one.kept.stored) {
      for (const secret of one.secrets.accepted()) expect(sealed).not.toContain(toBase64Url(secret));
    }
    const store = { secrets: () => one.kept.stored, keepSecrets: () => undefined };
    const { trust, node } = one.peer;
    const components = { trust, node: node.key, store, logger: silentLogger };
    // The box is not opened again either, because that is slow and uses a lot of memory.
    let opened = 0;
    const open = (): Promise<Uint8Array> => {
      opened += 1;
      return Promise.reject(new Error("It was opened before"));
    };
    const unopened = { ...node.key.box, open };
    const key = { ...node.key, box: unopened };
    const again = new MeshSecrets({ ...components, node: key }, { tagOf: () => "" });
    await again.start();
    expect(again.accepted()).toEqual(one.secrets.accepted());
    expect(opened).toBe(0);
    await again.stop();
    const stranger = new MeshSecrets({ ...components, node: testNode(9).key }, { tagOf: () => "" });
    await expect(stranger.start()).rejects.toMatchObject({ code: "DATA_LOSS" });
    expect(stranger.accepted()).toEqual([]);
    await stranger.stop();
  });

  it("ignore forged and rolled-back acknowledgements", async () => {
    fixture = await TrustFixture.create(2);
    const one = await withSecrets(fixture.peer(0));
    await changeSecret([testNode(0), testNode(1)]);
    await fixture.until(() => newest(one) === 2);
    const records = one.peer.documents.mesh.collection(acknowledgementsCollection);
    const own = records.get(testNode(0).node);
    if (own === undefined) throw new Error("nothing acknowledged");
    const forged = { ...own, id: testNode(1).node };
    await fixture.finish(records.put(testNode(1).node, forged));
    await fixture.run(1_000);
    expect(ring(one)).toBe(2);
    const other = await withSecrets(fixture.peer(1));
    await fixture.connectAll();
    await fixture.until(() => newest(other) === 2 && ring(one) === 1);
    await fixture.finish(records.put(testNode(1).node, forged));
    await fixture.run(1_000);
    expect(ring(one)).toBe(1);
  });

  it("recheck only the acknowledgement that changed", async () => {
    const members = 12;
    fixture = await TrustFixture.create(members);
    const { mesh } = fixture.peer(0).documents;
    const looked: string[] = [];
    const watched: typeof mesh = {
      ...mesh,
      collection: (definition) => {
        const records = mesh.collection(definition);
        return { ...records, get: (id) => (looked.push(id), records.get(id)) };
      },
    };
    const one = await withSecrets(fixture.peer(0), watched);
    await fixture.run(1_000);
    const other = await withSecrets(fixture.peer(1));
    looked.splice(0);
    await fixture.connectAll();
    const records = mesh.collection(acknowledgementsCollection);
    await fixture.until(() => records.get(testNode(1).node) !== undefined);
    await fixture.run(1_000);
    expect(looked.filter((id) => id === testNode(1).node)).not.toHaveLength(0);
    // It reads its own record each time, to check that it still exists.
    expect(new Set(looked)).toEqual(new Set([testNode(0).node, testNode(1).node]));
    expect([newest(one), newest(other)]).toEqual([1, 1]);
  });
});

describe("two sides of a partition that both rotate the secret", () => {
  it("can still connect, and converge on one secret when the authority is next unsealed", async () => {
    fixture = await TrustFixture.create(2);
    const [one, other] = [await withSecrets(fixture.peer(0)), await withSecrets(fixture.peer(1))];
    const { authority } = fixture.mesh;
    for (const { peer } of [one, other]) {
      const { view } = peer.trust;
      const members = [...view.members.values()];
      const envelopes = await meshSecretStatements(peer.trust, members, nextMeshSecret(view), authority);
      await fixture.finish(peer.trust.publish(envelopes));
    }
    await fixture.until(() => newest(one) === 2 && newest(other) === 2);
    expect(one.secrets.newest?.tag).not.toBe(other.secrets.newest?.tag);
    await fixture.connectAll();
    await fixture.run(10_000);
    const shared = () =>
      one.secrets.accepted().filter((secret) => other.secrets.accepted().some((s) => equal(s, secret)));
    expect(shared().length).toBeGreaterThan(0);
    if (one.secrets.contested || other.secrets.contested) {
      const { trust } = one.peer;
      const overdue = await overdueStatements(trust, trust.view, authority, undefined, true);
      await fixture.finish(trust.publish(overdue));
    }
    await fixture.until(() => one.secrets.newest?.tag === other.secrets.newest?.tag);
    await fixture.until(() => ring(one) === 1 && ring(other) === 1);
    expect([one.secrets.contested, other.secrets.contested]).toEqual([false, false]);
  });
});

const equal = (one: Uint8Array, other: Uint8Array) => Buffer.compare(one, other) === 0;

describe("a sponsor", () => {
  it("forwards the newest secret to a sponsored node that the authority did not know about", async () => {
    fixture = await TrustFixture.create(1);
    const { trust, authority } = fixture.mesh;
    const one = await withSecrets(fixture.peer(0));
    const seed = testSeed("join token");
    const id = "t0ken00000000001";
    const soon = new Date(trust.now() + 3_600_000).toISOString();
    const token = trust.sign(
      {
        kind: "join-token",
        id,
        publicKey: toBase64Url(publicKeyOfSeed(seed)),
        label: "",
        createdAt: soon,
        createdBy: authority.user.user.id,
        expiresAt: soon,
        uses: 1,
        revoked: false,
      },
      [authority],
    );
    const joining = testNode(5);
    const entry = trust.sign(
      {
        kind: "member",
        node: joining.node,
        boxKey: toBase64Url(joining.key.box.publicKey),
        admittedBy: { kind: "join-token", token: id, sponsor: testNode(0).node },
      },
      [joinTokenSigningKey({ id, seed }), joining.key, testNode(0).key],
    );
    await fixture.finish(trust.publish([token, entry]));
    await fixture.until(() => trust.view.meshSecrets.get(joining.node)?.epoch === 1);
    await changeSecret([testNode(0)]);
    await fixture.until(() => trust.view.meshSecrets.get(joining.node)?.epoch === 2);
    const peer = await withSecrets(await fixture.start(joining));
    expect(peer.secrets.newest).toEqual(one.secrets.newest);
  });
});

describe("OlderSecrets", () => {
  async function shareOlderSecrets({ peer: { network, node, trust }, secrets }: SecretPeer) {
    const service = new OlderSecrets({
      network,
      node: node.key,
      trust,
      secrets,
      clock: fixture.mesh.clock,
      logger: silentLogger,
    });
    await service.start();
    onTestFinished(() => service.stop());
  }

  /** `behind` has only the first secret, `newcomer` only the second, and `founder` both. */
  async function meshWithTwoEpochs() {
    fixture = await TrustFixture.create(3);
    const [founder, behind] = [await withSecrets(fixture.peer(0)), await withSecrets(fixture.peer(1))];
    await fixture.connectAll();
    await changeSecret([testNode(0), testNode(2)]);
    await fixture.until(() => fixture.peer(2).trust.view.meshSecrets.get(testNode(2).node)?.epoch === 2);
    const newcomer = await withSecrets(fixture.peer(2));
    await fixture.until(() => newest(founder) === 2 && newcomer.secrets.missing.length === 1);
    return { founder, behind, newcomer };
  }

  it("fetches a lagging member's secret, skipping a peer that does not answer", async () => {
    const { behind, newcomer } = await meshWithTwoEpochs();
    await shareOlderSecrets(behind);
    await shareOlderSecrets(newcomer);
    await fixture.until(() => ring(newcomer) === 2);
    expect(newcomer.secrets.dialling(behind.peer.node.node)).toEqual(behind.secrets.newest?.secret);
    expect(newcomer.kept.stored.map(({ epoch }) => epoch)).toEqual([2, 1]);
    expect(newcomer.secrets.missing).toEqual([]);
  });

  it("retries with backoff while no peer provides the secret", async () => {
    const { founder, newcomer } = await meshWithTwoEpochs();
    const request = vi.spyOn(newcomer.peer.network, "request");
    await shareOlderSecrets(newcomer);
    await fixture.run(30_000);
    // Two peers, after 0, 5 and 15 s.
    expect(request.mock.calls.filter(([, method]) => method === "trust.older-secrets")).toHaveLength(6);
    await shareOlderSecrets(founder);
    await fixture.until(() => ring(newcomer) === 2);
  });

  it("hands out only secrets that are older than the caller's", async () => {
    const { founder, behind, newcomer } = await meshWithTwoEpochs();
    await shareOlderSecrets(founder);
    const payload = encodeJson({ tags: founder.secrets.ring.map(({ tag }) => tag) });
    const askAs = async ({ peer }: SecretPeer) => {
      const asking = peer.network.request(testNode(0).node, "trust.older-secrets", payload, {
        timeoutMs: 1e6,
      });
      const settled = vi.fn();
      asking.then(settled, settled);
      await fixture.until(() => settled.mock.calls.length > 0);
      return decodeJson(await asking);
    };
    expect(await askAs(behind)).toEqual({ secrets: [] });
    expect(await askAs(newcomer)).toMatchObject({ secrets: [{ epoch: 1 }] });
  });

  it("ignores a secret that no member has acknowledged", async () => {
    const { newcomer } = await meshWithTwoEpochs();
    newcomer.secrets.addMissing(newMeshSecret(1));
    newcomer.secrets.addMissing({ ...fixture.mesh.founded.meshSecret, epoch: 3 });
    expect(newcomer.secrets.ring.map(({ epoch }) => epoch)).toEqual([2]);
  });
});
