import * as z from "zod";
import { passwordSchema, piLoginSchema, setupCodeSchema } from "./credentials.ts";
import {
  countSchema,
  multiaddrTextSchema,
  nodeIdSchema,
  nodeNameSchema,
  timestampSchema,
  typedLabelsSchema,
} from "./primitives.ts";

const labelSchema = z.string().max(100, "must have at most 100 characters");

/** A node that asks to join the mesh. */
export const pendingNodeSchema = z.object({
  id: nodeIdSchema,
  name: z.string(),
  /** The node's own page shows the same fingerprint, so that people can compare them. */
  fingerprint: z.string(),
  addresses: z.array(multiaddrTextSchema),
  /** The MAC addresses that the node has announced. */
  macAddresses: z.array(z.string()).exactOptional(),
  /** True if the node says that the Pi's own user and password can approve it. */
  acceptsLogin: z.boolean().exactOptional(),
  /** The id of the join token that the node claims to have. */
  joinToken: z.string().nullable(),
  foundAt: timestampSchema,
  /** Why the last attempt to admit the node failed, such as an expired token. */
  problem: z.string().nullable(),
});
export type PendingNode = z.infer<typeof pendingNodeSchema>;
export const pendingNodeListSchema = z.object({ items: z.array(pendingNodeSchema) });
export type PendingNodeList = z.infer<typeof pendingNodeListSchema>;

/** Body of `POST /api/v2/pending-nodes`: looks for a pending node where multicast does not reach. */
export const pendingNodeLookupSchema = z.strictObject({
  address: z
    .string("enter an address")
    .min(1, "enter an address")
    .max(512)
    .describe(
      "Host name or IP address of the new node, optionally with its mesh port; the URL of its page; or a multiaddr",
    ),
});
export type PendingNodeLookup = z.infer<typeof pendingNodeLookupSchema>;

/** Body of `POST /api/v2/pending-nodes/{id}/approve`. */
export const approvalSchema = z.strictObject({
  code: setupCodeSchema.describe("The node's set-up code"),
  name: nodeNameSchema.optional().describe("Name to give the node"),
  labels: typedLabelsSchema.optional().describe("Labels of the node"),
  password: passwordSchema,
});
export type Approval = z.infer<typeof approvalSchema>;

/** Body of `POST /api/v2/pending-nodes/{id}/approve-with-login`. */
export const loginApprovalSchema = piLoginSchema.extend(approvalSchema.omit({ code: true }).shape);
export type LoginApproval = z.infer<typeof loginApprovalSchema>;

export const joinTokenRequestSchema = z.strictObject({
  label: labelSchema.optional().describe("Name of the token"),
  labels: typedLabelsSchema.optional().describe("Labels for each node that joins with it"),
  expiresInHours: countSchema(8_760, " of hours").describe("How long it stays valid"),
  uses: countSchema(10_000).describe("How many nodes may join with it"),
  password: passwordSchema,
});
export type JoinTokenRequest = z.infer<typeof joinTokenRequestSchema>;
export const joinTokenViewSchema = z.object({
  id: z.string(),
  label: z.string(),
  /** What it gives each node that joins with it. Left out if there are none. */
  labels: z.record(z.string(), z.string()).exactOptional(),
  createdAt: timestampSchema,
  createdBy: z.string(),
  expiresAt: timestampSchema,
  uses: z.int(),
  used: z.int(),
  state: z.enum(["valid", "used-up", "expired", "revoked"]),
});
export type JoinTokenView = z.infer<typeof joinTokenViewSchema>;
export const joinTokenListSchema = z.object({ items: z.array(joinTokenViewSchema) });
export const newJoinTokenSchema = joinTokenViewSchema.extend({ token: z.string() });
export type NewJoinToken = z.infer<typeof newJoinTokenSchema>;

/** Programs for 0.4.0 send it. */
export const planIdSchema = z
  .string()
  .regex(/^[0-9a-f]{24}$/, "must be the id of a removal's plan")
  .optional()
  .describe("Has no effect, because a removal takes nothing over");

/** Body of `POST /api/v2/nodes/{id}/revoke`. */
export const revocationRequestSchema = z.strictObject({
  reason: z
    .string()
    .max(200, "must have at most 200 characters")
    .optional()
    .describe("Why you are doing this, for others to read"),
  stolen: z
    .boolean()
    .optional()
    .describe("Its card was stolen: end its API tokens, and put what was set up through it up for review"),
  retired: z.boolean().optional().describe("The opposite of stolen, and the default"),
  planId: planIdSchema,
  password: passwordSchema,
});
export type RevocationRequest = z.infer<typeof revocationRequestSchema>;

/**
 * Body of `POST /api/v2/enrolment/knock`: a join request from a node that has a join token but is out of multicast
 * range. It needs no login and contains no secret. If the signature is valid, the member dials the node.
 */
export const enrolmentKnockSchema = z.strictObject({
  node: nodeIdSchema,
  name: nodeNameSchema,
  joinToken: z.string().regex(/^[a-z0-9]{16}$/, "must be the id of a join token"),
  /** Where the node listens. */
  addresses: z
    .array(multiaddrTextSchema)
    .min(1, "enter an address")
    .max(16, "must have at most 16 addresses"),
  /** By the node's clock, which may be wrong. Only a node's latest request counts. */
  at: timestampSchema,
  /** The join token's Ed25519 signature over the other fields, in base64url. */
  signature: z.string().max(128),
});
export type EnrolmentKnock = z.infer<typeof enrolmentKnockSchema>;

/**
 * Query of `GET /api/v2/enrolment/revocation`, with which a node that all members refuse asks whether it was revoked.
 * It needs no login.
 */
export const revocationQuestionSchema = z.strictObject({
  node: nodeIdSchema,
  /** The node's Ed25519 signature in base64url. It only proves that the node itself is asking. */
  signature: z.string().regex(/^[A-Za-z0-9_-]{86}$/, "must be 64 bytes in base64url"),
});
export type RevocationQuestion = z.infer<typeof revocationQuestionSchema>;

/** Takes a node to the mesh that replaces its own after a theft. Only that node can open it. */
export const moveTicketSchema = z.object({
  /** The node's id in its former mesh. */
  node: nodeIdSchema,
  box: z.object({ encapsulated: z.base64url().max(64), sealed: z.base64url().max(1_024) }),
  /** By the former mesh's authority. */
  signature: z.base64url().max(128),
});
export type MoveTicket = z.infer<typeof moveTicketSchema>;

/** The signed statements that prove that the node was revoked or has left. Empty if neither is known. */
export const revocationAnswerSchema = z.object({
  /** The node that asked verifies them itself: see docs/internals/protocol/statements.md. */
  envelopes: z
    .array(
      z.object({
        statement: z.string().max(60_000),
        signatures: z.array(z.object({ by: z.looseObject({ kind: z.string() }), value: z.string() })).max(3),
      }),
    )
    .max(2),
  /** True if the signature is valid but the mesh has no such node. Omitted otherwise. */
  isUnknown: z.literal(true).optional(),
  /** Present if this mesh has replaced that of the node, and expects it. */
  ticket: moveTicketSchema.optional(),
});
export type RevocationAnswer = z.infer<typeof revocationAnswerSchema>;
