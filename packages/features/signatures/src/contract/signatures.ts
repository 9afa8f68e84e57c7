import { procedure } from "@pi-controller/procedures/contract";
import { signatureProblemSchema, timestampSchema, userNameSchema } from "@pi-controller/schema";
import * as z from "zod";

const path = "/api/v2/signatures";
/** That many ids take 27 kB, and a request's body may have 64 KiB. */
const MAX_IDS = 1_000;

const signatureIdSchema = z.string().regex(/^[0-9a-f]{24}$/, "must be an id of 24 hexadecimal digits");

export const signatureViewSchema = z.object({
  id: signatureIdSchema.describe("Changes whenever the record or its signature does"),
  kind: z.string(),
  description: z.string(),
  signedBy: z
    .string()
    .nullable()
    .describe("The user's name, even if they were removed. Null if it is unknown"),
  signedAt: timestampSchema.nullable(),
  signedOn: z.string().nullable().describe("The name or id of the node"),
  problem: z.object({ code: signatureProblemSchema, reason: z.string() }).nullable(),
  inEffect: z.boolean().describe("Whether this node acts on the record"),
  verified: z
    .boolean()
    .describe(
      "Whether this node has ever found the record validly signed. If not, any member could have written it",
    ),
  removable: z.boolean(),
});
export type SignatureView = z.infer<typeof signatureViewSchema>;

const renewalSchema = z.object({
  renewed: z.array(signatureIdSchema),
  failed: z.array(z.object({ id: signatureIdSchema, reason: z.string() })),
});
export type Renewal = z.infer<typeof renewalSchema>;

export const listSignatures = procedure({
  name: "signatures.list",
  summary: "List the records that users have signed",
  description: "Lists only the records that you have the rights to sign.",
  input: z.strictObject({
    user: userNameSchema.optional().describe("Only those that were signed by this current or removed user"),
    lapsed: z.boolean().default(false).describe("Only those that are up for review"),
  }),
  output: z.object({
    items: z.array(signatureViewSchema),
    kinds: z
      .array(z.string())
      .describe("All kinds of signed records that this node knows, even those without a record"),
  }),
  right: "authenticated",
  effect: "read",
  errors: ["NOT_FOUND"],
  http: { method: "GET", path },
});

export const renewSignatures = procedure({
  name: "signatures.renew",
  summary: "Renew the signatures of records, in your own name",
  input: z.strictObject({
    ids: z.array(signatureIdSchema).min(1).max(MAX_IDS).describe("The ids of the records"),
  }),
  output: renewalSchema,
  right: "authenticated",
  changes: "configuration",
  effect: "write",
  isUntimed: true,
  http: { method: "POST", path: `${path}/renew` },
});

export const removeSignedRecord = procedure({
  name: "signatures.delete",
  summary: "Delete the job, flag or other object that a signed record stands for",
  input: z.strictObject({ id: signatureIdSchema.describe("The id of the record") }),
  output: z.null(),
  right: "authenticated",
  changes: "configuration",
  effect: "destructive",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "DELETE", path: `${path}/{id}` },
});
