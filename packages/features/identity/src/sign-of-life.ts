import { createHash } from "node:crypto";
import type { SelfReportSigner } from "@pi-controller/mesh";
import {
  type NodeId,
  type NodeMachine,
  nodeIdSchema,
  nodeMachineSchema,
  parseJson,
  type SignOfLife,
  type SignOfLifeQuestion,
} from "@pi-controller/schema";
import * as z from "zod";

/** Domain separation from other signatures by the same key. */
const DOMAIN = "pi-controller sign of life v1\0";

const QUESTION_DOMAIN = "pi-controller sign of life asked v1\0";

const contentSchema = z.object({
  node: nodeIdSchema,
  challenge: z.string().regex(/^[0-9a-f]{64}$/),
  machine: nodeMachineSchema,
});

/** A verified sign of life. */
export interface ReadSign extends z.infer<typeof contentSchema> {
  readonly sign: SignOfLife;
  /** SHA-256, hexadecimal. A signature over it as a challenge must have been made after this sign of life. */
  readonly digest: string;
}

/** Answers a challenge as this machine. */
export function makeSign(
  signer: Pick<SelfReportSigner, "sign">,
  content: z.infer<typeof contentSchema>,
): SignOfLife {
  const text = JSON.stringify(content);
  return { text, signature: Buffer.from(signer.sign(bytesOf(text))).toString("base64url") };
}

/** Asks another machine with the same identity to sign a challenge. */
export function makeQuestion(signer: Pick<SelfReportSigner, "sign">, challenge: string): SignOfLifeQuestion {
  const signature = signer.sign(Buffer.from(QUESTION_DOMAIN + challenge));
  return { challenge, signature: Buffer.from(signature).toString("base64url") };
}

/** Whether the question was signed with the node's key. */
export function isAskedBy(
  signer: Pick<SelfReportSigner, "verify">,
  node: NodeId,
  { challenge, signature }: SignOfLifeQuestion,
): boolean {
  return signer.verify(node, Buffer.from(QUESTION_DOMAIN + challenge), Buffer.from(signature, "base64url"));
}

/** @returns undefined if the node did not sign it, or it is malformed */
export function readSign(
  signer: Pick<SelfReportSigner, "verify">,
  node: NodeId,
  sign: SignOfLife,
): ReadSign | undefined {
  const content = contentSchema.safeParse(parseJson(sign.text));
  if (!content.success || content.data.node !== node) return undefined;
  if (!signer.verify(node, bytesOf(sign.text), Buffer.from(sign.signature, "base64url"))) return undefined;
  return { ...content.data, sign, digest: digestOf(sign) };
}

/**
 * Whether three signs of life prove that two machines run as one node at the same time: the second machine signed the
 * first one's sign, and the first then signed the second one's. A node that merely restarted cannot do that, because
 * its earlier run no longer signs anything. The proof relies on neither clocks nor addresses.
 *
 * @returns both machines; undefined if the signs prove nothing
 */
export function overlapOf(
  signer: Pick<SelfReportSigner, "verify">,
  node: NodeId,
  signs: readonly SignOfLife[],
): readonly [NodeMachine, NodeMachine] | undefined {
  const [first, second, third] = signs.map((sign) => readSign(signer, node, sign));
  if (first === undefined || second === undefined || third === undefined || signs.length !== 3)
    return undefined;
  const isOverlap =
    first.machine.run === third.machine.run &&
    first.machine.run !== second.machine.run &&
    second.challenge === first.digest &&
    third.challenge === second.digest;
  return isOverlap ? [third.machine, second.machine] : undefined;
}

function digestOf({ text, signature }: SignOfLife): string {
  return createHash("sha256").update(`${signature}\0${text}`).digest("hex");
}

function bytesOf(text: string): Uint8Array {
  return Buffer.from(DOMAIN + text);
}
