import type { Network } from "@pi-controller/mesh";
import { type Random, randomInteger, seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError, type NodeId, PROTOCOL } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { newSetupCode, parseJoinToken, toBase64Url } from "../../crypto/index.ts";
import { wipePaths } from "../../files/secret-files.ts";
import { DirectNetwork } from "../../testing/direct-network.ts";
import { actingAs, TestDiscovery, withoutEffect } from "../../testing/enrolment.ts";
import { TEST_BUILD_MS, type TestMesh, temporaryDirectory, testCost, testMesh } from "../../testing/mesh.ts";
import { testNode } from "../../testing/nodes.ts";
import { UnclaimedNode } from "../pending/unclaimed-node.ts";
import { createEnrolment } from "./enrolment.ts";

const SEED = 11;
const node = testNode("genuine");
const evil = testNode("evil");

/** Intercepts a member's requests to a pending node, and responds in its place. */
type Answer = (method: string, payload: Uint8Array) => Promise<Uint8Array>;

let mesh: TestMesh;
let directory: string;
let network: DirectNetwork;
let pending: UnclaimedNode;
let stored: string[];

beforeEach(async () => {
  mesh = await testMesh();
  directory = temporaryDirectory();
  stored = [];
});

afterEach(async () => {
  await pending.stop();
  mesh.dispose();
  await wipePaths([directory]);
});

async function startPending(clock: VirtualClock, joinToken?: string): Promise<void> {
  network = new DirectNetwork(node.node);
  pending = new UnclaimedNode(
    {
      network,
      nodeKey: node.key,
      clock,
      logger: silentLogger,
      secrets: {
        setupCode: newSetupCode(),
        joinToken: joinToken === undefined ? undefined : parseJoinToken(joinToken),
      },
      hasher: { cost: testCost, derive: () => Promise.reject(new Error("no passwords here")) },
      createRoot: () => Promise.reject(new Error("no mesh is made here")),
      store: async (meshId) => void stored.push(meshId),
    },
    { dataDirectory: directory, name: "pi-new", board: "Pi", buildDateMs: TEST_BUILD_MS },
  );
  await pending.start();
}

/** A member for which `answer` impersonates the pending node with this id. */
async function memberOf(clock: VirtualClock, id: NodeId, answer: (self: NodeId) => Answer) {
  const discovery = new TestDiscovery();
  let contacts = 0;
  const openPendingNetwork = async (): Promise<Network> => {
    const self = testNode(`contact ${contacts++ % 10}`).node;
    const send = answer(self);
    return {
      ...new DirectNetwork(id).contact(self, ""),
      request: (_peer, method, payload) => send(method, payload),
    };
  };
  const enrolment = createEnrolment({
    ...withoutEffect,
    trust: mesh.trust,
    // Password hashing is not under test here.
    keyring: {
      unlockUser: () => Promise.reject(new Error("no users here")),
      unlockAuthority: async () => ({ ...mesh.authority, wipe() {} }),
    },
    nodeKey: mesh.node.key,
    clock,
    random: seededRandom(SEED),
    logger: silentLogger,
    discovery,
    openPendingNetwork,
    aliveMembers: () => [mesh.node.node],
  });
  const announce = (joinToken?: string) =>
    discovery.found({
      peer: id,
      addresses: ["/ip4/10.0.0.1/tcp/4101"],
      name: "pi-new",
      ...(joinToken === undefined ? {} : { joinToken }),
    });
  return { enrolment, announce };
}

function mutated(bytes: Uint8Array, random: Random): Uint8Array {
  const copy = Uint8Array.from(bytes);
  const index = randomInteger(random, copy.length);
  switch (randomInteger(random, 3)) {
    case 0:
      return copy.subarray(0, index);
    case 1:
      copy[index] = (copy[index] ?? 0) ^ (1 << randomInteger(random, 8));
      return copy;
    default:
      // Replacing one character usually leaves the JSON valid.
      copy[index] = "0aA9_-".charCodeAt(randomInteger(random, 6));
      return copy;
  }
}

/** Advances time until the promise settles. @returns its error code, or `done` */
async function outcomeOf(promise: Promise<unknown>, clock: VirtualClock): Promise<string> {
  let settled = false;
  const outcome = promise.then(
    () => "done",
    (error: unknown) => (error instanceof MeshError ? error.code : `not handled: ${String(error)}`),
  );
  void outcome.then(() => {
    settled = true;
  });
  while (!settled) {
    await clock.advance(100);
    await new Promise((resolve) => setImmediate(resolve));
  }
  return outcome;
}

