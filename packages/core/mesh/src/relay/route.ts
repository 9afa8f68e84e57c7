import { SingleTimer } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { RequestOptions } from "../network.ts";
import { askPeer } from "../peer-method.ts";
import type { Circuit, RelayComponents } from "./ports.ts";
import { RESERVE_TIMEOUT_MS, relayMethods } from "./relay-methods.ts";

/** An unused circuit costs three peers its keep-alive pings, and a new one costs a handshake. */
export const ROUTE_IDLE_MS = 5 * 60_000;

/** This peer's circuit to one member, which it closes once no request needs it. */
export class Route {
  readonly relay: NodeId;
  readonly #components: RelayComponents;
  readonly #circuit: Circuit;
  readonly #idle: SingleTimer;
  #running = 0;
  #isRetired = false;

  /** Has the target reserve at the relay, and dials it there. @throws MeshError as `Network.request` and `Circuits.dial` */
  static async open(components: RelayComponents, relay: NodeId, target: NodeId): Promise<Route> {
    const { circuits, direct } = components;
    const options = { timeoutMs: RESERVE_TIMEOUT_MS };
    await askPeer(direct, relay, relayMethods["relay.prepare"], { peer: target }, options);
    const route = new Route(components, relay, await circuits.dial(relay, target));
    route.#idle.set(ROUTE_IDLE_MS);
    void route.#circuit.closed.then(() => route.#idle.cancel());
    return route;
  }

  private constructor(components: RelayComponents, relay: NodeId, circuit: Circuit) {
    this.relay = relay;
    this.#components = components;
    this.#circuit = circuit;
    this.#idle = new SingleTimer(components.clock, () => this.retire());
  }

  get isUsable(): boolean {
    return !this.#isRetired && this.#circuit.isResponding && this.#components.isLinked(this.relay);
  }

  /** Whether it broke while it was wanted, so that another relay should be tried first. */
  get hasFailed(): boolean {
    return !this.#isRetired && !this.isUsable;
  }

  /** Takes no more requests, and closes the circuit when those under way have ended. */
  retire(): void {
    this.#isRetired = true;
    if (this.#running === 0) this.#circuit.close();
  }

  /**
   * Sends a request once. A lost one is not repeated on another route, because it may have run.
   *
   * @throws MeshError as `Network.request`
   */
  async request(method: string, payload: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    this.#running++;
    this.#idle.set(ROUTE_IDLE_MS);
    try {
      return await this.#circuit.request(method, payload, options);
    } finally {
      if (--this.#running === 0 && this.#isRetired) this.#circuit.close();
    }
  }
}
