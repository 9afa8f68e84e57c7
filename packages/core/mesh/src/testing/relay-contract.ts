import { Emitter, seededRandom, silentLogger } from "@pi-controller/runtime";
import { type MembershipState, MeshError, type NodeId } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished } from "vitest";
import type { Introduction } from "../gating/ports.ts";
import { RelayingNetwork } from "../relay/relaying-network.ts";
import { isNotConnected } from "../request-calls.ts";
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
  text,
  until,
} from "./network-contract-tools.ts";

export interface RelayPeer extends ContractPeer {
  readonly network: RelayingNetwork;
  /** The methods of the requests that it has sent on direct connections. */
  readonly sent: string[];
  /** The peers that its gater rejects. Adding one leaves its connections open, as in the moment before they are closed. */
  readonly revoked: Set<NodeId>;
  revoke(peer: ContractPeer): void;
}

/** Members with relays on an adapter's network. They are alive unless the test says otherwise. */
export class RelayMesh {
  readonly #mesh: ContractMesh;
  readonly #names = new Map<NodeId, string>();
  readonly #states = new Map<NodeId, MembershipState>();
  readonly #changes = new Emitter<NodeId>(() => {});

  constructor(mesh: ContractMesh) {
    this.#mesh = mesh;
    onTestFinished(() => mesh.close());
  }

  setState({ network }: ContractPeer, state: MembershipState): void {
    this.#states.set(network.self, state);
    this.#changes.emit(network.self);
  }

