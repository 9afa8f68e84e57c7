import { type CallContext, demand } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { rightsOf } from "../contract/index.ts";
import type { Submission } from "../messages.ts";
import type { RulesComponents } from "../ports.ts";
import { readSigned } from "../signature.ts";
import { requireAccount } from "../signing.ts";
import type { StoredRule } from "./rule-file.ts";

export interface Submitter extends Pick<CallContext, "requester"> {
  /** Set if this node has verified the signature for a node template, and has made the text from that. */
  readonly template?: string | undefined;
  /** Set for the check before an edit is signed, which stores nothing. */
  readonly isTrial?: true | undefined;
}

/**
 * Checks that the caller has signed this text for this node, and may run it.
 *
 * @throws MeshError INVALID_ARGUMENT, PERMISSION_DENIED, UNAUTHENTICATED
 */
export async function verifySubmission(
  components: Pick<RulesComponents, "evidence" | "nodes" | "rights">,
  submission: Submission,
  { isTrial, requester, template }: Submitter,
): Promise<Pick<StoredRule, "author" | "jobGrants" | "signature" | "spec" | "template" | "text">> {
  const { evidence, nodes, rights } = components;
  const signed = readSigned(submission, nodes.self);
  if (signed?.spec.name !== submission.name)
    throw new MeshError(
      "INVALID_ARGUMENT",
      "The text is for another rule, for other nodes, or from a later release",
    );
  const { digest, jobGrants, signature, spec, text } = signed;
  const signer =
    isTrial || template !== undefined
      ? requester
      : await evidence.verifyIntent(signature, digest, { isLasting: true });
  if (signer.userName !== requester.userName)
    throw new MeshError("PERMISSION_DENIED", "The signature is another user's");
  if (!isTrial) requireAccount(components, signature);
  for (const access of rightsOf(spec, rights)) demand(requester, access);
  return {
    spec,
    author: requester.userName,
    text,
    signature,
    jobGrants,
    ...(template !== undefined && { template }),
  };
}
