import { type CallContext, demand } from "@pi-controller/procedures";
import { MeshError, parseInput, parseJson } from "@pi-controller/schema";
import { rightsOf } from "../contract/index.ts";
import type { Submission } from "../messages.ts";
import type { RulesComponents } from "../ports.ts";
import { placedSpecSchema } from "../published.ts";
import { leadOf } from "../shares.ts";
import { digestOf } from "../signature.ts";
import type { StoredRule } from "./rule-file.ts";

export interface Submitter extends Pick<CallContext, "requester"> {
  /** Set if this node has verified the signature for a node template, and has made the text from that. */
  readonly template?: string | undefined;
}

/**
 * Checks that the caller has signed this text for this node, and may run it.
 *
 * @throws MeshError INVALID_ARGUMENT, PERMISSION_DENIED, UNAUTHENTICATED
 */
export async function verifySubmission(
  { evidence, nodes, rights }: Pick<RulesComponents, "evidence" | "nodes" | "rights">,
  { jobGrants, name, signature, text }: Submission,
  { requester, template }: Submitter,
): Promise<Pick<StoredRule, "author" | "jobGrants" | "signature" | "spec" | "template" | "text">> {
  const spec = parseInput(placedSpecSchema, parseJson(text), "rule");
  const digest = digestOf(leadOf(spec, nodes.self), text);
  const signer =
    template !== undefined ? requester : await evidence.verifyIntent(signature, digest, { isLasting: true });
  if (spec.placement?.shares.some(({ node }) => node === nodes.self) === false)
    throw new MeshError("PERMISSION_DENIED", "The signature is for other nodes");
  if (spec.name !== name || signer.userName !== requester.userName)
    throw new MeshError("PERMISSION_DENIED", "The signature is for another rule or another user");
  // The rights of a user who exists only at an OpenID provider cannot be looked up in their absence.
  if (evidence.recallIntent(signature).signer === undefined)
    throw new MeshError(
      "PERMISSION_DENIED",
      "A rule's author needs a user account in the mesh, not only an OpenID login",
    );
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
