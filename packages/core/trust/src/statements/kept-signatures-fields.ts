import { nodeIdSchema, ruleSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { TOKEN_ID } from "../crypto/tokens.ts";

/** Leaves room for `rules` and `scope` within the size limit of a statement. More signatures take more lists. */
export const SIGNATURES_PER_LIST = 500;

/** The first 16 bytes of the SHA-256 of a signature's header and payload. */
const hash = z.base64url().length(22);

/** Signatures of one user that were valid when some of that user's access was withdrawn, and that stay valid. */
export const keptSignaturesFields = {
  /** Random, so that withdrawals on both sides of a partition count. */
  id: z.string().regex(TOKEN_ID),
  /** A user's id. */
  author: z.string().max(32),
  /** The author's rights at that time, which only the authority may state. Null stands for their current rights. */
  rules: z.array(ruleSchema).nullable(),
  /** What an API token or OpenID login was limited to. */
  scope: z.array(ruleSchema).nullable(),
  /** The API token, client certificate or OpenID provider behind the signatures. */
  credential: z.string().max(64).optional(),
  /** Where that API token was created. The token itself is gone once its user is removed or reset. */
  tokenNode: nodeIdSchema.optional(),
  hashes: z.array(hash).max(SIGNATURES_PER_LIST),
  /** After this, the list is kept only while a node's `credential-use` names it. */
  expiresAt: timestampSchema,
  /** Set after a theft. */
  revoked: z.boolean(),
};

/** What 0.4.0 and earlier listed in a credential when its password was changed. It is only read. */
export const carriedSignaturesSchema = z.object({
  /** The version of the user's statement at that time; compare `sessionsSince`. */
  userVersion: z.int().min(1),
  hashes: z.array(hash).max(2_000),
});
