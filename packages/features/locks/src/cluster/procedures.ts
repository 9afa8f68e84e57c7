// Internal procedures that carry a user's request to a server of the cluster. Each needs the same right as the public one.
import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import {
  acquireLock,
  getLock,
  heldLockSchema,
  leaseIdSchema,
  listLocks,
  lockNameSchema,
  releaseLock,
  renewLock,
  revokeLock,
  ttlSchema,
} from "../contract/index.ts";
import { MAX_HOLDER_LENGTH } from "../limits.ts";

const serverInput = z.strictObject({ node: nodeIdSchema, cluster: z.string().max(128) });
const lockInput = serverInput.extend({ name: lockNameSchema });
const leaseInput = lockInput.extend({ id: leaseIdSchema });
const onServer = { at: ({ node }: { readonly node: string }) => node, isPart: true } as const;

export const acquireOnServer = procedure({
  ...onServer,
  name: "cluster-locks.acquire",
  summary: "Try once to acquire a lock in this server's cluster",
  input: leaseInput.extend({ ttlMs: ttlSchema, holder: z.string().max(MAX_HOLDER_LENGTH) }),
  output: heldLockSchema.nullable(),
  right: acquireLock.right,
});

export const renewOnServer = procedure({
  ...onServer,
  name: "cluster-locks.renew",
  summary: "Extend a lease in this server's cluster",
  input: leaseInput,
  output: heldLockSchema.nullable(),
  right: renewLock.right,
});

export const releaseOnServer = procedure({
  ...onServer,
  name: "cluster-locks.release",
  summary: "Release a lock in this server's cluster",
  input: leaseInput,
  output: z.null(),
  right: releaseLock.right,
});

export const revokeOnServer = procedure({
  ...onServer,
  name: "cluster-locks.revoke",
  summary: "Revoke a lock in this server's cluster",
  input: lockInput,
  output: heldLockSchema.nullable(),
  right: revokeLock.right,
});

export const getOnServer = procedure({
  ...onServer,
  name: "cluster-locks.get",
  summary: "Show who holds a lock in this server's cluster",
  input: lockInput,
  output: heldLockSchema.nullable(),
  right: getLock.right,
});

export const listOnServer = procedure({
  ...onServer,
  name: "cluster-locks.list",
  summary: "List the locks that are held in this server's cluster",
  input: serverInput,
  output: z.array(heldLockSchema),
  right: listLocks.right,
});