  /** Starts a peer that knows no address. It answers `test.echo`. */
  async add(name: string, introduction?: Introduction): Promise<RelayPeer> {
    const revoked = new Set<NodeId>();
    const revocations = new Emitter<void>(() => {});
    const gater = {
      allows: (id: NodeId) => !revoked.has(id),
      observe: (listener: () => void) => revocations.on(listener),
    };
    const revoke = ({ network }: ContractPeer) => {
      revoked.add(network.self);
      revocations.emit();
    };
    const trust = { gater, ...(introduction && { introduction }) };
    const { network: direct, ...ports } = await this.#mesh.createPeer(trust);
    const sent: string[] = [];
    const request = direct.request.bind(direct);
    direct.request = (to, method, ...rest) => {
      sent.push(method);
      return request(to, method, ...rest);
    };
    const network = new RelayingNetwork({
      clock: this.#mesh.clock,
      logger: silentLogger,
      random: seededRandom(this.#names.size),
      direct,
      gater,
      circuits: ports.circuits,
      members: {
        nameOf: (id) => this.#names.get(id) ?? id,
        stateOf: (id) => this.#states.get(id) ?? "alive",
        observe: (listener) => this.#changes.on(listener),
      },
    });
    const peer: RelayPeer = { ...ports, network, sent, revoked, revoke };
    this.#names.set(network.self, name);
    network.handle("test.echo", async ({ payload }) => payload);
    await settle(this.#mesh, network.start(new AbortController().signal));
    onTestFinished(() => settle(this.#mesh, network.stop()));
    return peer;
  }

  async connect(from: ContractPeer, to: ContractPeer): Promise<void> {
    from.addressBook.add(to.network.self, to.network.status().addresses);
    await settle(this.#mesh, dial(from, to));
    await until(this.#mesh, () =>
      to.network.status().connections.some(({ peer }) => peer === from.network.self),
    );
  }
}

const REVOCATIONS = [
  ["the relay has revoked the origin", "relay", "origin"],
  ["the relay has revoked the target", "relay", "target"],
  ["the target has revoked the origin", "target", "origin"],
  ["the target has revoked the relay", "target", "relay"],
  ["the origin has revoked the target", "origin", "target"],
  ["the origin has revoked the relay", "origin", "relay"],
] as const;

/** The contract tests for relayed requests, which every adapter of the Network port must be able to carry. */
export function describeRelayContract(name: string, make: () => Promise<ContractMesh>): void {
  /** The origin and the target have no address for each other, and both are connected to the relay. */
  async function startChain(introduction?: Introduction) {
    const mesh = await make();
    const members = new RelayMesh(mesh);
    const origin = await members.add("origin", introduction);
    const relay = await members.add("relay", introduction);
    const target = await members.add("target", introduction);
    await members.connect(origin, relay);
    await members.connect(target, relay);
    const echo = (payload = NOTHING) => ask(origin, target, "test.echo", payload);
    return { mesh, members, origin, relay, target, echo };
  }

  function countRuns({ network }: ContractPeer): { count: number } {
    const runs = { count: 0 };
    network.handle("test.count", async () => bytes(String(++runs.count)));
    return runs;
  }

  describe(`a request through a relay on ${name}`, () => {
    it("reaches its target with the origin's id, in both directions", async () => {
      const { mesh, origin, target } = await startChain();
      for (const { network } of [origin, target]) network.handle("test.who", async ({ from }) => bytes(from));
      expect(text(await settle(mesh, ask(origin, target, "test.who")))).toBe(origin.network.self);
      expect(text(await settle(mesh, ask(target, origin, "test.who")))).toBe(target.network.self);
    });

    it("is matched with its response while small ones overtake a large one", async () => {
      const { mesh, echo } = await startChain();
      const payloads = ["large".repeat(400_000), ...Array.from({ length: 50 }, (_, index) => `${index}`)];
      const responses = await settle(mesh, Promise.all(payloads.map((each) => echo(bytes(each)))));
      expect(responses.map(text).join() === payloads.join()).toBe(true);
    });

    it("is unknown to the events, connections and addresses of its two ends", async () => {
      const { mesh, members, origin, relay, target, echo } = await startChain();
      const ends = [origin, target];
      const before = ends.map(({ network }) => network.status().addresses);
      const events: unknown[] = [];
      for (const { network } of ends) network.observe((event) => events.push(event));
      await settle(mesh, echo());
      // A newcomer learns the target's addresses while the target listens at the relay.
      const newcomer = await members.add("newcomer");
      await members.connect(newcomer, target);
      await gossipReaches(mesh, newcomer, [target]);
      expect(newcomer.addressBook.addressesOf(target.network.self).join()).not.toContain("circuit");
      expect(ends.map(({ network }) => network.status().addresses)).toEqual(before);
      expect(origin.network.status().connections).toMatchObject([{ peer: relay.network.self }]);
      expect(events).toMatchObject([{ kind: "connected", peer: newcomer.network.self }]);
    });

    it("leaves a direct dial to fail, even at a circuit address", async () => {
      const { mesh, origin, relay, target, echo } = await startChain();
      await settle(mesh, echo());
      const [address] = relay.network.status().addresses;
      origin.addressBook.add(target.network.self, [`${address}/p2p-circuit`]);
      expect(await settle(mesh, dial(origin, target))).toMatchObject({ outcome: "unreachable" });
    });

    it("follows the introductions of its two ends", async () => {
      const asked: NodeId[] = [];
      const { mesh, origin, target, echo } = await startChain({
        introduce: async (_, send) => {
          await send(NOTHING);
        },
        answer: async (from) => {
          asked.push(from);
          return NOTHING;
        },
      });
      asked.length = 0;
      await settle(mesh, echo());
      expect(asked.toSorted()).toEqual([origin.network.self, target.network.self].toSorted());
    });

    it("takes the direct link once that has healed, and its circuit closes", async () => {
      const { mesh, members, origin, relay, target, echo } = await startChain();
      const isCarrying = () =>
        [origin, target].map(({ network }) => relay.network.carriesCircuit(network.self));
      await settle(mesh, echo());
      expect(isCarrying()).toEqual([true, true]);
      await members.connect(origin, target);
      await until(mesh, () => !isCarrying().includes(true));
      await settle(mesh, echo());
      expect(origin.sent.at(-1)).toBe("test.echo");
    });

    it("finds a relay whose own circuit to the target is still open", async () => {
      const { mesh, members, origin, relay, target } = await startChain();
      await settle(mesh, target.circuits.reserve(relay.network.self));
      await settle(mesh, origin.circuits.dial(relay.network.self, target.network.self));
      await members.connect(origin, target);
      const far = await members.add("far");
      await members.connect(far, origin);
      expect(text(await settle(mesh, ask(far, target, "test.echo", bytes("hello"))))).toBe("hello");
    });

    it("fails when the relay stops before the response", async () => {
      const { mesh, origin, relay, target } = await startChain();
      const handler = handleForEver(target, "test.wait");
      const failure = ask(origin, target, "test.wait").catch((error: unknown) => error);
      await until(mesh, () => handler.started === 1);
      await settle(mesh, relay.network.stop());
      expect(await settle(mesh, failure)).toMatchObject({ code: "UNAVAILABLE" });
      await until(mesh, () => handler.count === 1);
    });

    it("fails with the handler's error and its details", async () => {
      const { mesh, origin, target } = await startChain();
      const error = new MeshError("ABORTED", "Try later", { retryAfterMs: 7 });
      target.network.handle("test.fail", () => Promise.reject(error));
      const received = await errorOf(mesh, ask(origin, target, "test.fail"));
      expect(received).toMatchObject({ code: "ABORTED", message: "Try later", details: { retryAfterMs: 7 } });
    });

    it("aborts the handler when the caller cancels", async () => {
      const { mesh, origin, target } = await startChain();
      const handler = handleForEver(target, "test.wait");
      const cancel = new AbortController();
      const failure = ask(origin, target, "test.wait", NOTHING, { signal: cancel.signal }).catch(
        (error: unknown) => error,
      );
      await until(mesh, () => handler.started === 1);
      cancel.abort();
      await until(mesh, () => handler.count === 1);
      expect(await failure).toMatchObject({ code: "CANCELLED" });
    });

    it("times out for both the caller and the handler", async () => {
      const { mesh, origin, target, echo } = await startChain();
      await settle(mesh, echo());
      const handler = handleForEver(target, "test.wait");
      const error = await errorOf(mesh, ask(origin, target, "test.wait", NOTHING, { timeoutMs: 1_000 }));
      expect(error).toMatchObject({
        code: "DEADLINE_EXCEEDED",
        message: expect.stringContaining("test.wait"),
      });
      await until(mesh, () => handler.count === 1);
    });

    it("makes the relay dial the target if no member is connected to it", async () => {
      const { mesh, relay, target, echo } = await startChain();
      relay.addressBook.add(target.network.self, target.network.status().addresses);
      await settle(mesh, relay.network.disconnect(target.network.self));
      expect(text(await settle(mesh, echo(bytes("far"))))).toBe("far");
    });

    it("takes another relay once the first has stopped", async () => {
      const { mesh, members, origin, relay, target, echo } = await startChain();
      await settle(mesh, echo());
      const second = await members.add("second");
      await members.connect(origin, second);
      await members.connect(target, second);
      await settle(mesh, relay.network.stop());
      await until(mesh, () => origin.network.status().connections.length === 1);
      expect(text(await settle(mesh, echo(bytes("again"))))).toBe("again");
    });

    it("fails with the node's name, and no address, if no member reaches it", async () => {
      const { mesh, origin, target, echo } = await startChain();
      origin.addressBook.add(target.network.self, target.network.status().addresses);
      await settle(mesh, target.network.stop());
      const error = await errorOf(mesh, echo());
      expect(error.message).toMatch(/^No connection to target: [^/]+$/);
      expect(isNotConnected(error, target.network.self)).toBe(true);
    });

    it("is not tried for a member that is down", async () => {
      const { mesh, members, origin, target, echo } = await startChain();
      members.setState(target, "dead");
      expect(await errorOf(mesh, echo())).toMatchObject({ code: "UNAVAILABLE" });
      expect(origin.sent).toEqual([]);
    });

    it.each(REVOCATIONS)("does not run once %s", async (_, judge, outcast) => {
      const chain = await startChain();
      const { mesh, origin, target, echo } = chain;
      const runs = countRuns(target);
      await settle(mesh, echo());
      chain[judge].revoke(chain[outcast]);
      // The first request has an open route, and the second looks for a new one.
      await errorOf(mesh, ask(origin, target, "test.count"));
      await errorOf(mesh, ask(origin, target, "test.count"));
      expect(runs.count).toBe(0);
    });

    it.each(["relay.reach", "relay.prepare"])("is refused if %s is malformed", async (method) => {
      const { mesh, origin, relay } = await startChain();
      for (const payload of [NOTHING, bytes("{}"), new Uint8Array(40), new Uint8Array(40).fill(255)]) {
        expect(await errorOf(mesh, ask(origin, relay, method, payload))).toMatchObject({
          code: "INVALID_ARGUMENT",
        });
      }
    });
  });

  describe(`a circuit on ${name}`, () => {
    it("is refused while its target has not reserved", async () => {
      const { mesh, origin, relay, target } = await startChain();
      const dialling = origin.circuits.dial(relay.network.self, target.network.self);
      expect(await errorOf(mesh, dialling)).toMatchObject({ code: "UNAVAILABLE" });
    });

    it.each(REVOCATIONS.slice(0, 5))("is refused once %s", async (_, judge, outcast) => {
      const chain = await startChain();
      const { mesh, origin, relay, target } = chain;
      await settle(mesh, target.circuits.reserve(relay.network.self));
      chain[judge].revoked.add(chain[outcast].network.self);
      const dialling = origin.circuits.dial(relay.network.self, target.network.self);
      expect(await errorOf(mesh, dialling)).toMatchObject({ code: "UNAVAILABLE" });
    });

    it("is refused if its target was revoked when it reserved", async () => {
      const { mesh, origin, relay, target } = await startChain();
      relay.revoked.add(target.network.self);
      await settle(mesh, target.circuits.reserve(relay.network.self));
      relay.revoked.clear();
      const dialling = origin.circuits.dial(relay.network.self, target.network.self);
      expect(await errorOf(mesh, dialling)).toMatchObject({ code: "UNAVAILABLE" });
    });
  });
}
