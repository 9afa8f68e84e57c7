import { rmSync } from "node:fs";
import { generateKeyPair } from "@libp2p/crypto/keys";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import { AddressBook, type Network, openGater } from "@pi-controller/mesh";
import { libp2pRequests } from "@pi-controller/mesh/libp2p";
import { seededRandom, silentLogger, systemClock } from "@pi-controller/runtime";
import { afterEach, describe, expect, it } from "vitest";
import {
  type JoinTokenSecret,
  type NodeKey,
  newSetupCode,
  nodeKeyOf,
  PasswordHasher,
  parseJoinToken,
} from "../crypto/index.ts";
import { passwordKeyring } from "../statements/keyring.ts";
import { Trust } from "../statements/trust.ts";
import { TrustStore } from "../statements/trust-store.ts";
import { actingAs, ORIGIN, TestDiscovery, withoutEffect } from "../testing/enrolment.ts";
import { TEST_BUILD_MS, TEST_PASSWORD, temporaryDirectory, testCost } from "../testing/mesh.ts";
import { IMAGER_HASH, PI_LOGIN, RASPBERRY_HASH } from "../testing/pi-login.ts";
import { createEnrolment } from "./member/enrolment.ts";
import type { Enrolment } from "./member/types.ts";
import { UnclaimedNode } from "./pending/unclaimed-node.ts";
import type { HashedLogin, ReadOwnerLogin } from "./pi-login/login-gate.ts";

const clock = systemClock();
const closing: (() => Promise<unknown> | void)[] = [];

afterEach(async () => {
  for (const close of closing.splice(0).toReversed()) await close();
});

interface Machine {
  readonly key: NodeKey;
  readonly network: Network;
  readonly unclaimed: UnclaimedNode;
  trust(): Trust;
}

async function openNetwork(listen: readonly string[]) {
  const privateKey = await generateKeyPair("Ed25519");
  const { network } = libp2pRequests(
    { privateKey, addressBook: new AddressBook(), clock, gater: openGater, logger: silentLogger },
    { listen, meshName: "pending", maxConnections: 10 },
  );
  await network.start(new AbortController().signal);
  return { privateKey, network };
}

async function unclaimedMachine(
  name: string,
  joinToken?: JoinTokenSecret,
  readOwnerLogin?: ReadOwnerLogin,
): Promise<Machine> {
  const { network, privateKey } = await openNetwork(["/ip4/127.0.0.1/tcp/0"]);
  const key = nodeKeyOf(peerIdFromPrivateKey(privateKey).toString(), privateKey);
  const dataDirectory = temporaryDirectory();
  const unclaimed = new UnclaimedNode(
    {
      network,
      nodeKey: key,
      clock,
      logger: silentLogger,
      secrets: { setupCode: newSetupCode(), joinToken },
      readOwnerLogin,
      hasher: new PasswordHasher({ clock }, { cost: testCost }),
      createRoot: async () => ({ certificatePem: "PEM", privateKeyPkcs8: new Uint8Array(138).fill(3) }),
      store: async (meshId, envelopes) => TrustStore.create(dataDirectory, meshId, envelopes),
    },
    { dataDirectory, name, board: "Pi", buildDateMs: TEST_BUILD_MS },
  );
  await unclaimed.start();
  closing.push(
    () => rmSync(dataDirectory, { recursive: true, force: true }),
    () => network.stop(),
    () => unclaimed.stop(),
  );
  const trust = () => {
    const store = TrustStore.open(dataDirectory);
    if (store === undefined) throw new Error("it belongs to no mesh");
    const loaded = Trust.load({ store, clock, logger: silentLogger }, { buildDateMs: TEST_BUILD_MS });
    closing.push(() => loaded.close());
    return loaded;
  };
  return { key, network, unclaimed, trust };
}

async function serveEnrolment({ key }: Machine, trust: Trust, discovery: TestDiscovery): Promise<Enrolment> {
  const enrolment = createEnrolment({
    ...withoutEffect,
    trust,
    keyring: passwordKeyring({ trust, hasher: new PasswordHasher({ clock }, { cost: testCost }) }),
    nodeKey: key,
    clock,
    random: seededRandom(1),
    logger: silentLogger,
    discovery,
    openPendingNetwork: async () => (await openNetwork([])).network,
    aliveMembers: () => [key.node],
  });
  await enrolment.start(new AbortController().signal);
  closing.push(() => enrolment.stop());
  return enrolment;
}

