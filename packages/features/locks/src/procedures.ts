import type { FeatureContext, MeshContext } from "@pi-controller/feature";
import { type CallContext, type Implementation, implement, within } from "@pi-controller/procedures";
import { fieldError, MeshError } from "@pi-controller/schema";
import { acquireWithin, type ClusterLocks, type LockBackend } from "./backend.ts";
import {
  acquireLock,
  type Grant,
  getLock,
  listLocks,
  listVoters,
  releaseLock,
  renewLock,
  resetVoters,
  revokeLock,
  type Voters,
} from "./contract/index.ts";
import { MAX_HOLDER_LENGTH, RESERVED_PREFIX } from "./limits.ts";
import type { Lease } from "./locks.ts";
import type { manifest } from "./manifest.ts";

interface ProcedureComponents extends Pick<MeshContext<typeof manifest>, "clock" | "events" | "nodes"> {
  readonly mesh: LockBackend;
  readonly clusterLocks?: ClusterLocks | undefined;
  readonly confirm: FeatureContext["confirm"];
  readonly voters: () => Promise<Voters>;
  readonly resetVoters: () => Promise<Voters>;
}

export function lockProcedures(components: ProcedureComponents): readonly Implementation[] {
  const { clock, clusterLocks, confirm, events, mesh, nodes } = components;

  function backendOf(cluster: string | undefined, call: CallContext): LockBackend {
    if (cluster === undefined) return mesh;
    if (clusterLocks === undefined)
      throw new MeshError("UNIMPLEMENTED", "This node does not support locks in clusters");
    return clusterLocks(cluster, call);
  }

  return [
    implement(listLocks, async ({ cluster }, call) => ({
      items: [...(await backendOf(cluster, call).list())],
    })),
    implement(
      getLock,
      async ({ cluster, name }, call) => (await backendOf(cluster, call).get(name)) ?? notHeld(name),
    ),
    implement(acquireLock, async ({ cluster, holder, name, ttlMs, waitMs }, call) => {
      const arrivedMs = clock.monotonic();
      requireUnreserved(name);
      const backend = backendOf(cluster, call);
      // The dispatcher's deadline is off for this procedure, because it would not allow for the wait.
      const timeoutMs = waitMs + call.timeoutMs;
      const request = { name, ttlMs, waitMs, holder: holderText(call, holder) };
      const lease = await acquireWithin(clock, timeoutMs, backend, request);
      if (lease !== undefined) return grantOf(lease, arrivedMs);
      const leftMs = Math.max(arrivedMs + timeoutMs - clock.monotonic(), 0);
      const held = await within(clock, leftMs, "Reading the lock", backend.get(name)).catch(() => undefined);
      const isVisible = call.requester.refusal({ verb: "get", resource: "locks", name }) === undefined;
      throw new MeshError(
        "ABORTED",
        `Lock ${name} is held by ${(isVisible && held?.holder) || "someone else"}`,
        { reason: "LOCK_HELD" },
      );
    }),
    implement(renewLock, async ({ cluster, lease: id, name }, call) => {
      const arrivedMs = clock.monotonic();
      requireUnreserved(name);
      const lease = await backendOf(cluster, call).renew({ name, id });
      if (lease !== undefined) return grantOf(lease, arrivedMs);
      throw new MeshError("ABORTED", `The lease on lock ${name} has expired, or was released or revoked`, {
        reason: "LEASE_ENDED",
      });
    }),
    implement(releaseLock, ({ cluster, lease: id, name }, call) => {
      requireUnreserved(name);
      return backendOf(cluster, call).release({ name, id });
    }),
    implement(revokeLock, async ({ cluster, name }, call) => {
      const held = (await backendOf(cluster, call).revoke(name)) ?? notHeld(name);
      const data = {
        name,
        holder: held.holder,
        token: held.token,
        ...(cluster !== undefined && { cluster }),
      };
      events.emit("locks.lease.revoked", { node: nodes.self, data, correlationId: call.correlationId });
      return held;
    }),
    implement(listVoters, () => components.voters()),
    implement(resetVoters, async ({ password }, call) => {
      await confirm(password, call);
      return components.resetVoters();
    }),
  ];
}

/** The caller sent its request before it arrived, so counting from then errs on the safe side. */
function grantOf({ id, name, token, ttlMs, validUntilMs }: Lease, arrivedMs: number): Grant {
  return { name, lease: id, token, ttlMs, validForMs: Math.floor(validUntilMs - arrivedMs) };
}

function holderText({ requester }: CallContext, description = ""): string {
  const text = description === "" ? requester.userName : `${requester.userName} (${description})`;
  return text.slice(0, MAX_HOLDER_LENGTH);
}

function requireUnreserved(name: string): void {
  if (!name.startsWith(RESERVED_PREFIX)) return;
  throw fieldError(
    "Invalid lock name",
    "name",
    `must not start with ${RESERVED_PREFIX}, which is reserved for jobs`,
  );
}

function notHeld(name: string): never {
  throw new MeshError("NOT_FOUND", `Nobody holds lock ${name}`);
}
