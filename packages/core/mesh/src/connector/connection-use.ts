import type { Clock } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { Network } from "../network.ts";

export interface ConnectionUse {
  /** The same network, but its requests in either direction count as use. */
  readonly network: Network;
  /** When the last such request ended, in monotonic ms; now, while one is running. */
  lastUsedMs(peer: NodeId): number;
}

/**
 * Tracks which connections are in use, so that the connector keeps them. Probes and periodic exchanges must bypass it: they
 * pick any connected peer, and would keep every connection open.
 */
export function connectionUse(network: Network, clock: Pick<Clock, "monotonic">): ConnectionUse {
  const uses = new Map<NodeId, { running: number; endedMs: number }>();

  async function using<T>(peer: NodeId, request: () => Promise<T>): Promise<T> {
    const use = uses.get(peer) ?? { running: 0, endedMs: 0 };
    uses.set(peer, use);
    use.running++;
    try {
      return await request();
    } finally {
      use.running--;
      use.endedMs = clock.monotonic();
    }
  }

  const counted: Pick<Network, "handle" | "request"> = {
    request: (peer, ...rest) => using(peer, () => network.request(peer, ...rest)),
    handle: (method, handler) =>
      network.handle(method, (request) => using(request.from, () => handler(request))),
  };
  return {
    network: new Proxy(network, {
      get(target, name) {
        if (name === "request" || name === "handle") return counted[name];
        const value: unknown = Reflect.get(target, name);
        return typeof value === "function" ? value.bind(target) : value;
      },
    }),
    lastUsedMs(peer) {
      const { endedMs = Number.NEGATIVE_INFINITY, running = 0 } = uses.get(peer) ?? {};
      return running > 0 ? clock.monotonic() : endedMs;
    },
  };
}