it("creates a mesh and enrols nodes by set-up code and by join token, over libp2p", async () => {
  const first = await unclaimedMachine("pi-one");
  const request = {
    code: first.unclaimed.setupCode,
    meshName: "home",
    nodeName: "kitchen",
    userName: "ada",
    password: TEST_PASSWORD,
  };
  const { meshId } = await first.unclaimed.setup.setUp(request, ORIGIN);
  expect(await first.unclaimed.enrolled).toEqual({ meshId, by: "set-up", nodeName: "kitchen" });
  const trust = first.trust();
  const discovery = new TestDiscovery();
  const enrolment = await serveEnrolment(first, trust, discovery);

  const second = await unclaimedMachine("pi-two");
  const [address = ""] = second.network.status().addresses;
  const found = await enrolment.lookUp({ address });
  expect(found).toMatchObject({ id: second.key.node, name: "pi-two" });
  const approval = { code: second.unclaimed.setupCode, password: TEST_PASSWORD };
  await enrolment.approve(second.key.node, approval, actingAs(trust));
  expect(await second.unclaimed.enrolled).toEqual({ meshId, by: "setup-code", nodeName: undefined });
  expect(second.trust().hash).toBe(trust.hash);

  const tokenRequest = { expiresInHours: 1, uses: 1, password: TEST_PASSWORD };
  const { id, token } = await enrolment.createJoinToken(tokenRequest, actingAs(trust));
  const third = await unclaimedMachine("pi-three", parseJoinToken(token));
  const { addresses } = third.network.status();
  discovery.found({ peer: third.key.node, addresses, name: "pi-three", joinToken: id });
  expect(await third.unclaimed.enrolled).toEqual({ meshId, by: "join-token", nodeName: undefined });
  expect(third.trust().hash).toBe(trust.hash);
  expect(trust.view.members.size).toBe(3);
});

// Only Linux's crypt(3) has the methods of Raspberry Pi Imager.
describe.runIf(process.platform === "linux")("approving a node with the Pi's login", () => {
  /** Founds a mesh, and has it find a new node. @param owner undefined for a node that accepts no login */
  async function meshWithPending(owner: HashedLogin | null | undefined) {
    const first = await unclaimedMachine("pi-one");
    const request = {
      code: first.unclaimed.setupCode,
      meshName: "home",
      userName: "ada",
      password: TEST_PASSWORD,
    };
    await first.unclaimed.setup.setUp(request, ORIGIN);
    const trust = first.trust();
    const enrolment = await serveEnrolment(first, trust, new TestDiscovery());
    const second = await unclaimedMachine(
      "pi-two",
      undefined,
      owner === undefined ? undefined : async () => owner,
    );
    const found = await enrolment.lookUp({ address: second.network.status().addresses[0] ?? "" });
    const approve = (login = PI_LOGIN) =>
      enrolment.approve(found.id, { ...login, password: TEST_PASSWORD }, actingAs(trust));
    return { approve, found, second, trust };
  }
  const wrong = { code: "INVALID_ARGUMENT", details: { fields: [{ field: "piPassword" }] } };

  it("admits the node only for the right user and password", async () => {
    const { approve, found, second, trust } = await meshWithPending({ userName: "ann", hash: IMAGER_HASH });
    expect(found.acceptsLogin).toBe(true);
    await expect(approve({ ...PI_LOGIN, piPassword: "another password" })).rejects.toMatchObject(wrong);
    await expect(approve({ ...PI_LOGIN, piUser: "bob" })).rejects.toMatchObject(wrong);
    expect(trust.view.members.size).toBe(1);
    await approve();
    expect(await second.unclaimed.enrolled).toMatchObject({ meshId: trust.view.meshId });
    expect(trust.view.members.has(found.id)).toBe(true);
  });

  it("does not admit somebody else's Pi that has the same name", async () => {
    const { approve, trust } = await meshWithPending({ userName: "ann", hash: RASPBERRY_HASH });
    await expect(approve()).rejects.toMatchObject(wrong);
    expect(trust.view.members.size).toBe(1);
  });

  it("says that a Pi has no password", async () => {
    const { approve } = await meshWithPending(null);
    await expect(approve()).rejects.toThrow("This Pi has no user with a password");
  });

  it("asks for the set-up code of a node that accepts no login", async () => {
    const { approve, found } = await meshWithPending(undefined);
    expect(found.acceptsLogin).toBeUndefined();
    await expect(approve()).rejects.toThrow("does not accept the Pi's user and password");
  });
});
