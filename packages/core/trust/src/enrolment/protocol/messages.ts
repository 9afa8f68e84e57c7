import { decodeJson, encodeJson } from "@pi-controller/mesh";
import {
  fieldProblems,
  issueMessage,
  MeshError,
  nodeIdSchema,
  nodeNameSchema,
  PROTOCOL,
  problemText,
} from "@pi-controller/schema";
import * as z from "zod";
import { fromBase64Url, utf8 } from "../../crypto/index.ts";
import { envelopeSchema, meshIdSchema, tokenIdSchema } from "../../statements/statements.ts";
import { NONCE_BYTES, PROOF_BYTES } from "./transcript.ts";

/** Request methods of a pending node: the only ones that it answers. */
export const HELLO_METHOD = "enrolment.hello";
export const PROVE_METHOD = "enrolment.prove";
export const ADMIT_METHOD = "enrolment.admit";
/** Only on a node that accepts the Pi's login. */
export const SALT_METHOD = "enrolment.salt";
export const LOGIN_METHOD = "enrolment.login";

/** Size limit for every message except a bundle of statements. */
const MAX_SMALL_BYTES = 128 * 1024;
/** The statements of 1,000 members, with their certificates, are 5 MB. */
export const MAX_ADMIT_BYTES = 12 * 1024 * 1024;
const MAX_ENVELOPES = 20_000;
/** The version increases by one each time the same node enrols. */
const MAX_MEMBER_VERSION = 2 ** 32;

/** Requires the canonical encoding, so that a proven value has only one spelling. */
const bytes = (length: number) =>
  z
    .string()
    .max(2 * length)
    .refine((text) => fromBase64Url(text, length) !== undefined, `must be ${length} bytes in base64url`);
const nonceSchema = bytes(NONCE_BYTES);
const proofSchema = bytes(PROOF_BYTES);
/** The reason may quote unknown field names, which the other side controls. */
const MAX_REASON_LENGTH = 200;
/** Rejects control characters, because the text is displayed and logged. */
const plainText = (length: number) =>
  z
    .string()
    .max(length)
    .regex(/^[^\p{Cc}]*$/u, "must be plain text");

/** The part of a hello that is the same in every protocol. */
export const anyHelloSchema = z.object({ version: z.int() });

/** Member to pending node. */
export const helloSchema = z.strictObject({
  version: z.literal(PROTOCOL),
  meshId: meshIdSchema,
  nonce: nonceSchema,
  /** Present if the node is admitted by join token rather than by set-up code. */
  joinToken: z
    .strictObject({
      id: tokenIdSchema,
      /** The real id of the member that will co-sign. The dialling id is a throwaway. */
      sponsor: nodeIdSchema,
      /** The version for the pending node's member statement, which it signs with its token. */
      memberVersion: z.int().min(1).max(MAX_MEMBER_VERSION),
      issuedAt: z.iso.datetime(),
    })
    .optional(),
});
export type Hello = z.infer<typeof helloSchema>;

/** A pending node's own description. It is public and unverified, and only used for display. */
const self = {
  name: nodeNameSchema,
  /** Model of the board; empty when it is not known. */
  board: plainText(200),
  joinToken: tokenIdSchema.nullable(),
};

/** The node's application for membership. */
const application = {
  /** X25519, to seal to this node. */
  boxKey: bytes(32),
  /** The node's signed request for a CA certificate; null if it wants none. */
  certificateRequest: envelopeSchema.nullable(),
};
export type Application = z.infer<z.ZodObject<typeof application>>;

/** The bytes of an application that its node's proof covers. */
export function applicationBytes({ boxKey, certificateRequest }: Application): Uint8Array {
  return utf8(JSON.stringify([boxKey, certificateRequest?.statement ?? null]));
}

/** The signature domain of join token proofs. */
export const TOKEN_PROOF_DOMAIN = "enrolment token proof";

/** The pending node's answer. Its nonce names the attempt in what follows. */
export const helloAnswerSchema = z.object({
  version: z.literal(PROTOCOL),
  nonce: nonceSchema,
  ...self,
  acceptsLogin: z.boolean().optional(),
  /** Answers `joinToken` of the hello. */
  token: z
    .object({
      ...application,
      /** Ed25519, by the token, over the transcript and the application. */
      proof: bytes(64),
      /** The member entry, signed by the token alone. */
      member: envelopeSchema,
    })
    .nullable(),
});
export type HelloAnswer = z.infer<typeof helloAnswerSchema>;

export const proveSchema = z.strictObject({ attempt: nonceSchema, proof: proofSchema });

export const proveAnswerSchema = z.object({ proof: proofSchema, ...application });

export const admitSchema = z.strictObject({
  attempt: nonceSchema,
  /** Everything that a new member needs, its own entry among it. */
  envelopes: z.array(envelopeSchema).min(1).max(MAX_ENVELOPES),
});

export const admitAnswerSchema = z.object({ meshId: meshIdSchema });

export const loginSchema = z.strictObject({ nonce: nonceSchema, share: bytes(32) });
export type LoginMessage = z.infer<typeof loginSchema>;

export const loginAnswerSchema = z.object({ share: bytes(32), sealedCode: z.string().max(200) });
export type LoginAnswer = z.infer<typeof loginAnswerSchema>;

export function encodeMessage(message: object): Uint8Array {
  return encodeJson(message);
}

/**
 * Decodes and validates an incoming message.
 *
 * @param what names the message in the error
 * @throws MeshError INVALID_ARGUMENT if it is too large, not JSON, or invalid; the error names the field but never its
 *   value
 */
export function decodeMessage<Schema extends z.ZodType>(
  schema: Schema,
  payload: Uint8Array,
  what: string,
  maxBytes: number = MAX_SMALL_BYTES,
): z.infer<Schema> {
  if (payload.byteLength > maxBytes) throw malformed(what, `it is larger than ${maxBytes} bytes`);
  const message = decodeJson(payload);
  if (message === undefined) throw malformed(what, "it is not valid JSON");
  const result = schema.safeParse(message, { error: issueMessage });
  if (result.success) return result.data;
  const why = problemText(fieldProblems(result.error).slice(0, 1));
  throw malformed(what, why.slice(0, MAX_REASON_LENGTH));
}

function malformed(what: string, why: string): MeshError {
  return new MeshError("INVALID_ARGUMENT", `Invalid ${what}: ${why}`);
}

export const SETUP_CODE_FORM = "must be 20 letters and digits, as in XXXXX-XXXXX-XXXXX-XXXXX";

/**
 * Creates the error for a set-up code that a user entered.
 *
 * @param message shown next to the field
 */
export function codeError(summary: string, message: string): MeshError {
  return new MeshError("INVALID_ARGUMENT", summary, { fields: [{ field: "code", message }] });
}

/** @param reason why no login can claim the node, and what to do instead */
export function loginUnavailable(
  reason = "This node does not accept the Pi's user and password: use its set-up code",
): MeshError {
  return new MeshError("FAILED_PRECONDITION", reason, { manual: "guides/image" });
}
