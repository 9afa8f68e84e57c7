import type { Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import type { ConnectionGater, Introduction } from "../gating/ports.ts";
import { INTRODUCTION_METHOD } from "../gating/readiness.ts";
import {
  ask,
  bytes,
  type ContractMesh,
  type ContractPeer,
  type ContractTrust,
  dial,
  errorOf,
  gossipReaches,
  handleForEver,
  NOTHING,
  settle,
  TIMEOUT_MS,
  text,
  until,
} from "./network-contract-tools.ts";
import { ReturningPeer } from "./returning-peer.ts";

/** Allows all peers except those explicitly refused. */
class ListedGater implements ConnectionGater {
  readonly #refused = new Set<NodeId>();
  readonly #listeners = new Set<() => void>();

  allows(peer: NodeId): boolean {
    return !this.#refused.has(peer);
  }

  observe(listener: () => void): Unsubscribe {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  refuse(peer: NodeId): void {
    this.refuseQuietly(peer);
    for (const listener of this.#listeners) listener();
  }

  /** Refuses a peer without notifying observers. */
  refuseQuietly(peer: NodeId): void {
    this.#refused.add(peer);
  }
}

const agreeable: Introduction = {
  introduce: async (_, ask) => {
    await ask(bytes("who are you?"));
  },
  answer: async () => bytes("a friend"),
};

const keyOf = (byte: number) => new Uint8Array(32).fill(byte);

/**
 * The contract tests for every network adapter's gater, introduction and network cipher.
 *
 * @param make creates a mesh, which the caller closes
 * @param started collects the started peers, which the caller stops
 */
export function describeTrustContract(make: () => Promise<ContractMesh>, started: ContractPeer[]): void {
  async function startPeers(
    ...trusts: readonly ContractTrust[]
  ): Promise<{ mesh: ContractMesh; peers: ContractPeer[] }> {
    const mesh = await make();
    const peers: ContractPeer[] = [];
    for (const trust of trusts) {
      const peer = await mesh.createPeer(trust);
      peers.push(peer);
      started.push(peer);
      await settle(mesh, peer.network.start(new AbortController().signal));
    }
    for (const { addressBook } of peers) {
      for (const { network } of peers) addressBook.add(network.self, network.status().addresses);
    }
    return { mesh, peers };
  }

  async function startPair(trustOfOne: ContractTrust, trustOfOther: ContractTrust) {
    const { mesh, peers } = await startPeers(trustOfOne, trustOfOther);
    const [one, other] = peers as [ContractPeer, ContractPeer];
    const heard: string[] = [];
    one.network.observe(({ kind }) => heard.push(`one ${kind}`));
    other.network.observe(({ kind }) => heard.push(`other ${kind}`));
    const asked = { count: 0 };
    other.network.handle("test.echo", async ({ payload }) => {
      asked.count++;
      return payload;
    });
    return { mesh, one, other, heard, asked };
  }

  function connections(...peers: ContractPeer[]): number {
    return peers.reduce((sum, { network }) => sum + network.status().connections.length, 0);
  }

  describe("gate", () => {
    it("does not dial a peer that is not allowed, and gives the reason", async () => {
      const gater = new ListedGater();
      const { mesh, one, other, heard } = await startPair({ gater }, {});
      gater.refuse(other.network.self);
      const result = await settle(mesh, dial(one, other));
      expect(result).toMatchObject({
        outcome: "unreachable",
        reason: expect.stringContaining("not allowed"),
      });
      expect(await errorOf(mesh, ask(one, other, "test.echo"))).toMatchObject({ code: "UNAVAILABLE" });
      expect(heard).toEqual([]);
    });

    it("rejects a disallowed peer that was dialled by address alone", async () => {
      const gater = new ListedGater();
      const { mesh, one, other, heard } = await startPair({ gater }, {});
      gater.refuse(other.network.self);
      const addresses = other.network.status().addresses.map((address) => address.replace(/\/p2p\/.*/, ""));
      const result = await settle(mesh, one.network.dial({ addresses }, TIMEOUT_MS));
      expect(result).toMatchObject({
        outcome: "unreachable",
        reason: expect.stringContaining("not allowed"),
      });
      expect(heard).toEqual([]);
    });

    it("rejects an inbound peer that is not allowed, whose dial reports unreachable", async () => {
      const gater = new ListedGater();
      const { mesh, one, other, heard, asked } = await startPair({}, { gater });
      gater.refuse(one.network.self);
      expect((await settle(mesh, dial(one, other))).outcome).toBe("unreachable");
      expect(await errorOf(mesh, ask(one, other, "test.echo"))).toMatchObject({ code: "UNAVAILABLE" });
      await mesh.passTime(50);
      expect(heard).toEqual([]);
      expect(connections(one, other)).toBe(0);
      expect(asked.count).toBe(0);
    });

    it("disconnects both sides immediately when a peer is no longer allowed", async () => {
      const gater = new ListedGater();
      const { mesh, one, other, heard } = await startPair({}, { gater });
      const aborted = handleForEver(other, "test.slow");
      const answer = errorOf(mesh, ask(one, other, "test.slow", NOTHING, { timeoutMs: 60_000 }));
      await until(mesh, () => aborted.started === 1 && heard.length === 2);
      heard.length = 0;
      gater.refuse(one.network.self);
      expect(await answer).toMatchObject({ code: "UNAVAILABLE" });
      await until(mesh, () => heard.length === 2 && aborted.count === 1);
      expect(heard.sort()).toEqual(["one disconnected", "other disconnected"]);
      expect(connections(one, other)).toBe(0);
      expect((await settle(mesh, dial(one, other))).outcome).toBe("unreachable");
    });

    it("is checked for every request and message, even on an open connection", async () => {
      const gater = new ListedGater();
      const { mesh, one, other, asked } = await startPair({}, { gater });
      await settle(mesh, ask(one, other, "test.echo"));
      const heard: string[] = [];
      other.gossip.subscribe("test.news", ({ payload }) => heard.push(text(payload)));
      await gossipReaches(mesh, one, [other]);
      gater.refuseQuietly(one.network.self);
      expect(await errorOf(mesh, ask(one, other, "test.echo"))).toMatchObject({ code: "PERMISSION_DENIED" });
      await settle(mesh, one.gossip.publish("test.news", bytes("late")));
      await mesh.passTime(300);
      expect(asked.count).toBe(1);
      expect(heard).toEqual([]);
    });

    it("neither delivers nor forwards gossip from an author that is not allowed", async () => {
      const gater = new ListedGater();
      const { mesh, peers } = await startPeers({}, {}, { gater }, {});
      const [author, friend, careful, last] = peers as [
        ContractPeer,
        ContractPeer,
        ContractPeer,
        ContractPeer,
      ];
      gater.refuse(author.network.self);
      const heard: string[] = [];
      for (const [index, peer] of peers.entries()) {
        peer.gossip.subscribe("test.news", ({ payload }) => heard.push(`${index} heard ${text(payload)}`));
      }
      // Connect them in a line, so that each receives only what the previous one forwards.
      await settle(mesh, dial(author, friend));
      await settle(mesh, dial(friend, careful));
      await settle(mesh, dial(careful, last));
      await gossipReaches(mesh, author, [friend]);
      await gossipReaches(mesh, friend, [author, careful, last]);
      await settle(mesh, author.gossip.publish("test.news", bytes("lies")));
      await until(mesh, () => heard.includes("1 heard lies"));
      await settle(mesh, friend.gossip.publish("test.news", bytes("truth")));
      await until(mesh, () => heard.includes("3 heard truth"));
      // A message that was merely delayed would have been advertised again by now.
      await mesh.passTime(1_500);
      expect(heard.filter((line) => line.endsWith("lies"))).toEqual(["1 heard lies"]);
      expect(heard.filter((line) => line.endsWith("truth")).sort()).toEqual([
        "0 heard truth",
        "2 heard truth",
        "3 heard truth",
      ]);
    });
  });

  describe("introduction", () => {
    it("completes before each side reports the connection", async () => {
      const said: string[] = [];
      const introductionOf = (name: string): Introduction => ({
        async introduce(_, ask) {
          said.push(`${name} asked`);
          for (const question of ["who?", "and from where?"]) {
            said.push(`${name} heard ${text(await ask(bytes(question)))}`);
          }
        },
        answer: async (peer, payload) => bytes(`${text(payload)} ${name} to ${peer}`),
      });
      const { mesh, one, other, heard } = await startPair(
        { introduction: introductionOf("one") },
        { introduction: introductionOf("other") },
      );
      for (const { network } of [one, other]) network.observe(({ kind }) => said.push(kind));
      expect((await settle(mesh, dial(one, other))).outcome).toBe("connected");
      expect(said).toContain(`one heard and from where? other to ${one.network.self}`);
      await until(mesh, () => heard.length === 2);
      expect(said).toContain(`other heard and from where? one to ${other.network.self}`);
      expect(said.indexOf("connected")).toBeGreaterThan(said.indexOf("one asked"));
      expect(said.at(-1)).toBe("connected");
      expect(connections(one, other)).toBe(2);
    });

    it("holds requests and gossip until the receiver's introduction completes", async () => {
      const trusted = Promise.withResolvers<void>();
      const slow: Introduction = { ...agreeable, introduce: () => trusted.promise };
      const { mesh, one, other, heard, asked } = await startPair(
        { introduction: agreeable },
        { introduction: slow },
      );
      const news: string[] = [];
      other.gossip.subscribe("test.news", ({ payload }) => news.push(text(payload)));
      expect((await settle(mesh, dial(one, other))).outcome).toBe("connected");
      const answer = ask(one, other, "test.echo", bytes("hello?"), { timeoutMs: 60_000 });
      await settle(mesh, one.gossip.publish("test.news", bytes("early")));
      await mesh.passTime(300);
      expect(asked.count).toBe(0);
      expect(news).toEqual([]);
      expect(heard).toEqual(["one connected"]);
      expect(connections(other)).toBe(0);
      trusted.resolve();
      expect(text(await settle(mesh, answer))).toBe("hello?");
      await until(mesh, () => heard.length === 2);
      await gossipReaches(mesh, one, [other]);
      await gossipReaches(mesh, other, [one]);
    });

    it("fails waiting requests if the peer is not allowed afterwards", async () => {
      const gater = new ListedGater();
      const revelation = Promise.withResolvers<void>();
      const slow: Introduction = { ...agreeable, introduce: () => revelation.promise };
      const { mesh, one, other, asked } = await startPair(
        { introduction: agreeable },
        { introduction: slow, gater },
      );
      await settle(mesh, dial(one, other));
      const answer = errorOf(mesh, ask(one, other, "test.echo", NOTHING, { timeoutMs: 60_000 }));
      await mesh.passTime(100);
      gater.refuseQuietly(one.network.self);
      revelation.resolve();
      expect((await answer).code).toMatch(/UNAVAILABLE|PERMISSION_DENIED/);
      await until(mesh, () => connections(one, other) === 0);
      expect(asked.count).toBe(0);
    });

    it("limits the number of waiting requests", async () => {
      const never: Introduction = { ...agreeable, introduce: () => new Promise(() => undefined) };
      const { mesh, one, other, asked } = await startPair(
        { introduction: agreeable },
        { introduction: never },
      );
      await settle(mesh, dial(one, other));
      const codes: string[] = [];
      for (let index = 0; index < 80; index++) {
        ask(one, other, "test.echo", NOTHING, { timeoutMs: 60_000 }).catch((error: MeshError) =>
          codes.push(error.code),
        );
      }
      await until(mesh, () => codes.length > 0);
      await mesh.passTime(100);
      expect(new Set(codes)).toEqual(new Set(["RESOURCE_EXHAUSTED"]));
      expect(codes.length).toBeLessThan(80);
      expect(asked.count).toBe(0);
    });

    it("closes the connection when it fails, and the dial reports the reason", async () => {
      const failing: Introduction = {
        ...agreeable,
        introduce: async () => {
          throw new MeshError("FAILED_PRECONDITION", "of another mesh altogether");
        },
      };
      const { mesh, one, other, heard } = await startPair(
        { introduction: failing },
        { introduction: agreeable },
      );
      const result = await settle(mesh, dial(one, other));
      expect(result).toMatchObject({
        outcome: "unreachable",
        reason: expect.stringContaining("of another mesh altogether"),
      });
      await until(mesh, () => connections(one, other) === 0);
      expect(heard).not.toContain("one connected");
    });

    it("closes the connection if the other side never responds", async () => {
      const never: Introduction = { ...agreeable, answer: () => new Promise(() => undefined) };
      const { mesh, one, other, heard } = await startPair(
        { introduction: agreeable },
        { introduction: never },
      );
      const result = await settle(mesh, one.network.dial({ peer: other.network.self }, 20_000));
      expect(result.outcome).toBe("unreachable");
      expect(result.reason).toBeTruthy();
      await until(mesh, () => connections(one, other) === 0);
      expect(heard).not.toContain("one connected");
    }, 30_000);

    it("fails the dial if the gater rejects the peer afterwards", async () => {
      const gater = new ListedGater();
      const introduction: Introduction = {
        ...agreeable,
        async introduce(peer, ask) {
          await ask(bytes("were you revoked?"));
          gater.refuse(peer);
        },
      };
      const { mesh, one, other, heard } = await startPair(
        { gater, introduction },
        { introduction: agreeable },
      );
      const result = await settle(mesh, dial(one, other));
      expect(result).toMatchObject({
        outcome: "unreachable",
        reason: expect.stringContaining("not allowed"),
      });
      await until(mesh, () => connections(one, other) === 0);
      expect(heard).not.toContain("one connected");
    });
  });

  describe("probation", () => {
    it.each(["inbound", "outbound"])("accepts an unknown peer that proves itself (%s)", async (direction) => {
      const returning = new ReturningPeer();
      returning.decide("member");
      const { mesh, one, other, heard } = await startPair({ introduction: agreeable }, returning);
      const addresses = one.network.status().addresses;
      const dialling =
        direction === "inbound" ? dial(one, other) : other.network.dial({ addresses }, TIMEOUT_MS);
      expect((await settle(mesh, dialling)).outcome).toBe("connected");
      await until(mesh, () => heard.length === 2);
      const payload = new Uint8Array(200_000);
      expect(await settle(mesh, ask(one, other, "test.echo", payload))).toHaveLength(payload.length);
      await gossipReaches(mesh, one, [other]);
    });

    it("serves nothing to an unknown peer that fails to prove itself", async () => {
      const returning = new ReturningPeer();
      const eager: Introduction = { ...agreeable, introduce: async () => {} };
      const { mesh, one, other, heard, asked } = await startPair({ introduction: eager }, returning);
      const news: string[] = [];
      other.gossip.subscribe("test.news", ({ payload }) => news.push(text(payload)));
      await settle(mesh, dial(one, other));
      const errors = ["test.echo", INTRODUCTION_METHOD].map((method) =>
        ask(one, other, method, NOTHING, { timeoutMs: 60_000 }).catch((error: MeshError) => error.code),
      );
      await settle(mesh, one.gossip.publish("test.news", bytes("early")));
      await mesh.passTime(100);
      returning.decide("stranger");
      expect(await settle(mesh, Promise.all(errors))).toEqual(["UNAVAILABLE", "UNAVAILABLE"]);
      await until(mesh, () => connections(one, other) === 0);
      expect([asked.count, returning.answers, news]).toEqual([0, 0, []]);
      expect(heard).not.toContain("other connected");
    });

    it("does not hold up members", async () => {
      const returning = new ReturningPeer();
      const visitor = { introduction: agreeable };
      const { mesh, peers } = await startPeers(returning, visitor, visitor);
      const [host, unknown, member] = peers as [ContractPeer, ContractPeer, ContractPeer];
      returning.members.add(member.network.self);
      const unknownDial = dial(unknown, host);
      await until(mesh, () => returning.examined.length === 1);
      expect((await settle(mesh, dial(member, host))).outcome).toBe("connected");
      returning.decide("member");
      expect((await settle(mesh, unknownDial)).outcome).toBe("connected");
    });

    it("examines unknown peers concurrently when it dials them itself", async () => {
      const returning = new ReturningPeer();
      const visitor = { introduction: agreeable };
      const { mesh, peers } = await startPeers(returning, visitor, visitor);
      const [host, ...targets] = peers as [ContractPeer, ...ContractPeer[]];
      const dials = targets.map(({ network }) =>
        host.network.dial({ addresses: network.status().addresses }, TIMEOUT_MS),
      );
      await until(mesh, () => returning.examined.length === 2);
      returning.decide("member");
      const results = await settle(mesh, Promise.all(dials));
      expect(results.map(({ outcome }) => outcome)).toEqual(["connected", "connected"]);
    });

    it("ends when the introduction times out, so that the next peer gets its turn", async () => {
      const returning = new ReturningPeer();
      const silent: Introduction = { introduce: async () => {}, answer: () => new Promise(() => undefined) };
      const { mesh, peers } = await startPeers(
        returning,
        { introduction: silent },
        { introduction: agreeable },
      );
      const [host, stranger, member] = peers as [ContractPeer, ContractPeer, ContractPeer];
      returning.decide("member");
      await settle(mesh, dial(stranger, host));
      await until(mesh, () => connections(stranger) === 0);
      expect((await settle(mesh, dial(member, host))).outcome).toBe("connected");
    }, 30_000);

    it("is not offered to a revoked peer", async () => {
      const returning = new ReturningPeer();
      const { mesh, one, other } = await startPair({ introduction: agreeable }, returning);
      returning.revoked.add(one.network.self);
      expect((await settle(mesh, dial(one, other))).outcome).toBe("unreachable");
      expect(returning.examined).toEqual([]);
    });
  });

  describe("network cipher", () => {
    it("connects peers that have the same key", async () => {
      const { mesh, one, other } = await startPair({ networkKey: keyOf(1) }, { networkKey: keyOf(1) });
      expect((await settle(mesh, dial(one, other))).outcome).toBe("connected");
      const payload = new Uint8Array(200_000).map((_, index) => index % 251);
      expect(await settle(mesh, ask(one, other, "test.echo", payload))).toEqual(payload);
      await gossipReaches(mesh, other, [one]);
    });

    it("rejects a connection if the keys differ, or only one side has one", async () => {
      const pairs: [ContractTrust, ContractTrust][] = [
        [{ networkKey: keyOf(3) }, { networkKey: keyOf(1) }],
        [{}, { networkKey: keyOf(1) }],
        [{ networkKey: keyOf(1) }, {}],
      ];
      for (const [trustOfOne, trustOfOther] of pairs) {
        const { mesh, one, other, heard } = await startPair(trustOfOne, trustOfOther);
        expect((await settle(mesh, dial(one, other))).outcome).toBe("unreachable");
        expect(heard).toEqual([]);
      }
    }, 20_000);
  });
}
