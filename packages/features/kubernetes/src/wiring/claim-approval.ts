import { type KubeClient, KubeError } from "@pi-controller/kube";
import type { KubeList } from "@pi-controller/kube/objects";
import { type Clock, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { visibleName } from "../driver/devices.ts";
import { claimPath } from "../driver/live-claims.ts";
import { allocatedDevices, podsUsing, type ResourceClaim } from "../driver/resource-claim.ts";
import { ALLOWED_DEVICES, coversClaim, NAMESPACE_LABEL, PIN_BINDINGS, type PinBinding } from "./kinds.ts";

const VERDICT_TIMEOUT_MS = 10_000;
const POLL_MS = 250;

interface ClaimApprovalComponents {
  readonly kube: Pick<KubeClient, "get">;
  readonly clock: Clock;
}

/** The devices that a claim was allocated, as bindings and verdicts name them: `pi-b/gpio17`. */
export function devicePaths(claim: ResourceClaim): string[] {
  return allocatedDevices(claim).map(({ device, pool }) => `${pool}/${visibleName(device)}`);
}

/** Whether the controller's verdict on a claim names all of its devices. */
export function isApproved(claim: ResourceClaim): boolean {
  const allowed = claim.metadata.annotations?.[ALLOWED_DEVICES]?.split(",") ?? [];
  return devicePaths(claim).every((path) => allowed.includes(path));
}

/**
 * Resolves once a claim may use its devices. A workload that is bound to them does not depend on the controller.
 * Any other waits for its verdict, which the controller gives only after it has recorded the binding.
 *
 * @throws MeshError FAILED_PRECONDITION if the workload is bound to other devices; UNAVAILABLE if there is no verdict in time
 */
export async function awaitApproval(
  { clock, kube }: ClaimApprovalComponents,
  claim: ResourceClaim,
): Promise<void> {
  if (isApproved(claim)) return;
  const { name, namespace } = claim.metadata;
  const paths = devicePaths(claim);
  const podNames = podsUsing(claim).map((pod) => pod.name);
  const bindings = (await listBindings(kube, namespace)).filter((binding) =>
    coversClaim(binding, name, podNames),
  );
  const elsewhere = bindings.find(({ spec }) => paths.some((path) => !spec.devices.includes(path)));
  if (elsewhere === undefined && bindings.length > 0) return;
  const deadlineMs = clock.monotonic() + VERDICT_TIMEOUT_MS;
  while (clock.monotonic() < deadlineMs) {
    await sleep(clock, POLL_MS);
    const latest = await kube.get<ResourceClaim>(claimPath(namespace, name)).catch((error: Error) => {
      throw new MeshError("UNAVAILABLE", `Could not read ResourceClaim ${name}: ${error.message}`);
    });
    if (isApproved({ ...claim, metadata: latest.metadata })) return;
  }
  if (elsewhere === undefined)
    throw new MeshError(
      "UNAVAILABLE",
      "The pins controller has not recorded which pins this workload uses yet",
    );
  const { kind, name: workload, wirings } = elsewhere.spec;
  const message = `${kind} ${workload} is bound to other pins, on the wiring of ${wirings.join(", ")}, so it does not get ${paths.join(", ")}`;
  throw new MeshError("FAILED_PRECONDITION", message);
}

async function listBindings(
  kube: Pick<KubeClient, "get">,
  namespace: string,
): Promise<readonly PinBinding[]> {
  try {
    const path = `${PIN_BINDINGS}?labelSelector=${NAMESPACE_LABEL}=${namespace}`;
    return (await kube.get<KubeList<PinBinding>>(path)).items;
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    throw new MeshError("UNAVAILABLE", `Could not read the PinBindings of ${namespace}: ${error.message}`);
  }
}