describe("a member that contacts a node with another protocol", () => {
  it("says to install the same version, and admits nobody", async () => {
    const clock = new VirtualClock();
    await startPending(clock);
    const { enrolment, announce } = await memberOf(clock, node.node, (self) => (method, payload) => {
      const hello = { ...JSON.parse(Buffer.from(payload).toString()), version: PROTOCOL + 1 };
      return network.ask(self, "10.0.0.1", method, Buffer.from(JSON.stringify(hello)));
    });
    announce();
    const approval = { code: pending.setupCode, password: "x" };
    const approving = enrolment.approve(node.node, approval, actingAs(mesh.trust));
    expect(await outcomeOf(approving, clock)).toBe("FAILED_PRECONDITION");
    expect(enrolment.pending()[0]?.problem).toContain("install this node's version");
    expect([mesh.trust.view.members.size, stored]).toEqual([1, []]);
  });
});

describe("a member that contacts a hostile pending node", () => {
  it("never admits a node that cannot prove that it knows the set-up code", async () => {
    const clock = new VirtualClock();
    const random = seededRandom(SEED);
    await startPending(clock);
    const code = pending.setupCode;
    const { enrolment, announce } = await memberOf(clock, node.node, (self) => async (method, payload) => {
      // Admission would end the test, so only responses to the earlier requests are tried.
      if (method === "enrolment.admit") throw new MeshError("UNAVAILABLE", "cut off");
      const address = `10.0.${randomInteger(random, 256)}.${randomInteger(random, 256)}`;
      const answer = await network.ask(self, address, method, payload);
      return random.next() < 0.6 ? mutated(answer, random) : answer;
    });
    announce();
    const outcomes = new Set<string>();
    for (let count = 0; count < 400; count++) {
      await clock.advance(2_000);
      const approving = enrolment.approve(node.node, { code, password: "x" }, actingAs(mesh.trust));
      outcomes.add(await outcomeOf(approving, clock));
      const entry = mesh.trust.view.members.get(node.node);
      // Changes to display-only fields do not matter, but changes to fields that the proof covers do.
      const boxKey = toBase64Url(node.key.box.publicKey);
      expect([undefined, boxKey], `seed ${SEED}, attempt ${count}`).toContain(entry?.boxKey);
    }
    expect([...outcomes].filter((outcome) => outcome.startsWith("not"))).toEqual([]);
    expect([...outcomes]).toContain("INVALID_ARGUMENT");
    expect([...outcomes]).toContain("FAILED_PRECONDITION");
  });

  it("never admits an entry that the join token did not sign", async () => {
    const clock = new VirtualClock();
    const random = seededRandom(SEED);
    const { enrolment: maker } = await memberOf(
      clock,
      node.node,
      () => () => Promise.reject(new Error("none")),
    );
    const request = { expiresInHours: 8_760, uses: 1, password: "x" };
    const { id, token } = await maker.createJoinToken(request, actingAs(mesh.trust));
    await startPending(clock, token);
    let asked = 0;
    const { enrolment, announce } = await memberOf(clock, node.node, (self) => async (method, payload) => {
      if (method === "enrolment.admit") throw new MeshError("UNAVAILABLE", "cut off");
      asked++;
      const answer = await network.ask(self, `10.0.${asked >> 8}.${asked & 0xff}`, method, payload);
      return mutated(answer, random);
    });
    await enrolment.start(new AbortController().signal);
    announce(id);
    const boxKey = toBase64Url(node.key.box.publicKey);
    for (let count = 0; count < 20_000 && asked < 150; count++) {
      await clock.advance(5_000);
      await new Promise((resolve) => setImmediate(resolve));
      const entry = mesh.trust.view.members.get(node.node);
      expect([undefined, boxKey], `seed ${SEED}`).toContain(entry?.boxKey);
      if (entry !== undefined) expect(entry.admittedBy).toMatchObject({ token: id, sponsor: mesh.node.node });
    }
    expect(asked).toBe(150);
    await enrolment.stop();
  });

  it("is not fooled by a man in the middle that relays the exchange", async () => {
    const clock = new VirtualClock();
    await startPending(clock);
    const relayed: string[] = [];
    // A man in the middle: it sees every message, and each side takes it for the other, but Noise authenticates it under
    // its own id.
    const { enrolment, announce } = await memberOf(clock, evil.node, () => async (method, payload) => {
      const answer = network.ask(evil.node, "10.0.0.66", method, payload);
      relayed.push(
        `${method} ${await answer.then(
          () => "answered",
          (error: MeshError) => error.code,
        )}`,
      );
      return answer;
    });
    announce();
    const code = pending.setupCode;
    const approving = enrolment.approve(evil.node, { code, password: "x" }, actingAs(mesh.trust));
    expect(await outcomeOf(approving, clock)).toBe("INVALID_ARGUMENT");
    expect(relayed).toEqual(["enrolment.hello answered", "enrolment.prove UNAUTHENTICATED"]);
    expect([mesh.trust.view.members.size, stored]).toEqual([1, []]);
  });
});
