import * as z from "zod";
import { passwordSchema } from "./credentials.ts";
import { countSchema, timestampSchema } from "./primitives.ts";

// Logging in from a terminal: the user approves the request on a node's web page.

/** Body of `POST /api/v2/terminal-logins`. The secret half of the key never leaves the terminal. */
export const terminalLoginRequestSchema = z.strictObject({
  name: z.string().min(1).max(100),
  publicKey: z.string().regex(/^[A-Za-z0-9_-]{43}$/, "must be an Ed25519 public key in base64url"),
  expiresInDays: countSchema(365, " of days"),
});
export type TerminalLoginRequest = z.infer<typeof terminalLoginRequestSchema>;

export const newTerminalLoginSchema = z.object({
  /** 128 random bits, with which the terminal polls for the result. */
  id: z.string(),
  /** The code that the terminal shows and the user enters on the page. */
  code: z.string(),
  expiresInMs: z.number(),
});
export type NewTerminalLogin = z.infer<typeof newTerminalLoginSchema>;

/** The API token for the terminal's key, once a user has approved the login. */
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

/** Describes the terminal to the user who approves the login. */
export const terminalLoginViewSchema = z.object({
  name: z.string(),
  address: z.string(),
  /** Whether the browser has the same address as the terminal. */
  isSameAddress: z.boolean(),
  requestedAt: timestampSchema,
  expiresInDays: z.int(),
});
export type TerminalLoginView = z.infer<typeof terminalLoginViewSchema>;
