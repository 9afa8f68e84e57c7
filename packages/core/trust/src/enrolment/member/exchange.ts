import { randomBytes } from "node:crypto";
import { type Clock, sleep } from "@pi-controller/runtime";
import { MeshError, PROTOCOL } from "@pi-controller/schema";
import type * as z from "zod";
import {
  equalBytes,
  fromBase64Url,
  inDomain,
  toBase64Url,
  verifyEncodedSignature,
} from "../../crypto/index.ts";
import type { Envelope } from "../../statements/statements.ts";
import {
  ADMIT_METHOD,
  type Application,
  admitAnswerSchema,
  applicationBytes,
  codeError,
  decodeMessage,
  encodeMessage,
  HELLO_METHOD,
  type Hello,
  type HelloAnswer,
  helloAnswerSchema,
  loginUnavailable,
  PROVE_METHOD,
  proveAnswerSchema,
  SALT_METHOD,
  TOKEN_PROOF_DOMAIN,
} from "../protocol/messages.ts";
import { type Conversation, codeKey, NONCE_BYTES, proofOf, transcriptOf } from "../protocol/transcript.ts";
import type { Contact } from "./contacts.ts";

const STEP_TIMEOUT_MS = 10_000;
/** Verifying and storing the statements of a large mesh takes a Pi a while. */
const ADMIT_TIMEOUT_MS = 30_000;
/** The longest `retryAfterMs` from a busy node that is waited out. Longer ones are passed to the caller. */
const LONGEST_PATIENCE_MS = 2_000;
const MAX_TRIES = 4;

/** A started conversation, with the pending node's self-description. */
export interface Greeted {
  readonly conversation: Conversation;
  readonly answer: HelloAnswer;
}

/**
 * Starts a conversation.
 *
 * @param joinToken the token that admits the node; omitted for admission by set-up code
 * @throws MeshError ALREADY_EXISTS if the node says that it is already in this mesh, FAILED_PRECONDITION if it is in
 *   another or has another protocol, RESOURCE_EXHAUSTED with `retryAfterMs`, UNAVAILABLE
 */
export async function greet(
  clock: Clock,
  contact: Contact,
  meshId: string,
  joinToken?: Hello["joinToken"],
): Promise<Greeted> {
  const memberNonce = randomBytes(NONCE_BYTES);
  const hello: Hello = { version: PROTOCOL, meshId, nonce: toBase64Url(memberNonce), joinToken };
  const answer = await patiently(clock, () => ask(contact, HELLO_METHOD, hello, helloAnswerSchema));
  const { network, pending } = contact;
  const pendingNonce = Buffer.from(answer.nonce, "base64url");
  return { conversation: { meshId, member: network.self, pending, memberNonce, pendingNonce }, answer };
}

/**
 * Runs the mutual proof that both sides know the set-up code.
 *
 * @param code in canonical form
 * @throws MeshError INVALID_ARGUMENT naming `code` if either proof fails, RESOURCE_EXHAUSTED, UNAVAILABLE
 */
export async function proveCode(
  clock: Clock,
  contact: Contact,
  conversation: Conversation,
  code: string,
): Promise<Application> {
  const key = codeKey(code);
  const proof = toBase64Url(proofOf(key, transcriptOf(conversation, "member")));
  const message = { attempt: toBase64Url(conversation.pendingNonce), proof };
  const { proof: answered, ...application } = await patiently(clock, () =>
    ask(contact, PROVE_METHOD, message, proveAnswerSchema),
  ).catch((error: unknown) => {
    throw error instanceof MeshError && error.code === "UNAUTHENTICATED" ? wrongCode() : error;
  });
  const expected = proofOf(key, transcriptOf(conversation, "pending", applicationBytes(application)));
  if (!equalBytes(expected, Buffer.from(answered, "base64url"))) throw wrongCode();
  return application;
}

/**
 * Verifies and returns the application of a node that has a join token.
 *
 * @param publicKey the token's key, as signed by the authority
 * @throws MeshError PERMISSION_DENIED when the node has not proven that it has the token
 */
