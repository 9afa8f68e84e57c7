import { Subscriptions, sleep } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { ConnectionReadiness, INTRODUCTION_METHOD } from "../../gating/readiness.ts";
import type { RequestOptions } from "../../network.ts";
import { type Circuit, type Circuits, RESERVATION_MS } from "../../relay/ports.ts";
import { cancelled, checkRequest, NotConnectedError, PendingRequests } from "../../request-calls.ts";
import type { Connection, Peer } from "./model.ts";
import { REQUEST_OVERHEAD_BYTES, SimulatedPacket } from "./simulated-packet.ts";
import type { Wire } from "./wire.ts";

/** From the origin to the target and back: protocol negotiation, the network cipher and Noise. */
const HANDSHAKE_ROUND_TRIPS = 8;

interface Hub {
  readonly wire: Wire;
  reach(one: NodeId, other: NodeId): boolean;
}

/** One process's circuits. A reservation is kept on the target's end of its connection to the relay. */
export function simulatedCircuits(hub: Hub, local: Peer): Circuits {
  return {
    async reserve(relay) {
      const connection = local.connections.of(relay);
      if (connection?.remote.trust.gater.allows(local.self) !== true) return;
      connection.reservedUntilMs = local.clock.monotonic() + RESERVATION_MS;
    },
    async dial(relay, target) {
      const roundTripMs = (pathOf(local, relay, target) ?? [])
        .map((connection) => hub.wire.wayOf(connection).conditions.latencyMs)
        .reduce((sum, latencyMs) => sum + latencyMs, 0);
      await sleep(local.clock, HANDSHAKE_ROUND_TRIPS * roundTripMs);
      const path = pathOf(local, relay, target);
      if (path === undefined || !isGranted(path)) throw new NotConnectedError(target, "the relay refused");
      const circuit = new SimulatedCircuit(hub, path);
      await circuit.open();
      return circuit;
    },
    runOver: (peer) => (local.connections.of(peer)?.circuits.size ?? 0) > 0,
  };
}

/** The ends of the two connections, from the origin to the target and back. */
type Path = readonly [out: Connection, onward: Connection, back: Connection, home: Connection];

function pathOf(origin: Peer, relay: NodeId, target: NodeId): Path | undefined {
  const out = origin.connections.of(relay);
  const onward = out?.remote.connections.of(target);
  const back = onward?.remote.connections.of(relay);
  const home = out?.remote.connections.of(origin.self);
  return out?.ready && onward?.ready && back?.ready && home?.ready ? [out, onward, back, home] : undefined;
}

function isGranted([out, onward, back]: Path): boolean {
  const peers = [out.local, onward.local, back.local];
  const allows = (judge: Peer) =>
    peers.every((peer) => peer === judge || judge.trust.gater.allows(peer.self));
  return back.local.clock.monotonic() < back.reservedUntilMs && peers.every(allows);
}

/** The origin's or the target's state. */
class End {
  readonly peer: Peer;
  readonly readiness: ConnectionReadiness;
  readonly calls: PendingRequests;
  readonly answering = new Set<AbortController>();

  constructor(peer: Peer, other: Peer) {
    this.peer = peer;
    this.readiness = new ConnectionReadiness({ ...peer.trust, clock: peer.clock }, other.self);
    this.calls = new PendingRequests(peer);
  }

  close(): void {
    const lost = new MeshError("UNAVAILABLE", "The connection was lost");
    this.readiness.close();
    this.calls.failAll(lost);
    for (const cancel of this.answering) cancel.abort(lost);
  }
}

/** Each message crosses both links. Unlike a real circuit, it closes at both ends at once when one of its connections does. */
class SimulatedCircuit implements Circuit {
  readonly #hub: Hub;
  readonly #path: Path;
  readonly #origin: End;
  readonly #relay: Peer;
  readonly #target: End;
  readonly #subscriptions = new Subscriptions();
  readonly #closing = Promise.withResolvers<void>();
  readonly closed = this.#closing.promise;
  #isOpen = true;

