import { randomUUID } from "node:crypto";
import type { ClusterAccess } from "@pi-controller/kube";
import type { CallContext, Procedures } from "@pi-controller/procedures";
import { type Clock, sleep } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { LockBackend } from "../backend.ts";
import type { HeldLock } from "../contract/index.ts";
import type { AcquireRequest, Lease, LeaseKey } from "../locks.ts";
import {
  acquireOnServer,
  getOnServer,
  listOnServer,
  releaseOnServer,
  renewOnServer,
  revokeOnServer,
} from "./procedures.ts";

const POLL_MS = 500;
/** The share of a TTL that the holder gives up, in case its clock runs slower than a server's. */
const DRIFT_ALLOWANCE = 0.01;

export interface ClusterBackendComponents {
  readonly clock: Clock;
  readonly calls: Pick<Procedures, "call">;
  readonly clusters: Pick<ClusterAccess, "askServer">;
}

type Target = { readonly node: NodeId; readonly cluster: string };

/** One caller's access to the locks of a cluster, from any node. */
export class ClusterBackend implements LockBackend {
  readonly #components: ClusterBackendComponents;
  readonly #cluster: string;
  readonly #call: CallContext;

  constructor(components: ClusterBackendComponents, cluster: string, call: CallContext) {
    this.#components = components;
    this.#cluster = cluster;
    // Half of the deadline is left for another server.
    this.#call = { ...call, timeoutMs: call.timeoutMs / 2 };
  }

  async acquire({ holder, name, signal, ttlMs, waitMs }: AcquireRequest): Promise<Lease | undefined> {
    const { calls, clock } = this.#components;
    const id = randomUUID();
    const giveUpMs = clock.monotonic() + waitMs;
    for (;;) {
      const lease = await this.#askForLease(id, (target) =>
        calls.call(acquireOnServer, { ...target, name, id, ttlMs, holder }, this.#call),
      );
      const leftMs = giveUpMs - clock.monotonic();
      if (lease !== undefined || leftMs <= 0) return lease;
      await sleep(clock, Math.min(POLL_MS, leftMs), signal);
    }
  }

  renew({ id, name }: LeaseKey): Promise<Lease | undefined> {
    const { calls } = this.#components;
    return this.#askForLease(id, (target) => calls.call(renewOnServer, { ...target, name, id }, this.#call));
  }

  async release({ id, name }: LeaseKey): Promise<void> {
    const { calls } = this.#components;
    await this.#ask((target) => calls.call(releaseOnServer, { ...target, name, id }, this.#call));
  }

  async revoke(name: string): Promise<HeldLock | undefined> {
    const { calls } = this.#components;
    return (
      (await this.#ask((target) => calls.call(revokeOnServer, { ...target, name }, this.#call))) ?? undefined
    );
  }

  async get(name: string): Promise<HeldLock | undefined> {
    const { calls } = this.#components;
    return (
      (await this.#ask((target) => calls.call(getOnServer, { ...target, name }, this.#call))) ?? undefined
    );
  }

  list(): Promise<readonly HeldLock[]> {
    return this.#ask((target) => this.#components.calls.call(listOnServer, target, this.#call));
  }

  #ask<T>(send: (target: Target) => Promise<T>): Promise<T> {
    const cluster = this.#cluster;
    return this.#components.clusters.askServer(cluster, (node) => send({ node, cluster }));
  }

  /** The lease counts from before the request, which is earlier than any server can start timing it. */
  #askForLease(id: string, send: (target: Target) => Promise<HeldLock | null>): Promise<Lease | undefined> {
    return this.#ask(async (target) => {
      const sentMs = this.#components.clock.monotonic();
      const held = await send(target);
      if (held === null) return undefined;
      const { name, token, ttlMs } = held;
      return { name, id, token, ttlMs, validUntilMs: sentMs + ttlMs * (1 - DRIFT_ALLOWANCE) };
    });
  }
}
