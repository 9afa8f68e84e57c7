import { Documents } from "@pi-controller/document";
import { SimulatedDisk, SimulatedStore } from "@pi-controller/document/simulated";
import { AddressBook, type Network } from "@pi-controller/mesh";
import { SimulatedNetwork } from "@pi-controller/mesh/simulated";
import { type Random, seededRandom, silentLogger } from "@pi-controller/runtime";
import { toBase64Url } from "../crypto/encoding.ts";
import { trustIntroduction } from "../statements/introduction.ts";
import { memberGater } from "../statements/member-gater.ts";
import type { Trust } from "../statements/trust.ts";
import { TrustReplicator } from "../statements/trust-replicator.ts";
import { type TestMesh, testMesh } from "./mesh.ts";
import { type TestNode, testNode } from "./nodes.ts";

/** How long a busy machine may take for work that does not follow the virtual clock. */
const REAL_WORK_MS = 10_000;

/** One peer of a fixture. */
export interface FixturePeer {
  readonly node: TestNode;
  readonly trust: Trust;
  readonly network: Network;
  readonly documents: Documents;
  readonly replicator: TrustReplicator;
}

/** Members of one mesh on a simulated network, each with its `Trust`, documents and `TrustReplicator`. */
export class TrustFixture {
  readonly mesh: TestMesh;
  readonly network: SimulatedNetwork;
  readonly peers: FixturePeer[] = [];
  readonly #random: Random;

  private constructor(mesh: TestMesh, seed: number) {
    this.mesh = mesh;
    this.#random = seededRandom(seed);
    this.network = new SimulatedNetwork({ clock: mesh.clock, random: this.#random });
  }

  /** @param size number of members; they know each other but are not connected */
  static async create(size: number, seed = 1): Promise<TrustFixture> {
    const mesh = await testMesh(0);
    const fixture = new TrustFixture(mesh, seed);
    for (let index = 1; index < size; index++) await fixture.admit(testNode(index));
    for (let index = 0; index < size; index++) await fixture.start(testNode(index));
    return fixture;
  }

  /** Has the authority admit a node, in the trust of the first member. */
  async admit(node: TestNode, version = 1): Promise<void> {
    const { trust, authority } = this.mesh;
    const entry = {
      kind: "member",
      version,
      node: node.node,
      boxKey: toBase64Url(node.key.box.publicKey),
      admittedBy: { kind: "authority", user: authority.user.user.id },
    } as const;
    await trust.publish([trust.sign(entry, [authority])]);
  }

  /** Starts a peer that knows what the first member knows now. */
  async start(node: TestNode): Promise<FixturePeer> {
    const { mesh } = this;
    const trust = node.node === mesh.node.node ? mesh.trust : mesh.another();
    const process = this.network.createPeer(node.node, {
      addressBook: new AddressBook(),
      logger: silentLogger,
      gater: memberGater(trust, node.node),
      introduction: trustIntroduction({ trust }),
    });
    await process.network.start(new AbortController().signal);
    const disk = new SimulatedDisk({ clock: mesh.clock, random: this.#random });
    const documents = new Documents({
      ...process,
      store: new SimulatedStore({ disk }),
      random: this.#random,
      logger: silentLogger,
      reachablePeers: () => process.network.status().connections.map(({ peer }) => peer),
    });
    await documents.start(new AbortController().signal);
    const components = { trust, document: documents.mesh, clock: mesh.clock, random: this.#random };
    const replicator = new TrustReplicator({ ...components, logger: silentLogger });
    await replicator.start();
    const peer = { node, trust, network: process.network, documents, replicator };
    this.peers.push(peer);
    return peer;
  }

  peer(index: number): FixturePeer {
    const peer = this.peers[index];
    if (peer === undefined) throw new RangeError(`There is no peer ${index}`);
    return peer;
  }

  async connect(one: FixturePeer, other: FixturePeer): Promise<void> {
    const dialling = one.network.dial({ addresses: [this.network.addressOf(other.node.node)] }, 5_000);
    await this.finish(dialling);
  }

  async connectAll(): Promise<void> {
    for (const [index, one] of this.peers.entries()) {
      for (const other of this.peers.slice(index + 1)) await this.connect(one, other);
    }
  }

  /** Advances virtual time, yielding so that real asynchronous work can run. */
  async run(durationMs: number): Promise<void> {
    for (let passedMs = 0; passedMs < durationMs; passedMs += 100) {
      await this.mesh.clock.advance(100);
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  /** Runs until `work` settles. */
  async finish<T>(work: Promise<T>): Promise<T> {
    let settled = false;
    const done = work.finally(() => {
      settled = true;
    });
    done.catch(() => undefined);
    for (let round = 0; round < 1_000 && !settled; round++) await this.run(100);
    return done;
  }

  /** Runs until the condition holds, allowing real time for threaded work such as opening boxes. */
  async until(holds: () => boolean, withinMs = 120_000): Promise<void> {
    for (let passedMs = 0; passedMs < withinMs && !holds(); passedMs += 100) await this.run(100);
    const deadlineMs = performance.now() + REAL_WORK_MS;
    while (!holds() && performance.now() < deadlineMs) {
      await new Promise((resolve) => setTimeout(resolve, 5));
      await this.run(100);
    }
    if (!holds()) throw new Error(`It did not come to hold within ${withinMs} ms`);
  }

  async dispose(): Promise<void> {
    for (const { replicator, documents, network } of this.peers) {
      await replicator.stop();
      await documents.stop();
      await network.stop();
    }
    this.mesh.dispose();
  }
}
