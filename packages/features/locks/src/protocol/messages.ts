// Peer-to-peer lock messages; see docs/internals/protocol/locks.md. Times are durations, because clocks are never compared.
import { peerMethod } from "@pi-controller/mesh";
import * as z from "zod";
import { leaseIdSchema, lockNameSchema } from "../contract/index.ts";
import { MAX_HOLDER_LENGTH, MAX_NOTE_BYTES, MAX_TTL_MS } from "../limits.ts";
import { LOCKS_METHOD } from "./names.ts";
import { randomIdSchema, setIdSchema, voterSetSchema } from "./voter-set.ts";

const name = lockNameSchema;
const id = leaseIdSchema;
const token = z.int().nonnegative();
const durationMs = z.number().nonnegative();
/** Leaves room for the drift allowance, which every handover adds again. */
const remainingMs = durationMs.max(2 * MAX_TTL_MS);
const empty = z.object({});
const result = <const Result extends string, Shape extends z.ZodRawShape>(value: Result, shape: Shape) =>
  z.object({ result: z.literal(value), ...shape });

export const termsSchema = z.object({
  id,
  token,
  holder: z.string().max(MAX_HOLDER_LENGTH),
  ttlMs: z.int().min(1).max(MAX_TTL_MS),
});
/** The terms of a voter's promise. */
export type Terms = z.infer<typeof termsSchema>;

const promiseSchema = termsSchema.extend({ name, remainingMs, isRenewable: z.boolean() });
export type PromiseReport = z.infer<typeof promiseSchema>;
const publicPromiseSchema = promiseSchema.omit({ id: true });
export type PublicPromise = z.infer<typeof publicPromiseSchema>;

export const noteSchema = z.object({
  text: z.string().max(MAX_NOTE_BYTES),
  /** The writer's token, its peer's boot epoch and a counter, compared in this order. */
  version: z.tuple([token, z.int(), z.int()]),
});
export type Note = z.infer<typeof noteSchema>;
const note = noteSchema.optional();

const snapshotSchema = z.object({
  /** No token above it was promised. */
  highestToken: token,
  /** How long promises that are missing here may still be valid. */
  recoveryMs: remainingMs,
  promises: z.array(promiseSchema),
  notes: z.array(noteSchema.extend({ name, keepMs: durationMs })),
});
/** The state that a voter hands over to its successors. */
export type Snapshot = z.infer<typeof snapshotSchema>;

export const ballotSchema = z.object({ round: z.int().min(1), proposer: randomIdSchema });
export type Ballot = z.infer<typeof ballotSchema>;
export const proposalSchema = z.object({ ballot: ballotSchema, next: voterSetSchema });
export type Proposal = z.infer<typeof proposalSchema>;

export const progressSchema = z.object({ store: randomIdSchema, run: randomIdSchema, writes: z.int() });
/** The number of durable writes that a store made during one run of its peer. Used to detect a disk rollback. */
export type Progress = z.infer<typeof progressSchema>;

/** Operations on one lock, or all. Only a voter of the request's set answers them. */
const lockOperations = {
  acquire: {
    request: termsSchema.extend({ name, isWaiting: z.boolean() }),
    reply: z.discriminatedUnion("result", [
      result("promised", { note }),
      result("held", { token, remainingMs }),
      result("stale", { token }),
      result("recovering", { remainingMs }),
      result("full", {}),
    ]),
  },
  renew: {
    request: z.object({ name, id }),
    reply: z.discriminatedUnion("result", [
      result("renewed", { terms: termsSchema, note }),
      result("vacant", { highestToken: token }),
      result("refused", {}),
    ]),
  },
  adopt: { request: termsSchema.extend({ name, highestToken: token }), reply: empty },
  release: { request: z.object({ name, id }), reply: empty },
  revoke: { request: z.object({ name, token }), reply: empty },
  setNote: {
    request: z.object({
      name,
      id,
      text: noteSchema.shape.text,
      sequence: z.tuple([z.int(), z.int()]),
      keepMs: durationMs,
    }),
    reply: z.object({ result: z.enum(["stored", "refused", "full"]) }),
  },
  read: {
    request: z.object({ name: name.optional() }),
    reply: z.object({ promises: z.array(publicPromiseSchema), note, isRecovering: z.boolean() }),
  },
};

/** Operations on the voter set. */
const setOperations = {
  status: {
    request: empty,
    reply: z.object({
      store: randomIdSchema.optional(),
      isSeated: z.boolean(),
      recoveryMs: remainingMs,
    }),
  },
  survey: {
    request: z.object({ oldest: z.string().max(128) }),
    reply: z.object({ hasMetOldest: z.boolean() }),
  },
  /** From a voter that has just started. The reply has its progress, as it last reported it to the receiver. */
  witness: { request: empty, reply: z.object({ seen: progressSchema.optional() }) },
  enlist: { request: empty, reply: z.object({ store: randomIdSchema }) },
  prepare: {
    request: z.object({ ballot: ballotSchema }),
    reply: z.object({ promised: ballotSchema, accepted: proposalSchema.optional() }),
  },
  accept: { request: proposalSchema, reply: z.object({ promised: ballotSchema }) },
  seal: {
    request: z.object({ next: voterSetSchema }),
    reply: z.object({ isSuccessor: z.boolean(), snapshot: snapshotSchema }),
  },
  install: { request: z.object({ next: voterSetSchema, snapshot: snapshotSchema }), reply: empty },
};

export const operations = {
  ...lockOperations,
  ...setOperations,
  /** From a voter to a peer that waits for this lock. */
  wake: { request: z.object({ name }), reply: empty },
  /** From a voter of a set that was replaced without a handover, to all members: how long its leases may still be valid. */
  concede: { request: z.object({ set: voterSetSchema, remainingMs, highestToken: token }), reply: empty },
};
export type Operation = keyof typeof operations;
export type RequestOf<Op extends Operation> = z.infer<(typeof operations)[Op]["request"]>;
export type ReplyOf<Op extends Operation> = z.infer<(typeof operations)[Op]["reply"]>;

const requestEnvelopeSchema = z.object({
  operation: z.string().max(32),
  /** The set that the sender considers current. */
  set: setIdSchema.optional(),
  /** The receiver's progress, as it last reported it to the sender. */
  seen: progressSchema.optional(),
  body: z.unknown(),
});
export type RequestEnvelope = z.infer<typeof requestEnvelopeSchema>;

const replyEnvelopeSchema = z.object({
  /** Sent instead of a body if the receiver knows a newer set than the sender. */
  newer: voterSetSchema.optional(),
  progress: progressSchema.optional(),
  /** Also missing if the receiver has no state for the request's set. */
  body: z.unknown().optional(),
});
export type ReplyEnvelope = z.infer<typeof replyEnvelopeSchema>;

export const locksMethod = peerMethod({
  name: LOCKS_METHOD,
  input: requestEnvelopeSchema,
  output: replyEnvelopeSchema,
});
