import { rmSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { generateKeyPair, generateKeyPairFromSeed } from "@libp2p/crypto/keys";
import { AddressBook, type Network, openGater } from "@pi-controller/mesh";
import { libp2pRequests } from "@pi-controller/mesh/libp2p";
import {
  type Clock,
  type Random,
  randomInteger,
  seededRandom,
  shuffle,
  silentLogger,
  systemClock,
} from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { newSeed, newSetupCode, newTokenId, toBase64Url } from "../crypto/index.ts";
import { passwordKeyring } from "../statements/keyring.ts";
import type { StatementOf } from "../statements/statements.ts";
import { DirectNetwork } from "../testing/direct-network.ts";
import { actingAs, password, TestDiscovery, withoutEffect } from "../testing/enrolment.ts";
import { type Ask, type HostileAttempt, hostileAttempts, type Loot } from "../testing/hostile-attempts.ts";
import { TEST_BUILD_MS, type TestMesh, temporaryDirectory, testCost, testMesh } from "../testing/mesh.ts";
import { type TestNode, testNode, testSeed } from "../testing/nodes.ts";
import { createEnrolment } from "./member/enrolment.ts";
import { UnclaimedNode } from "./pending/unclaimed-node.ts";

const SEED = 3;
/** 100,000 in total. */
const IN_PROCESS = 99_600;
const OVER_LIBP2P = 400;
const MEGABYTE = 1024 * 1024;

const victim = testNode("victim");
const attempts = Object.entries(hostileAttempts);

let mesh: TestMesh;
let otherMesh: TestMesh;
let directory: string;
let stored: string[];

beforeEach(async () => {
  mesh = await testMesh("mesh");
  otherMesh = await testMesh("other mesh");
  directory = temporaryDirectory();
  stored = [];
});

afterEach(() => {
  mesh.dispose();
  otherMesh.dispose();
  rmSync(directory, { recursive: true, force: true });
});

// Collect garbage first, so that only retained memory is measured.
setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;

/** The bytes that this process retains. */
function heldBytes(): number {
  collectGarbage();
  const { arrayBuffers, heapUsed } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

/** Buffers are freed shortly after they are garbage collected. */
async function expectHeld(limit: number): Promise<void> {
  for (let tries = 0; tries < 50 && heldBytes() > limit; tries++) await delay(20);
  expect(heldBytes(), `seed ${SEED}`).toBeLessThanOrEqual(limit);
}

/** Statements of a mesh in which the victim has an entry that its authority signed. */
function bundleWithVictim({ trust, authority }: TestMesh, { key, node }: TestNode) {
  const entry: StatementOf<"member"> = {
    kind: "member",
    version: 1,
    issuedAt: "2026-06-01T00:00:00.000Z",
    node,
    boxKey: toBase64Url(key.box.publicKey),
    admittedBy: { kind: "authority", user: authority.user.user.id },
  };
  const envelopes = [...trust.envelopes(), trust.sign(entry, [authority])];
  return { meshId: trust.meshId, envelopes };
}

function unclaimedNode(network: DirectNetwork | Network, clock: VirtualClock, token: Token): UnclaimedNode {
  return new UnclaimedNode(
    {
      network,
      nodeKey: victim.key,
      clock,
      logger: silentLogger,
      secrets: { setupCode: newSetupCode(), joinToken: token },
      hasher: { cost: testCost, derive: () => Promise.reject(new Error("no passwords here")) },
      createRoot: () => Promise.reject(new Error("no mesh is made here")),
      store: async (meshId) => void stored.push(meshId),
    },
    { dataDirectory: directory, name: "pi-new", board: "Pi", buildDateMs: TEST_BUILD_MS },
  );
}

type Token = { readonly id: string; readonly seed: Uint8Array; readonly meshId: string };

/** The member side of enrolment, which reaches the victim through the networks that `open` returns. */
async function memberOf(clock: Clock, discovery: TestDiscovery, open: () => Promise<Network>) {
  const { trust, hasher, node } = mesh;
  return createEnrolment({
    ...withoutEffect,
    trust,
    keyring: passwordKeyring({ trust, hasher }),
    nodeKey: node.key,
    clock,
    random: seededRandom(SEED),
    logger: silentLogger,
    discovery,
    openPendingNetwork: open,
    aliveMembers: () => [node.node],
  });
}

/** Records the messages of a member that knows the code. The attempt is interrupted before its last message. */
async function record(clock: Clock, node: UnclaimedNode, send: Ask, as: NodeId) {
  const recorded: { method: string; payload: Uint8Array }[] = [];
  const { envelopes } = bundleWithVictim(mesh, victim);
  const discovery = new TestDiscovery();
  const network = {
    ...new DirectNetwork(victim.node).contact(as, ""),
    request: async (_peer: NodeId, method: string, payload: Uint8Array) => {
      recorded.push({ method, payload });
      if (method === "enrolment.admit") throw new MeshError("UNAVAILABLE", "cut off");
      return send(method, payload);
    },
  };
  const enrolment = await memberOf(clock, discovery, async () => network);
  discovery.found({ peer: victim.node, addresses: ["/ip4/127.0.0.1/tcp/1"], name: "pi-new" });
  const approving = enrolment.approve(victim.node, { code: node.setupCode, password }, actingAs(mesh.trust));
  await expect(approving).rejects.toThrow();
  expect(recorded.map(({ method }) => method)).toEqual([
    "enrolment.hello",
    "enrolment.prove",
    "enrolment.admit",
  ]);
  return { recorded, envelopes };
}

async function lootOf(recording: Awaited<ReturnType<typeof record>>, token: Token): Promise<Loot> {
  return {
    pending: victim.node,
    mesh: { meshId: mesh.trust.meshId, envelopes: recording.envelopes },
    otherMesh: bundleWithVictim(otherMesh, victim),
    otherCode: newSetupCode(),
    tokenId: token.id,
    otherTokenId: newTokenId(),
    recorded: recording.recorded,
  };
}

/** Runs each kind of attack in random order, and counts the outcomes. */
class Attack {
  readonly outcomes = new Map<string, number>();
  #waiting: typeof attempts = [];

  readonly #loot: Loot;
  readonly #random: Random;

  constructor(loot: Loot, random: Random) {
    this.#loot = loot;
    this.#random = random;
  }

  async next(ask: Ask, self: NodeId): Promise<void> {
    if (this.#waiting.length === 0) this.#waiting = shuffle(this.#random, attempts);
    const [name, attempt] = this.#waiting.pop() as (typeof attempts)[number];
    const outcome = await attempt(ask, self, this.#loot, this.#random).then(
      () => "not refused",
      (error: unknown) => (error instanceof MeshError ? error.code : `not handled: ${String(error)}`),
    );
    const key = outcome.startsWith("not") ? `${outcome} (${name})` : outcome;
    this.outcomes.set(key, (this.outcomes.get(key) ?? 0) + 1);
  }
}

describe("a pending node among hostile peers", () => {
  it("rejects 99,600 attempts without retaining state, and can still be approved", async () => {
    const random = seededRandom(SEED);
    const clock = new VirtualClock();
    const network = new DirectNetwork(victim.node);
    const token = { id: newTokenId(), seed: newSeed(), meshId: mesh.trust.meshId };
    const node = unclaimedNode(network, clock, token);
    await node.start();
    const strangers = Array.from({ length: 200 }, (_, index) => testNode(`stranger ${index}`).node);
    const member = testNode("recorded member").node;
    const recording = await record(
      clock,
      node,
      (method, payload) => network.ask(member, "192.0.2.1", method, payload),
      member,
    );
    const attack = new Attack(await lootOf(recording, token), random);
    const strike = async (address: string) => {
      const stranger = strangers[randomInteger(random, strangers.length)] as NodeId;
      await attack.next((method, payload) => network.ask(stranger, address, method, payload), stranger);
    };
    // Advance time, so that rate limits do not hide the checks behind them.
    const strikeFromAnywhere = async () => {
      await clock.advance(40);
      await strike(`10.0.${randomInteger(random, 16)}.${randomInteger(random, 256)}`);
    };
    const warmUp = 5_000;
    for (let count = 0; count < warmUp; count++) await strikeFromAnywhere();
    const before = heldBytes();
    for (let count = warmUp; count < IN_PROCESS; count++) await strikeFromAnywhere();
    await expectHeld(before + 2 * MEGABYTE);

    expect(stored).toEqual([]);
    const outcomes = [...attack.outcomes];
    expect(outcomes.filter(([outcome]) => outcome.startsWith("not"))).toEqual([]);
    // These attempts got as far as the proof check.
    expect(attack.outcomes.get("UNAUTHENTICATED")).toBeGreaterThan(1_000);
    expect(attack.outcomes.get("FAILED_PRECONDITION")).toBeGreaterThan(1_000);

    // One attacker keeps trying from one address, while the owner connects from another.
    const discovery = new TestDiscovery();
    discovery.found({ peer: victim.node, addresses: ["/ip4/127.0.0.1/tcp/1"], name: "pi-new" });
    const owner = network.contact(testNode("owner's contact").node, "192.0.2.7");
    const enrolment = await memberOf(clock, discovery, async () => owner);
    const approving = enrolment.approve(
      victim.node,
      { code: node.setupCode, password },
      actingAs(mesh.trust),
    );
    let settled = false;
    void approving.finally(() => {
      settled = true;
    });
    const startedMs = clock.monotonic();
    while (!settled) {
      await strike("10.0.99.99");
      await clock.advance(5);
      await delay(0);
    }
    await approving;
    expect(clock.monotonic() - startedMs).toBeLessThan(10_000);
    expect(stored).toEqual([mesh.trust.meshId]);
    await node.stop();
    // The signatures and proofs take 40 s on an idle machine.
  }, 600_000);

  it("rejects 400 attempts over libp2p, and can be approved after the lockout", async () => {
    const random = seededRandom(SEED);
    const clock = new VirtualClock();
    const privateKey = await generateKeyPairFromSeed("Ed25519", testSeed("node victim"));
    const { network } = libp2pNode(privateKey, ["/ip4/127.0.0.1/tcp/0"]);
    const token = { id: newTokenId(), seed: newSeed(), meshId: mesh.trust.meshId };
    const node = unclaimedNode(network, clock, token);
    await network.start(new AbortController().signal);
    await node.start();
    const hostile = await Promise.all(Array.from({ length: 4 }, () => contactTo(network)));
    const member = await contactTo(network);
    const askAs = (stranger: Network) => (method: string, payload: Uint8Array) =>
      stranger.request(victim.node, method, payload, { timeoutMs: 60_000 });
    const recording = await record(systemClock(), node, askAs(member), member.self);
    const loot = await lootOf(recording, token);
    const attack = new Attack(loot, random);
    const before = heldBytes();
    for (let count = 0; count < OVER_LIBP2P; count++) {
      const stranger = hostile[randomInteger(random, hostile.length)] as Network;
      await clock.advance(1_000);
      await attack.next(askAs(stranger), stranger.self);
    }
    expect(stored).toEqual([]);
    expect([...attack.outcomes.keys()].filter((outcome) => outcome.startsWith("not"))).toEqual([]);
    // All come from one address, which is locked out most of the time.
    expect(attack.outcomes.get("UNAUTHENTICATED")).toBeGreaterThan(1);
    await expectHeld(before + 4 * MEGABYTE);

    const discovery = new TestDiscovery();
    discovery.found({ peer: victim.node, addresses: network.status().addresses, name: "pi-new" });
    const enrolment = await memberOf(systemClock(), discovery, () => contactTo(network));
    const approve = () =>
      enrolment.approve(victim.node, { code: node.setupCode, password }, actingAs(mesh.trust));
    // The attackers share this machine's address with the owner, and a lockout lasts at most an hour.
    const wrongCode = hostileAttempts["a wrong code, then an admission all the same"] as HostileAttempt;
    for (let count = 0; count < 5; count++) {
      await clock.advance(1_000);
      await wrongCode(askAs(member), member.self, loot, random).catch(() => undefined);
    }
    await expect(approve()).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
    await clock.advance(3_600_000);
    await approve();
    expect(stored).toEqual([mesh.trust.meshId]);
    for (const stranger of [member, ...hostile]) await stranger.stop();
    await node.stop();
    await network.stop();
  });
});

function libp2pNode(privateKey: Awaited<ReturnType<typeof generateKeyPair>>, listen: readonly string[]) {
  return libp2pRequests(
    {
      privateKey,
      addressBook: new AddressBook(),
      clock: systemClock(),
      gater: openGater,
      logger: silentLogger,
    },
    { listen, meshName: "pending", maxConnections: 50 },
  );
}

/** Starts a separate network, connected to the victim. */
async function contactTo(pending: Network): Promise<Network> {
  const { network } = libp2pNode(await generateKeyPair("Ed25519"), []);
  await network.start(new AbortController().signal);
  await network.dial({ addresses: pending.status().addresses }, 5_000);
  return network;
}