  constructor(hub: Hub, path: Path) {
    const [out, onward] = path;
    this.#hub = hub;
    this.#path = path;
    this.#origin = new End(out.local, onward.remote);
    this.#relay = out.remote;
    this.#target = new End(onward.remote, out.local);
  }

  get isResponding(): boolean {
    return this.#isOpen && this.#path.every(({ local, remote }) => this.#hub.reach(local.self, remote.self));
  }

  /** @throws NotConnectedError if the origin's introduction fails */
  async open(): Promise<void> {
    for (const { circuits } of this.#path) circuits.add(this);
    this.#hub.wire.inProcess(this.#target.peer, () => {
      this.#introduce(this.#target).catch(() => this.close());
    });
    await this.#introduce(this.#origin).catch(() => this.close());
    if (!this.#isOpen) throw new NotConnectedError(this.#target.peer.self, "the introduction failed");
  }

  async request(method: string, payload: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    checkRequest(method, payload, options.signal);
    if (!this.#isOpen) throw new NotConnectedError(this.#target.peer.self, "the circuit has closed");
    return this.#ask(this.#origin, method, payload, options);
  }

  close(): void {
    this.#isOpen = false;
    this.#subscriptions.end();
    for (const { circuits } of this.#path) circuits.delete(this);
    for (const end of [this.#origin, this.#target]) this.#hub.wire.inProcess(end.peer, () => end.close());
    this.#closing.resolve();
  }

  #introduce(end: End): Promise<void> {
    const { gater } = end.peer.trust;
    this.#subscriptions.add(
      gater.observe(() => {
        if (!gater.allows(end.readiness.peer)) this.close();
      }),
    );
    return end.readiness.introduce((payload, timeoutMs) =>
      this.#ask(end, INTRODUCTION_METHOD, payload, { timeoutMs }),
    );
  }

  #ask(from: End, method: string, payload: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    const to = this.#otherEnd(from);
    const cancel = new AbortController();
    const call = {
      from: from.peer.self,
      method,
      payload,
      timeoutMs: options.timeoutMs,
      signal: cancel.signal,
    };
    const answer = async (id: number) => {
      to.answering.add(cancel);
      const result = await to.peer.requests(call, to.readiness);
      to.answering.delete(cancel);
      const bytes = result.ok ? result.payload.byteLength : result.message.length;
      this.#carry(to, { kind: "answer", name: method, bytes }, () => from.calls.settle(id, result));
    };
    return from.calls.run(method, options, {
      send: (id) =>
        this.#carry(
          from,
          { kind: "request", name: method, bytes: payload.byteLength },
          () => void answer(id),
        ),
      abandon: () =>
        this.#carry(from, { kind: "control", name: "cancel", bytes: 0 }, () =>
          cancel.abort(cancelled(method)),
        ),
    });
  }

  #carry(from: End, message: Pick<SimulatedPacket, "bytes" | "kind" | "name">, deliver: () => void): void {
    const hop = (sender: Peer, target: Peer, next: () => void) => {
      const packet = new SimulatedPacket({
        ...message,
        // The circuit's own framing and encryption come on top of the connection's.
        bytes: message.bytes + 2 * REQUEST_OVERHEAD_BYTES,
        lossy: message.name !== INTRODUCTION_METHOD,
        from: sender.host,
        to: target.host,
        target,
        refuse: () => this.close(),
        deliver: () => this.#isOpen && next(),
      });
      this.#hub.wire.carry(sender, packet);
    };
    if (!this.#isOpen) return;
    hop(from.peer, this.#relay, () => hop(this.#relay, this.#otherEnd(from).peer, deliver));
  }

  #otherEnd(end: End): End {
    return end === this.#origin ? this.#target : this.#origin;
  }
}
