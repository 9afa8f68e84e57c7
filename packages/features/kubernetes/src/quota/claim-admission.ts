import { type KubeClient, KubeError, type KubeObject } from "@pi-controller/kube";
import type { KubeList } from "@pi-controller/kube/objects";
import { type Clock, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { collectionPath, gpioQuota, type QuotaObject } from "../contract/index.ts";

const VERDICT_TIMEOUT_MS = 10_000;
const POLL_MS = 250;

export interface ClaimAdmissionComponents {
  readonly kube: Pick<KubeClient, "get">;
  readonly clock: Clock;
}

/**
 * Resolves once every GPIOQuota in the namespace of a ResourceClaim has admitted it. The controller decides, and publishes its
 * verdicts in the status of each quota. A namespace without a quota does not depend on the controller.
 *
 * @throws MeshError RESOURCE_EXHAUSTED if a quota has no room; UNAVAILABLE if there is no verdict in time
 */
export async function awaitAdmission(
  { clock, kube }: ClaimAdmissionComponents,
  { metadata: { namespace = "default", uid } }: KubeObject,
): Promise<void> {
  const deadlineMs = clock.monotonic() + VERDICT_TIMEOUT_MS;
  for (;;) {
    const verdicts = (await listQuotas(kube, namespace)).map(({ metadata, status }) => ({
      quota: metadata.name,
      verdict: status?.claims?.find((claim) => claim.uid === uid),
    }));
    const refusal = verdicts.find(({ verdict }) => verdict?.admitted === false)?.verdict;
    if (refusal !== undefined) throw new MeshError("RESOURCE_EXHAUSTED", refusal.message ?? "Quota exceeded");
    const undecided = verdicts.find(({ verdict }) => verdict === undefined);
    if (undecided === undefined) return;
    if (clock.monotonic() >= deadlineMs) {
      const message = `The pins controller has not checked this claim against GPIOQuota ${undecided.quota} yet`;
      throw new MeshError("UNAVAILABLE", message);
    }
    await sleep(clock, POLL_MS);
  }
}

async function listQuotas(kube: Pick<KubeClient, "get">, namespace: string): Promise<readonly QuotaObject[]> {
  try {
    const path = collectionPath(gpioQuota.plural, namespace);
    return (await kube.get<KubeList<QuotaObject>>(path)).items;
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    // The cluster has no such kind.
    if (error.status === 404) return [];
    throw new MeshError("UNAVAILABLE", `Could not read the GPIOQuotas of ${namespace}: ${error.message}`);
  }
}
