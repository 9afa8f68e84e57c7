import { MeshError } from "@pi-controller/schema";
import { afterEach, describe, expect, it } from "vitest";
import { MAX_GOSSIP_BYTES, MAX_REQUEST_BYTES } from "../network.ts";
import {
  ask,
  bytes,
  type ContractMesh,
  type ContractPeer,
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
import { describeTrustContract } from "./trust-contract.ts";

interface Pair {
  readonly mesh: ContractMesh;
  readonly one: ContractPeer;
  readonly other: ContractPeer;
}

/** The contract tests for every adapter of the Network and Gossip ports. */
export function describeNetworkContract(name: string, make: () => Promise<ContractMesh>): void {
  describe(`${name} as Network and Gossip`, () => {
    const meshes: ContractMesh[] = [];
    const started: ContractPeer[] = [];

    afterEach(async () => {
      for (const mesh of meshes.splice(0)) {
        for (const peer of started.splice(0)) await settle(mesh, peer.network.stop());
        await mesh.close();
      }
    });

    /** Starts peers that know each other's addresses but are not connected. */
    async function startPeers(count: number): Promise<{ mesh: ContractMesh; peers: ContractPeer[] }> {
      const mesh = await make();
      meshes.push(mesh);
      const peers: ContractPeer[] = [];
      for (let index = 0; index < count; index++) {
        const peer = await mesh.createPeer();
        peers.push(peer);
        started.push(peer);
        await settle(mesh, peer.network.start(new AbortController().signal));
      }
      for (const { addressBook } of peers) {
        for (const { network } of peers) addressBook.add(network.self, network.status().addresses);
      }
      return { mesh, peers };
    }

    async function startPair(): Promise<Pair> {
      const { mesh, peers } = await startPeers(2);
      const [one, other] = peers as [ContractPeer, ContractPeer];
      return { mesh, one, other };
    }

    it("checks a peer's port without connecting to the peer", async () => {
      const { mesh, one, other } = await startPair();
      const check = (peer: string) => settle(mesh, one.network.checkPort(peer, TIMEOUT_MS));
      expect(await check(other.network.self)).toBeUndefined();
      expect(other.network.status().connections).toEqual([]);
      expect(await check("somebody-else")).toBe("no address is known");
      await settle(mesh, other.network.stop());
      expect(await check(other.network.self)).toBeTypeOf("string");
    });

    describe("dial", () => {
      it("connects both sides, with one event and one connection each", async () => {
        const { mesh, one, other } = await startPair();
        const heard: string[] = [];
        one.network.observe((event) => heard.push(`one ${event.kind}`));
        other.network.observe((event) => heard.push(`other ${event.kind}`));
        expect(await settle(mesh, dial(one, other))).toEqual({
          outcome: "connected",
          peer: other.network.self,
        });
        await until(mesh, () => heard.length === 2);
        expect((await settle(mesh, dial(one, other))).outcome).toBe("connected");
        expect((await settle(mesh, dial(other, one))).outcome).toBe("connected");
        expect(heard.sort()).toEqual(["one connected", "other connected"]);
        expect(one.network.status().connections).toMatchObject([
          { peer: other.network.self, direction: "outbound" },
        ]);
        expect(other.network.status().connections).toMatchObject([
          { peer: one.network.self, direction: "inbound" },
        ]);
      });

      it("returns the id of the peer at an address", async () => {
        const { mesh, one, other } = await startPair();
        const addresses = other.network.status().addresses.map((address) => address.replace(/\/p2p\/.*/, ""));
        const result = await settle(mesh, one.network.dial({ addresses }, TIMEOUT_MS));
        expect(result).toEqual({ outcome: "connected", peer: other.network.self });
      });

      it("is refused if nothing listens at the address", async () => {
        const { mesh, peers } = await startPeers(1);
        const addresses = [await mesh.refusingAddress()];
        const result = await settle(mesh, (peers[0] as ContractPeer).network.dial({ addresses }, TIMEOUT_MS));
        expect(result.outcome).toBe("refused");
        expect(result.reason).toBeTruthy();
      });

      it("is refused if the peer has stopped", async () => {
        const { mesh, one, other } = await startPair();
        await settle(mesh, dial(one, other));
        await settle(mesh, other.network.stop());
        await until(mesh, () => one.network.status().connections.length === 0);
        expect((await settle(mesh, dial(one, other))).outcome).toBe("refused");
      });

      it("times out as unreachable if the address does not respond", async () => {
        const { mesh, peers } = await startPeers(1);
        const addresses = [await mesh.silentAddress()];
        const result = await settle(mesh, (peers[0] as ContractPeer).network.dial({ addresses }, 200));
        expect(result.outcome).toBe("unreachable");
      });

      it("reports unreachable if no address is known", async () => {
        const { mesh, one, other } = await startPair();
        one.addressBook.remove(other.network.self);
        expect((await settle(mesh, dial(one, other))).outcome).toBe("unreachable");
      });

      it("reports unreachable if a different peer is at the address", async () => {
        const { mesh, peers } = await startPeers(3);
        const [one, other, third] = peers as [ContractPeer, ContractPeer, ContractPeer];
        const addresses = other.network.status().addresses.map((address) => address.replace(/\/p2p\/.*/, ""));
        one.addressBook.replace(third.network.self, addresses);
        expect((await settle(mesh, dial(one, third))).outcome).toBe("unreachable");
      });

      it("ends with one connection when both dial at once", async () => {
        const { mesh, one, other } = await startPair();
        const heard: string[] = [];
        one.network.observe((event) => heard.push(event.kind));
        const both = await settle(mesh, Promise.all([dial(one, other), dial(other, one)]));
        expect(both.map(({ outcome }) => outcome)).toEqual(["connected", "connected"]);
        await until(
          mesh,
          () =>
            one.network.status().connections.length === 1 && other.network.status().connections.length === 1,
        );
        other.network.handle("test.echo", async ({ payload }) => payload);
        expect(text(await settle(mesh, ask(one, other, "test.echo", bytes("still there"))))).toBe(
          "still there",
        );
        expect(heard).toEqual(["connected"]);
      });
    });

    describe("disconnect", () => {
      it("notifies both sides once, and leaves no connection", async () => {
        const { mesh, one, other } = await startPair();
        await settle(mesh, dial(one, other));
        await until(mesh, () => other.network.status().connections.length === 1);
        const heard: string[] = [];
        one.network.observe(({ kind }) => heard.push(`one ${kind}`));
        other.network.observe(({ kind }) => heard.push(`other ${kind}`));
        await settle(mesh, one.network.disconnect(other.network.self));
        await until(mesh, () => heard.length >= 2);
        await mesh.passTime(50);
        expect(heard.sort()).toEqual(["one disconnected", "other disconnected"]);
        expect(one.network.status().connections).toEqual([]);
        expect(other.network.status().connections).toEqual([]);
      });

      it("does nothing if the peer is not connected", async () => {
        const { mesh, one, other } = await startPair();
        await settle(mesh, one.network.disconnect(other.network.self));
      });
    });

    describe("request", () => {
      it("dials on demand, and passes the caller's id to the handler", async () => {
        const { mesh, one, other } = await startPair();
        other.network.handle("test.greet", async ({ from, payload }) => bytes(`${text(payload)} ${from}`));
        const answer = await settle(mesh, ask(one, other, "test.greet", bytes("hello")));
        expect(text(answer)).toBe(`hello ${one.network.self}`);
      });

      it("works in both directions over one connection", async () => {
        const { mesh, one, other } = await startPair();
        one.network.handle("test.one", async () => bytes("one"));
        other.network.handle("test.other", async () => bytes("other"));
        expect(text(await settle(mesh, ask(one, other, "test.other")))).toBe("other");
        expect(text(await settle(mesh, ask(other, one, "test.one")))).toBe("one");
        expect(one.network.status().connections).toHaveLength(1);
      });

      it("matches concurrent requests with their responses", async () => {
        const { mesh, one, other } = await startPair();
        other.network.handle("test.echo", async ({ payload }) => payload);
        const numbers = Array.from({ length: 100 }, (_, index) => String(index));
        const answers = await settle(
          mesh,
          Promise.all(numbers.map((number) => ask(one, other, "test.echo", bytes(number)))),
        );
        expect(answers.map(text)).toEqual(numbers);
      });

      it("round-trips a payload of the maximum size", async () => {
        const { mesh, one, other } = await startPair();
        other.network.handle("test.echo", async ({ payload }) => payload);
        const payload = new Uint8Array(MAX_REQUEST_BYTES).fill(7);
        const answer = await settle(mesh, ask(one, other, "test.echo", payload, { timeoutMs: 30_000 }));
        expect(answer.byteLength).toBe(MAX_REQUEST_BYTES);
        expect(answer.every((byte) => byte === 7)).toBe(true);
      });

      it("rejects a payload above the maximum size", async () => {
        const { mesh, one, other } = await startPair();
        const payload = new Uint8Array(MAX_REQUEST_BYTES + 1);
        expect(await errorOf(mesh, ask(one, other, "test.echo", payload))).toMatchObject({
          code: "RESOURCE_EXHAUSTED",
        });
      });

      it("fails if the response is too large", async () => {
        const { mesh, one, other } = await startPair();
        other.network.handle("test.flood", async () => new Uint8Array(MAX_REQUEST_BYTES + 1));
        expect(await errorOf(mesh, ask(one, other, "test.flood"))).toMatchObject({
          code: "RESOURCE_EXHAUSTED",
        });
      });

      it("fails with UNIMPLEMENTED after the method's handler is removed", async () => {
        const { mesh, one, other } = await startPair();
        const stopHandling = other.network.handle("test.echo", async ({ payload }) => payload);
        await settle(mesh, ask(one, other, "test.echo"));
        stopHandling();
        expect(await errorOf(mesh, ask(one, other, "test.echo"))).toMatchObject({ code: "UNIMPLEMENTED" });
      });

      it("forwards the handler's MeshError with its details", async () => {
        const { mesh, one, other } = await startPair();
        other.network.handle("test.fail", async () => {
          throw new MeshError("FAILED_PRECONDITION", "The pin is taken", {
            fields: [{ field: "pin", message: "taken" }],
            retryAfterMs: 250,
            manual: "guides/pins",
          });
        });
        const error = await errorOf(mesh, ask(one, other, "test.fail"));
        expect(error).toBeInstanceOf(MeshError);
        expect(error).toMatchObject({
          code: "FAILED_PRECONDITION",
          message: "The pin is taken",
          details: { fields: [{ field: "pin", message: "taken" }], retryAfterMs: 250, manual: "guides/pins" },
        });
      });

      it("reports any other error as INTERNAL, without its message", async () => {
        const { mesh, one, other } = await startPair();
        other.network.handle("test.crash", async () => {
          throw new TypeError("secret of the inside");
        });
        const error = await errorOf(mesh, ask(one, other, "test.crash"));
        expect(error).toMatchObject({ code: "INTERNAL" });
        expect(error.message).not.toContain("secret");
      });

      it("times out for both the caller and the handler", async () => {
        const { mesh, one, other } = await startPair();
        await settle(mesh, dial(one, other));
        const aborted = handleForEver(other, "test.slow");
        expect(await errorOf(mesh, ask(one, other, "test.slow", NOTHING, { timeoutMs: 150 }))).toMatchObject({
          code: "DEADLINE_EXCEEDED",
        });
        await until(mesh, () => aborted.count === 1);
      });

      it("aborts the handler when the caller cancels", async () => {
        const { mesh, one, other } = await startPair();
        const aborted = handleForEver(other, "test.slow");
        const controller = new AbortController();
        const answer = errorOf(mesh, ask(one, other, "test.slow", NOTHING, { signal: controller.signal }));
        await until(mesh, () => aborted.started === 1);
        controller.abort();
        expect(await answer).toMatchObject({ code: "CANCELLED" });
        await until(mesh, () => aborted.count === 1);
      });

      it("fails with CANCELLED if the signal is already aborted", async () => {
        const { mesh, one, other } = await startPair();
        const answer = ask(one, other, "test.echo", NOTHING, { signal: AbortSignal.abort() });
        expect(await errorOf(mesh, answer)).toMatchObject({ code: "CANCELLED" });
      });

      it("fails with CANCELLED immediately if it is aborted while dialling", async () => {
        const { mesh, one, other } = await startPair();
        one.addressBook.replace(other.network.self, [await mesh.silentAddress()]);
        const controller = new AbortController();
        const options = { timeoutMs: 60_000, signal: controller.signal };
        const answer = errorOf(mesh, ask(one, other, "test.echo", NOTHING, options));
        await mesh.passTime(50);
        controller.abort();
        expect(await answer).toMatchObject({ code: "CANCELLED" });
      });

      it("fails with UNAVAILABLE if the peer has stopped", async () => {
        const { mesh, one, other } = await startPair();
        await settle(mesh, other.network.stop());
        expect(await errorOf(mesh, ask(one, other, "test.echo"))).toMatchObject({ code: "UNAVAILABLE" });
      });

      it("fails with UNAVAILABLE and aborts the handler when the connection is lost", async () => {
        const { mesh, one, other } = await startPair();
        const aborted = handleForEver(other, "test.slow");
        const answer = errorOf(mesh, ask(one, other, "test.slow", NOTHING, { timeoutMs: 60_000 }));
        await until(mesh, () => aborted.started === 1);
        await settle(mesh, one.network.disconnect(other.network.self));
        expect(await answer).toMatchObject({ code: "UNAVAILABLE" });
        await until(mesh, () => aborted.count === 1);
      });

      it("allows only one handler per method", async () => {
        const { peers } = await startPeers(1);
        const [{ network }] = peers as [ContractPeer];
        network.handle("test.echo", async ({ payload }) => payload);
        expect(() => network.handle("test.echo", async ({ payload }) => payload)).toThrow(MeshError);
      });
    });

    describe("gossip", () => {
      it("reaches every peer except the author once, with the author's id", async () => {
        const { mesh, peers } = await startPeers(4);
        const [first, ...others] = peers as [ContractPeer, ...ContractPeer[]];
        const heard: string[] = [];
        for (const peer of peers) {
          peer.gossip.subscribe("test.news", ({ from, payload }) =>
            heard.push(`${peer.network.self} heard ${text(payload)} from ${from}`),
          );
        }
        for (const peer of others) await settle(mesh, dial(first, peer));
        await gossipReaches(mesh, first, others);
        const author = others[0] as ContractPeer;
        await settle(mesh, author.gossip.publish("test.news", bytes("rain")));
        await until(mesh, () => heard.length >= 3);
        await mesh.passTime(100);
        const expected = peers
          .filter((peer) => peer !== author)
          .map((peer) => `${peer.network.self} heard rain from ${author.network.self}`);
        expect(heard.sort()).toEqual(expected.sort());
      });

      it("is not delivered to a listener that has unsubscribed", async () => {
        const { mesh, one, other } = await startPair();
        const heard: string[] = [];
        const unsubscribe = other.gossip.subscribe("test.news", () => heard.push("left"));
        other.gossip.subscribe("test.news", () => heard.push("stayed"));
        await settle(mesh, dial(one, other));
        await gossipReaches(mesh, one, [other]);
        unsubscribe();
        await settle(mesh, one.gossip.publish("test.news", bytes("sun")));
        await until(mesh, () => heard.length > 0);
        expect(heard).toEqual(["stayed"]);
      });

      it("accepts payloads up to the maximum size, and rejects larger ones", async () => {
        const { mesh, one, other } = await startPair();
        const sizes: number[] = [];
        other.gossip.subscribe("test.news", ({ payload }) => sizes.push(payload.byteLength));
        await settle(mesh, dial(one, other));
        await gossipReaches(mesh, one, [other]);
        const tooLarge = one.gossip.publish("test.news", new Uint8Array(MAX_GOSSIP_BYTES + 1));
        expect(await errorOf(mesh, tooLarge)).toMatchObject({ code: "RESOURCE_EXHAUSTED" });
        await settle(mesh, one.gossip.publish("test.news", new Uint8Array(MAX_GOSSIP_BYTES)));
        await until(mesh, () => sizes.length > 0);
        expect(sizes).toEqual([MAX_GOSSIP_BYTES]);
      });

      it("succeeds when no peer is connected", async () => {
        const { mesh, peers } = await startPeers(1);
        await settle(mesh, (peers[0] as ContractPeer).gossip.publish("test.news", bytes("anyone?")));
      });
    });

    describeTrustContract(async () => {
      const mesh = await make();
      meshes.push(mesh);
      return mesh;
    }, started);
  });
}
