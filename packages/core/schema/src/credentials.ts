import * as z from "zod";

const MIN_PASSWORD_LENGTH = 12;

/**
 * A new password. Length matters more than character classes (NIST SP 800-63B section 5.1.1.2). An admin's password
 * also protects the mesh's authority key on a stolen card.
 */
export const newPasswordSchema = z
  .string()
  .min(MIN_PASSWORD_LENGTH, `must have at least ${MIN_PASSWORD_LENGTH} characters`)
  .max(256, "must have at most 256 characters")
  .describe("The new password");

/** An existing password. The rules for new passwords do not apply. */
export const passwordSchema = z
  .string("enter your password")
  .min(1, "enter your password")
  .max(256)
  .describe("Your own password");

/** A one-time code as typed. Spaces and dashes are ignored. It is text, because it may begin with a zero. */
export const oneTimeCodeSchema = z
  .string("enter the code as text")
  .min(1, "enter a code")
  .max(64)
  .describe("A code from your authenticator app, or a recovery code");

/** Who must have a second factor to log in with a password. */
export const secondFactorRequirementSchema = z.enum(["nobody", "admins", "everybody"]);
export type SecondFactorRequirement = z.infer<typeof secondFactorRequirementSchema>;

/** A set-up code as typed. Case, spaces and dashes are ignored, and I, L and O are read as 1, 1 and 0. */
export const setupCodeSchema = z
  .string("enter the node's set-up code")
  .min(1, "enter the node's set-up code")
  .max(200);

/** The login of a Pi's own operating system, as given to Raspberry Pi Imager. */
export const piLoginSchema = z.strictObject({
  piUser: z
    .string("enter the Pi's user name")
    .min(1, "enter the Pi's user name")
    .max(64, "must have at most 64 characters")
    .describe("The user name that you gave Raspberry Pi Imager"),
  piPassword: z
    .string("enter the Pi's password")
    .min(1, "enter the Pi's password")
    // At three bytes each, this stays below the 512 bytes that crypt(3) takes.
    .max(170, "must have at most 170 characters")
    .refine((password) => !password.includes("\0"), "must not contain a null character")
    .describe("The password that you gave Raspberry Pi Imager"),
});
export type PiLogin = z.infer<typeof piLoginSchema>;
