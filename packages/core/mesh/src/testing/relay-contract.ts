import { Emitter, seededRandom, silentLogger } from "@pi-controller/runtime";
import { type MembershipState, MeshError, type NodeId } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished } from "vitest";
import type { RequestHandler } from "../network.ts";
import { FORWARD_METHOD } from "../relay/ports.ts";
import { RelayingNetwork } from "../relay/relaying-network.ts";
import { isNotConnected } from "../request-calls.ts";
import {
  ask,
  bytes,
  type ContractMesh,
  type ContractPeer,
  dial,
  errorOf,
  handleForEver,
  NOTHING,
  settle,
  text,
  until,
} from "./network-contract-tools.ts";
import { simulatedSigner } from "./simulated-signer.ts";
// Preloaded: the lazy import takes real time, during which a virtual clock would run ahead.
import "../relay/roles.ts";

export interface RelayPeer extends ContractPeer {
  readonly network: RelayingNetwork;
  /** The methods of the requests that it has sent on direct connections. */
  readonly sent: string[];
  /** The peers that its gater rejects. Its connections to them stay open, as in the moment before it closes them. */
  readonly revoked: Set<NodeId>;
  /** Decides what it does with an envelope as a relay. */
  onForward: (forward: RequestHandler) => RequestHandler;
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
  async add(name: string): Promise<RelayPeer> {
    const revoked = new Set<NodeId>();
    const gater = { allows: (id: NodeId) => !revoked.has(id), observe: () => () => {} };
    const { network: direct, ...ports } = await this.#mesh.createPeer({ gater });
    const sent: string[] = [];
    const [handle, request] = [direct.handle.bind(direct), direct.request.bind(direct)];
    direct.handle = (method, handler) =>
      handle(method, method === FORWARD_METHOD ? (call) => peer.onForward(handler)(call) : handler);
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
      signer: simulatedSigner(direct.self),
      members: {
        nameOf: (id) => this.#names.get(id) ?? id,
        stateOf: (id) => this.#states.get(id) ?? "alive",
        observe: (listener) => this.#changes.on(listener),
      },
    });
    const peer: RelayPeer = { ...ports, network, sent, revoked, onForward: (forward) => forward };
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

/** The contract tests for relayed requests, which every adapter of the Network port must be able to carry. */
export function describeRelayContract(name: string, make: () => Promise<ContractMesh>): void {
  /** The origin and the target have no address for each other, and both are connected to the relay. */
  async function startChain() {
    const mesh = await make();
    const members = new RelayMesh(mesh);
    const origin = await members.add("origin");
    const relay = await members.add("relay");
    const target = await members.add("target");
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

    it("shows the relay neither its method, its payload nor its response", async () => {
      const { mesh, relay, echo } = await startChain();
      const seen: Uint8Array[] = [];
      relay.onForward = (forward) => async (request) => {
        const response = await forward(request);
        seen.push(request.payload, response);
        return response;
      };
      expect(text(await settle(mesh, echo(bytes("a secret"))))).toBe("a secret");
      expect(seen).toHaveLength(4);
      expect(Buffer.concat(seen).toString("latin1")).not.toMatch(/secret|echo/);
    });

    it("is matched with its response while small ones overtake a large one", async () => {
      const { mesh, echo } = await startChain();
      const payloads = ["large".repeat(400_000), ...Array.from({ length: 50 }, (_, index) => `${index}`)];
      const responses = await settle(mesh, Promise.all(payloads.map((each) => echo(bytes(each)))));
      expect(responses.map(text).join() === payloads.join()).toBe(true);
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

    it.each([
      ["the relay has revoked the origin", "relay", "origin"],
      ["the relay has revoked the target", "relay", "target"],
      ["the target has revoked the origin", "target", "origin"],
      ["the target has revoked the relay", "target", "relay"],
      ["the origin has revoked the target", "origin", "target"],
      ["the origin has revoked the relay", "origin", "relay"],
    ] as const)("does not run once %s", async (_, judge, outcast) => {
      const chain = await startChain();
      const { mesh, origin, target, echo } = chain;
      const runs = countRuns(target);
      await settle(mesh, echo());
      chain[judge].revoked.add(chain[outcast].network.self);
      // The first request has an open route, and the second looks for a new one.
      await errorOf(mesh, ask(origin, target, "test.count"));
      await errorOf(mesh, ask(origin, target, "test.count"));
      expect(runs.count).toBe(0);
    });

    it("runs once, even if the relay delivers it twice", async () => {
      const { mesh, origin, relay, target, echo } = await startChain();
      const runs = countRuns(target);
      await settle(mesh, echo());
      relay.onForward = (forward) => (request) => forward(request).then(() => forward(request));
      expect(await errorOf(mesh, ask(origin, target, "test.count"))).toMatchObject({ code: "UNAVAILABLE" });
      expect(runs.count).toBe(1);
    });

    it("invites no retry if the relay claims to be overloaded, because it may have run", async () => {
      const { mesh, relay, echo } = await startChain();
      await settle(mesh, echo());
      relay.onForward = (forward) => async (request) => {
        await forward(request);
        throw new MeshError("RESOURCE_EXHAUSTED", "Too much response data is in flight");
      };
      const { code, details } = await errorOf(mesh, echo());
      expect([code, details.retryAfterMs]).toEqual(["RESOURCE_EXHAUSTED", undefined]);
    });

    it("does not run if the relay delivers it after its deadline", async () => {
      const { mesh, origin, relay, target, echo } = await startChain();
      const runs = countRuns(target);
      const startedMs = mesh.clock.monotonic();
      await settle(mesh, echo());
      const handshakeMs = mesh.clock.monotonic() - startedMs;
      const kept = Promise.withResolvers<() => Promise<Uint8Array>>();
      relay.onForward = (forward) => (request) => {
        kept.resolve(() =>
          forward({ from: request.from, payload: request.payload, signal: AbortSignal.any([]) }),
        );
        return new Promise(() => {});
      };
      await errorOf(mesh, ask(origin, target, "test.count", NOTHING, { timeoutMs: 100 }));
      // The target counts from the offer's arrival, which gives a request that much longer.
      await mesh.passTime(handshakeMs + 10);
      const deliver = await settle(mesh, kept.promise);
      expect(await errorOf(mesh, deliver())).toMatchObject({ code: "DEADLINE_EXCEEDED" });
      expect(runs.count).toBe(0);
    });

    it.each(["offer", "reply", "request", "response"])("fails if the relay changes the %s", async (part) => {
      const { mesh, relay, echo } = await startChain();
      if (part === "request" || part === "response") await settle(mesh, echo());
      const change = (message: Uint8Array) => message.with(message.length - 1, (message.at(-1) ?? 0) ^ 1);
      relay.onForward = (forward) => async (request) => {
        // Only once, or a changed request would hide that a changed offer was accepted.
        relay.onForward = (honest) => honest;
        return part === "offer" || part === "request"
          ? forward({ from: request.from, signal: request.signal, payload: change(request.payload) })
          : change(await forward(request));
      };
      expect(await errorOf(mesh, echo())).toMatchObject({ code: "UNAVAILABLE" });
    });

    it.each(["relay.reach", "relay.forward", "relay.deliver"])(
      "is refused if %s is malformed",
      async (method) => {
        const { mesh, origin, relay } = await startChain();
        for (const payload of [NOTHING, bytes("{}"), new Uint8Array(40), new Uint8Array(40).fill(255)]) {
          expect(await errorOf(mesh, ask(origin, relay, method, payload))).toMatchObject({
            code: "INVALID_ARGUMENT",
          });
        }
      },
    );
  });
}
