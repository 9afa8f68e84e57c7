import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, passwordSchema } from "@pi-controller/schema";
import * as z from "zod";
import { DEFAULT_TTL_MS, MAX_HOLDER_LENGTH, MAX_TTL_MS, MAX_WAIT_MS, MIN_TTL_MS } from "../limits.ts";

export const lockNameSchema = z
  .string()
  .regex(
    /^[A-Za-z0-9][A-Za-z0-9._:/-]{0,127}$/,
    "must be 1 to 128 letters, digits and . _ : / -, starting with a letter or digit",
  );
export const leaseIdSchema = z.string().regex(/^[A-Za-z0-9._-]{16,128}$/, "must be the id of a lease");
export const ttlSchema = z.int().min(MIN_TTL_MS).max(MAX_TTL_MS);

/** A lock and its holder. */
export const heldLockSchema = z.object({
  name: z.string(),
  holder: z.string(),
  /** The fencing token. */
  token: z.int(),
  ttlMs: z.int(),
  /** When the lock becomes free unless it is renewed. */
  expiresInMs: z.int(),
  /** The lease can no longer be renewed. */
  isRevoked: z.boolean(),
});
export type HeldLock = z.infer<typeof heldLockSchema>;

/** A lease on a lock, as its holder sees it. */
export const grantSchema = z.object({
  name: z.string(),
  /** The secret that renews and releases the lease. */
  lease: z.string(),
  /** The fencing token: higher than that of every earlier grant of this lock. */
  token: z.int(),
  ttlMs: z.int(),
  /** How long the lock is yours, counted from the moment when you sent the request. */
  validForMs: z.int(),
});
export type Grant = z.infer<typeof grantSchema>;

/** `joining`: it has not received the state yet. `recovering`: it waits for leases that it may have forgotten. */
export const voterStateSchema = z.enum(["ready", "recovering", "joining", "data lost", "unreachable"]);
export type VoterState = z.infer<typeof voterStateSchema>;

export const votersSchema = z.object({
  /** Rises with each change of the voters; 0 until locks are first used. */
  epoch: z.int(),
  items: z.array(
    z.object({
      id: nodeIdSchema,
      name: z.string(),
      state: voterStateSchema,
      /** The node's label `site`, if it has one. */
      site: z.string().optional(),
    }),
  ),
  /** Whether a majority can grant locks now. */
  isAvailable: z.boolean(),
  /** How many more voters can fail before locks stop working. */
  toleratedFailures: z.int(),
  /** The state in a sentence or two, with advice. */
  summary: z.string(),
});
export type Voters = z.infer<typeof votersSchema>;

const name = lockNameSchema.describe("The name of the lock");
const lease = leaseIdSchema.describe("The lease, as returned when the lock was acquired");
const cluster = z
  .string()
  .min(1)
  .max(128)
  .optional()
  .describe("Keep the lock in a Kubernetes Lease of this cluster");
const path = "/api/v2/locks";

export const listLocks = procedure({
  name: "locks.list",
  summary: "List the locks that are held",
  input: z.strictObject({ cluster }),
  output: z.object({ items: z.array(heldLockSchema) }),
  right: { verb: "list", resource: "locks" },
  errors: ["UNAVAILABLE"],
  http: { method: "GET", path },
});

export const getLock = procedure({
  name: "locks.get",
  summary: "Show who holds a lock",
  input: z.strictObject({ name, cluster }),
  output: heldLockSchema,
  right: { verb: "get", resource: "locks", name: "name" },
  errors: ["NOT_FOUND", "UNAVAILABLE"],
  meanings: { NOT_FOUND: "Nobody holds the lock" },
  http: { method: "GET", path: `${path}/{name}` },
});

export const acquireLock = procedure({
  name: "locks.acquire",
  summary: "Acquire a lock",
  description: "Renew the lease well before `validForMs` has passed, and stop working if that fails.",
  input: z.strictObject({
    name,
    ttlMs: ttlSchema.default(DEFAULT_TTL_MS).describe("How long the lease lasts unless it is renewed"),
    waitMs: z
      .int()
      .min(0)
      .max(MAX_WAIT_MS)
      .default(0)
      .describe("How long to wait while someone else holds the lock"),
    holder: z
      .string()
      .trim()
      .max(MAX_HOLDER_LENGTH / 2)
      .optional()
      .describe("Describes the holder; shown after your user name"),
    cluster,
  }),
  output: grantSchema,
  right: { verb: "create", resource: "locks", name: "name" },
  changes: "state",
  idempotency: "none",
  isUntimed: true,
  isFrequent: true,
  errors: ["ABORTED", "UNAVAILABLE"],
  meanings: {
    ABORTED: "Someone else holds the lock",
    UNAVAILABLE: "A majority of the lock voters is not available",
  },
  http: { method: "POST", path: `${path}/{name}/acquire` },
});

export const renewLock = procedure({
  name: "locks.renew",
  summary: "Extend a lease by its TTL",
  description: "Any node can renew a lease, whichever one granted it.",
  input: z.strictObject({ name, lease, cluster }),
  output: grantSchema,
  right: { verb: "update", resource: "locks", name: "name" },
  changes: "state",
  idempotency: "none",
  isFrequent: true,
  errors: ["ABORTED", "UNAVAILABLE"],
  meanings: { ABORTED: "The lease has ended", UNAVAILABLE: "The lease was not extended: try again" },
  http: { method: "POST", path: `${path}/{name}/renew` },
});

export const releaseLock = procedure({
  name: "locks.release",
  summary: "Release a lock that you hold",
  description: "Also succeeds if the lease has already ended.",
  input: z.strictObject({ name, lease, cluster }),
  output: z.null(),
  right: { verb: "update", resource: "locks", name: "name" },
  changes: "state",
  idempotency: "none",
  isFrequent: true,
  errors: ["UNAVAILABLE"],
  http: { method: "POST", path: `${path}/{name}/release` },
});

export const revokeLock = procedure({
  name: "locks.revoke",
  summary: "Revoke a lock from its holder",
  description:
    "The holder's next renewal fails. The lock becomes free when its lease has run out, so there are never two holders.",
  input: z.strictObject({ name, cluster }),
  output: heldLockSchema,
  returns: "The revoked lease",
  right: { verb: "revoke", resource: "locks", name: "name" },
  changes: "state",
  errors: ["NOT_FOUND", "UNAVAILABLE"],
  meanings: { NOT_FOUND: "Nobody holds the lock" },
  http: { method: "POST", path: `${path}/{name}/revoke` },
});

export const listVoters = procedure({
  name: "locks.voters",
  summary: "Show the nodes that grant locks, and how many of them may fail",
  input: z.strictObject({}),
  output: votersSchema,
  right: { verb: "list", resource: "locks" },
  http: { method: "GET", path: "/api/v2/lock-voters" },
});

export const resetVoters = procedure({
  name: "locks.reset-voters",
  summary: "Force a new set of voters after most of them are permanently lost",
  description:
    "All leases end, and grants resume after the longest possible TTL. If the missing voters are only cut off and still " +
    "running, both sides grant locks until they reconnect.",
  input: z.strictObject({ password: passwordSchema }),
  output: votersSchema,
  right: { verb: "update", resource: "lock-voters" },
  changes: "configuration",
  effect: "destructive",
  isUntimed: true,
  errors: ["FAILED_PRECONDITION", "UNAVAILABLE"],
  meanings: { FAILED_PRECONDITION: "A majority of the voters is still available" },
  http: { method: "POST", path: "/api/v2/lock-voters/reset" },
});
