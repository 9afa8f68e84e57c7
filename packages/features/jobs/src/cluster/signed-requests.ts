// A server changes a job only for a request that the user has signed, and only once.
import { hash } from "node:crypto";
import type { ClusterAccess } from "@pi-controller/kube";
import {
  type CallContext,
  demand,
  endDryRun,
  type Procedures,
  type UserEvidence,
} from "@pi-controller/procedures";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import { RecentMap } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import { RUN_JOBS } from "../contract/index.ts";
import { challengeOnServer, type SignedRequest, type signedRequestSchema } from "./procedures.ts";

/** Longer than any call may take. */
const SIGNED_FOR_MS = 30_000;
/** Beyond this, the oldest challenge that has not been used becomes invalid. */
const MAX_OPEN_CHALLENGES = 256;

export interface SenderComponents {
  readonly calls: Pick<Procedures, "call">;
  readonly clusters: Pick<ClusterAccess, "askServer">;
}

interface JobRequest {
  readonly cluster: string;
  readonly id: string;
  readonly body?: object;
}

/**
 * Signs a request as the calling user, and sends it to a server of the cluster. Each server that is tried gets its own signature.
 *
 * @throws MeshError as `CallContext.signIntent` and `ClusterAccess.askServer`
 */
export function sendSigned<Output extends z.ZodType>(
  { calls, clusters }: SenderComponents,
  definition: ProcedureDefinition<typeof signedRequestSchema, Output>,
  { body = {}, cluster, id }: JobRequest,
  call: CallContext,
): Promise<z.output<Output>> {
  endDryRun(call);
  return clusters.askServer(cluster, async (node) => {
    const challenge = await calls.call(challengeOnServer, { node, cluster }, call);
    const request = { node, cluster, id, challenge, body: JSON.stringify(body) };
    const signature = await call.signIntent(digestOf(definition.name, request), SIGNED_FOR_MS);
    return calls.call(definition, { ...request, signature }, call);
  });
}

export interface VerifierComponents {
  readonly evidence: Pick<UserEvidence, "recallIntent" | "verifyIntent">;
  /** Creates a ULID. */
  readonly newId: () => string;
}

/**
 * Verifies signed requests on a server. A signature covers a challenge that this process has issued and accepts once. So a
 * request cannot be replayed here, on another server, or after a restart, and nothing has to be stored.
 */
export class RequestVerifier {
  readonly #components: VerifierComponents;
  readonly #challenges = new RecentMap<string, true>(MAX_OPEN_CHALLENGES);

  constructor(components: VerifierComponents) {
    this.#components = components;
  }

  issueChallenge(): string {
    const challenge = this.#components.newId();
    this.#challenges.set(challenge, true);
    return challenge;
  }

  /**
   * @param procedure the name of the procedure that received the request
   * @throws MeshError UNAUTHENTICATED for an invalid or expired signature; PERMISSION_DENIED if the signer is not the caller or
   *   may not run jobs, or if the challenge is not open
   */
  async verify(procedure: string, request: SignedRequest, { requester }: CallContext): Promise<void> {
    const digest = digestOf(procedure, request);
    const signer = await this.#components.evidence.verifyIntent(request.signature, digest);
    demand(signer, RUN_JOBS);
    if (signer.userName !== requester.userName) {
      throw new MeshError("PERMISSION_DENIED", "The request was signed by another user");
    }
    if (!this.#challenges.delete(request.challenge)) {
      throw new MeshError("PERMISSION_DENIED", "The signed request has already been used, or has expired");
    }
  }
}

/** Starts with the procedure's name, which keeps the signature from counting for anything else. */
function digestOf(procedure: string, request: Omit<SignedRequest, "signature">): string {
  const { body, challenge, cluster, id, node } = request;
  return hash("sha256", JSON.stringify([procedure, node, cluster, id, challenge, body]));
}
