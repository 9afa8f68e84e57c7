import type { Clock } from "@pi-controller/runtime";
import type { MeshError } from "@pi-controller/schema";
import type { AddressBook } from "../address-book.ts";
import type { ConnectionGater, Introduction } from "../gating/ports.ts";
import type { Gossip, Network } from "../network.ts";
import type { Circuits } from "../relay/ports.ts";

export interface ContractPeer {
  readonly network: Network;
  readonly gossip: Gossip;
  readonly circuits: Circuits;
  readonly addressBook: AddressBook;
}

/** A peer's admission settings. */
export interface ContractTrust {
  readonly gater?: ConnectionGater;
  readonly introduction?: Introduction;
  readonly networkKey?: Uint8Array;
}

/** What the suite needs from an adapter. */
export interface ContractMesh {
  readonly clock: Clock;
  /** Creates a peer without starting it. Without a gater, it allows all peers. */
  createPeer(trust?: ContractTrust): Promise<ContractPeer>;
  /** Advances real or virtual time. */
  passTime(durationMs: number): Promise<void>;
  /** An address that refuses connections. */
  refusingAddress(): Promise<string>;
  /** An address that accepts connections and never responds. */
  silentAddress(): Promise<string>;
  /** Releases the remaining resources. */
  close(): Promise<void>;
}

export const TIMEOUT_MS = 30_000;
const STEP_MS = 5;
export const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
export const bytes = (content: string) => new TextEncoder().encode(content);
export const NOTHING = new Uint8Array();

export function dial(from: ContractPeer, to: ContractPeer) {
  return from.network.dial({ peer: to.network.self }, TIMEOUT_MS);
}

export function ask(
  from: ContractPeer,
  to: ContractPeer,
  method: string,
  payload = NOTHING,
  options: { timeoutMs?: number; signal?: AbortSignal } = {},
): Promise<Uint8Array> {
  return from.network.request(to.network.self, method, payload, { timeoutMs: TIMEOUT_MS, ...options });
}

/** Registers a handler that ends only when aborted, and counts its starts and aborts. */
export function handleForEver(peer: ContractPeer, method: string): { started: number; count: number } {
  const seen = { started: 0, count: 0 };
  peer.network.handle(method, ({ signal }) => {
    seen.started++;
    return new Promise((_, reject) => {
      signal.addEventListener("abort", () => {
        seen.count++;
        reject(signal.reason as Error);
      });
    });
  });
  return seen;
}

/** Publishes until `from` reaches all of `to`, because an overlay takes a moment to form. */
export async function gossipReaches(
  mesh: ContractMesh,
  from: ContractPeer,
  to: ContractPeer[],
): Promise<void> {
  const reached = new Set<ContractPeer>();
  const subscriptions = to.map((peer) => peer.gossip.subscribe("test.warm-up", () => reached.add(peer)));
  for (let attempt = 0; reached.size < to.length; attempt++) {
    if (attempt > 200) throw new Error("Gossip did not reach the peers");
    await settle(mesh, from.gossip.publish("test.warm-up", bytes(String(attempt))));
    await mesh.passTime(50);
  }
  for (const unsubscribe of subscriptions) unsubscribe();
}

export async function settle<T>(mesh: ContractMesh, promise: Promise<T>): Promise<T> {
  const state = { settled: false };
  const watched = promise.finally(() => {
    state.settled = true;
  });
  // The caller still sees the error. This only prevents an unhandled rejection in the meantime.
  watched.catch(() => undefined);
  for (let step = 0; !state.settled && step < 20_000; step++) await mesh.passTime(STEP_MS);
  if (!state.settled) throw new Error("a promise did not settle");
  return watched;
}

export async function errorOf(mesh: ContractMesh, promise: Promise<unknown>): Promise<MeshError> {
  try {
    await settle(mesh, promise);
  } catch (error) {
    return error as MeshError;
  }
  throw new Error("expected an error");
}

export async function until(mesh: ContractMesh, condition: () => boolean): Promise<void> {
  for (let step = 0; !condition(); step++) {
    if (step > 2_000) throw new Error("Timed out waiting for a condition");
    await mesh.passTime(STEP_MS);
  }
}
