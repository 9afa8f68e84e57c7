import * as z from "zod";
import { passwordSchema } from "./credentials.ts";
import { countSchema, timestampSchema } from "./primitives.ts";

// A program on a terminal that somebody lets act as them, on the page of a node.

/** Body of `POST /api/v1/terminal-logins`. The secret half of the key never leaves the terminal. */
export const terminalLoginRequestSchema = z.strictObject({
  name: z.string().min(1).max(100),
  publicKey: z
    .string()
    .regex(/^[A-Za-z0-9_-]{43}$/, "must be the public half of an Ed25519 key, in base64url"),
  expiresInDays: countSchema(365, " of days"),
});
export type TerminalLoginRequest = z.infer<typeof terminalLoginRequestSchema>;

export const newTerminalLoginSchema = z.object({
  /** To ask by how it stands: 128 bits of chance. */
  id: z.string(),
  /** What the terminal shows, and somebody types on the page. */
  code: z.string(),
  expiresInMs: z.number(),
});
export type NewTerminalLogin = z.infer<typeof newTerminalLoginSchema>;

/** The API token that was made for the key, once somebody has approved. */
export const terminalLoginStateSchema = z.object({
  token: z.object({ id: z.string(), userName: z.string(), expiresAt: timestampSchema }).nullable(),
});
export type TerminalLoginState = z.infer<typeof terminalLoginStateSchema>;

export const terminalLoginCodeSchema = z.strictObject({
  code: z
    .string()
    .min(1, "must be the code that the terminal shows")
    .max(32, "must be the code that the terminal shows")
    .describe("The code that the program shows"),
});
export const terminalLoginApprovalSchema = terminalLoginCodeSchema.extend({ password: passwordSchema });
export type TerminalLoginApproval = z.infer<typeof terminalLoginApprovalSchema>;

/** Who asks, for the person who decides. */
export const terminalLoginViewSchema = z.object({
  name: z.string(),
  address: z.string(),
  /** Whether the page is asked for from that address, too. */
  isSameAddress: z.boolean(),
  requestedAt: timestampSchema,
  expiresInDays: z.int(),
});
export type TerminalLoginView = z.infer<typeof terminalLoginViewSchema>;
