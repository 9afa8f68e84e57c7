import { randomUUID } from "node:crypto";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { evidenceOf } from "./cluster-evidence.ts";
import { clusterRequester } from "./cluster-requester.ts";
import { audienceOf, type ServiceAccountTokens } from "./service-account-tokens.ts";

const TIMEOUT_MS = 10_000;

/**
 * The context in which a cluster calls pin procedures.
 *
 * @param tokens prove the cluster's identity to other nodes; not needed for calls to this node
 */
export function clusterContext(
  { cluster, tokens }: { readonly cluster: string; readonly tokens?: Pick<ServiceAccountTokens, "get"> },
  idempotencyKey?: string,
): CallContext {
  return {
    requester: clusterRequester(cluster),
    correlationId: randomUUID(),
    idempotencyKey,
    timeoutMs: TIMEOUT_MS,
    async evidence(node) {
      if (tokens === undefined)
        throw new MeshError("PERMISSION_DENIED", "Requests without a token are limited to this node");
      const token = await tokens.get(audienceOf(node)).catch((error: Error) => {
        throw new MeshError("UNAVAILABLE", `The cluster did not issue a token for ${node}: ${error.message}`);
      });
      return evidenceOf(token);
    },
    async signIntent() {
      throw new MeshError("PERMISSION_DENIED", "A Kubernetes cluster cannot sign deferred requests");
    },
  };
}
