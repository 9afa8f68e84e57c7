import { type Clock, urlHost } from "@pi-controller/runtime";
import { type MembershipState, MeshError } from "@pi-controller/schema";
import { NotDelivered } from "../call.ts";
import { rotated } from "../routing.ts";
import type { Endpoint } from "./endpoint-watch.ts";

export interface Connections {
  /** Closes them once their calls have finished. */
  close(): void;
  /** Fails their calls now. Later calls connect again. */
  destroy(): void;
}

export interface PoolComponents<Client extends Connections> {
  readonly clock: Pick<Clock, "monotonic">;
  readonly createClient: (endpoint: Endpoint) => Client;
}

export interface PoolCall {
  /** Calls at a time for each replica. */
  readonly maxConcurrency: number | undefined;
  /** The membership state of the node with this Kubernetes name. */
  readonly stateOf: (nodeName: string) => MembershipState;
  readonly signal: AbortSignal;
}

interface Replica<Client> {
  readonly endpoint: Endpoint;
  readonly client: Client;
  inFlight: number;
  /** A replica that refused a connection is used only as a last resort until this time. */
  avoidedUntilMs: number;
}

/** Calls of one function that may wait for a free replica. */
export const MAX_WAITING = 128;
const AVOIDED_MS = 5_000;
const MAX_ATTEMPTS = 3;

/** Balances one function's calls over its replicas: each goes to the healthy one with the fewest calls in flight. */
export class ReplicaPool<Client extends Connections> {
  readonly #components: PoolComponents<Client>;
  /** By address. */
  readonly #replicas = new Map<string, Replica<Client>>();
  /** In order of arrival. Each function tries to take a replica, and removes itself once it is done waiting. */
  readonly #waiting = new Set<() => void>();
  #turn = 0;

  constructor(components: PoolComponents<Client>) {
    this.#components = components;
  }

  setEndpoints(endpoints: readonly Endpoint[]): void {
    const wanted = new Map(
      endpoints.map((endpoint) => [`${urlHost(endpoint.host)}:${endpoint.port}`, endpoint]),
    );
    let hasChanged = false;
    for (const [address, { client }] of this.#replicas) {
      if (wanted.has(address)) continue;
      client.close();
      this.#replicas.delete(address);
      hasChanged = true;
    }
    for (const [address, endpoint] of wanted) {
      if (this.#replicas.has(address)) continue;
      const client = this.#components.createClient(endpoint);
      this.#replicas.set(address, { endpoint, client, inFlight: 0, avoidedUntilMs: -Infinity });
      hasChanged = true;
    }
    if (hasChanged) this.#wake();
  }

  /** Fails the calls to a node that is down, which would otherwise wait for their deadline. */
  abandonNode(nodeName: string): void {
    for (const { client, endpoint } of this.#replicas.values())
      if (endpoint.nodeName === nodeName) client.destroy();
    this.#wake();
  }

  close(): void {
    for (const { client } of this.#replicas.values()) client.destroy();
    this.setEndpoints([]);
  }

  /**
   * Runs `send` against a replica, and against another one if it throws NotDelivered.
   *
   * @throws NotDelivered; MeshError RESOURCE_EXHAUSTED if too many calls wait; the signal's reason; the error of `send`
   */
  async run<T>(call: PoolCall, send: (client: Client) => Promise<T>): Promise<T> {
    const tried = new Set<Replica<Client>>();
    let failure: NotDelivered | undefined;
    while (tried.size < MAX_ATTEMPTS) {
      const replica = await this.#acquire(call, tried);
      if (replica === undefined) break;
      try {
        return await send(replica.client);
      } catch (error) {
        if (!(error instanceof NotDelivered)) throw error;
        replica.avoidedUntilMs = this.#components.clock.monotonic() + AVOIDED_MS;
        tried.add(replica);
        failure = error;
      } finally {
        replica.inFlight -= 1;
        this.#wake();
      }
    }
    throw failure ?? new NotDelivered("it has no ready replica");
  }

  /** @returns undefined if there is no replica to try */
  async #acquire(call: PoolCall, tried: ReadonlySet<Replica<Client>>): Promise<Replica<Client> | undefined> {
    const { signal } = call;
    signal.throwIfAborted();
    const first = this.#take(call, tried);
    if (first !== "busy") return first;
    if (this.#waiting.size >= MAX_WAITING) {
      const message = `All replicas are at their max_concurrency, and ${MAX_WAITING} calls are waiting`;
      throw new MeshError("RESOURCE_EXHAUSTED", message, { retryAfterMs: 1_000 });
    }
    return new Promise((resolve, reject) => {
      const onAbort = (): void => {
        this.#waiting.delete(retry);
        reject(signal.reason as Error);
      };
      const retry = (): void => {
        const replica = this.#take(call, tried);
        if (replica === "busy") return;
        this.#waiting.delete(retry);
        signal.removeEventListener("abort", onAbort);
        resolve(replica);
      };
      this.#waiting.add(retry);
      signal.addEventListener("abort", onAbort, { once: true });
    });
  }

  #take(
    { maxConcurrency = Infinity, stateOf }: PoolCall,
    tried: ReadonlySet<Replica<Client>>,
  ): Replica<Client> | "busy" | undefined {
    const nowMs = this.#components.clock.monotonic();
    const nodeState = ({ endpoint: { nodeName } }: Replica<Client>): MembershipState =>
      nodeName === undefined ? "alive" : stateOf(nodeName);
    // The pods of a node whose peer has left, as for an upgrade, may well be running.
    const possible = [...this.#replicas.values()].filter(
      (each) => !tried.has(each) && nodeState(each) !== "dead",
    );
    const healthy = possible.filter((each) => nodeState(each) === "alive" && each.avoidedUntilMs <= nowMs);
    const [least] = rotated(healthy.length > 0 ? healthy : possible, this.#turn).sort(
      (a, b) => a.inFlight - b.inFlight,
    );
    if (least === undefined) return undefined;
    // Behind an ingress, Knative enforces the limit.
    if (least.endpoint.nodeName !== undefined && least.inFlight >= maxConcurrency) return "busy";
    this.#turn += 1;
    least.inFlight += 1;
    return least;
  }

  #wake(): void {
    for (const retry of this.#waiting) retry();
  }
}