export function presentedBy({ conversation, answer }: Greeted, publicKey: string) {
  if (answer.token === null) throw notCarried();
  const { proof, member, ...application } = answer.token;
  const said = inDomain(
    TOKEN_PROOF_DOMAIN,
    transcriptOf(conversation, "pending", applicationBytes(application)),
  );
  if (!verifyEncodedSignature(fromBase64Url(publicKey), said, proof)) throw notCarried();
  return { application, member };
}

/** Makes the node a member. @throws MeshError UNAVAILABLE, FAILED_PRECONDITION when it does not accept it */
export async function admit(
  contact: Contact,
  conversation: Conversation,
  envelopes: readonly Envelope[],
): Promise<void> {
  const message = { attempt: toBase64Url(conversation.pendingNonce), envelopes };
  const { meshId } = await ask(contact, ADMIT_METHOD, message, admitAnswerSchema, ADMIT_TIMEOUT_MS);
  if (meshId !== conversation.meshId) throw refused("it is in another mesh");
}

/** Sends a request, and validates the answer. @throws MeshError whose message is never the node's own */
export async function ask<Schema extends z.ZodType>(
  { network, pending }: Contact,
  method: string,
  message: object,
  answerSchema: Schema,
  timeoutMs: number = STEP_TIMEOUT_MS,
): Promise<z.infer<Schema>> {
  const answer = await network
    .request(pending, method, encodeMessage(message), { timeoutMs })
    .catch((error: unknown) => {
      throw error instanceof MeshError ? ownError(error, method) : error;
    });
  try {
    return decodeMessage(answerSchema, answer, "response from the pending node");
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    throw refused("it sent an invalid response", error);
  }
}

/** Replaces an untrusted node's error message with our own, so that users never see its text. */
function ownError({ code, details }: MeshError, method: string): MeshError {
  if (code === "UNAUTHENTICATED") return new MeshError(code, "The node rejected the proof");
  if (code === "RESOURCE_EXHAUSTED") {
    const retryAfterMs = boundedWaitMs(details.retryAfterMs);
    return new MeshError(code, "The node is not accepting more attempts right now", { retryAfterMs });
  }
  if (code === "ALREADY_EXISTS") return new MeshError(code, "The node is already a member of this mesh");
  if (code === "UNIMPLEMENTED" && method === SALT_METHOD) return loginUnavailable();
  if (code === "INVALID_ARGUMENT" && method === HELLO_METHOD) {
    const message =
      "The node runs a version that cannot join this mesh: install this node's version on it, and try again";
    return new MeshError("FAILED_PRECONDITION", message, {
      manual: "reference/compatibility#upgrade-it-first",
    });
  }
  if (code === "FAILED_PRECONDITION") {
    return refused("it is in another mesh, the attempt timed out, or it rejected the request");
  }
  if (code === "UNAVAILABLE" || code === "DEADLINE_EXCEEDED") {
    return new MeshError("UNAVAILABLE", "The node is not responding");
  }
  return refused(`it returned ${code}`);
}

/** Repeats an attempt a few times while the node asks for a short wait. */
export async function patiently<Result>(clock: Clock, attempt: () => Promise<Result>): Promise<Result> {
  for (let count = 1; ; count++) {
    try {
      return await attempt();
    } catch (error) {
      const waitMs = error instanceof MeshError ? error.details.retryAfterMs : undefined;
      if (waitMs === undefined || waitMs > LONGEST_PATIENCE_MS || count >= MAX_TRIES) throw error;
      await sleep(clock, waitMs);
    }
  }
}

/** @param waitMs the untrusted wait from the other side; a real lockout lasts at most an hour */
function boundedWaitMs(waitMs: number | undefined): number {
  return waitMs !== undefined && waitMs >= 0 && waitMs <= 3_600_000 ? waitMs : LONGEST_PATIENCE_MS;
}

function wrongCode(): MeshError {
  return codeError("Wrong set-up code for this node", "wrong set-up code for this node");
}

function notCarried(): MeshError {
  return new MeshError("PERMISSION_DENIED", "The node could not prove that it has the join token");
}

function refused(why: string, cause?: unknown): MeshError {
  return new MeshError("FAILED_PRECONDITION", `The node did not complete the approval: ${why}`, { cause });
}
