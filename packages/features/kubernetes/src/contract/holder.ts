export { clusterOf, holderOf, type ShownHolder, shownHolder } from "@pi-controller/hardware/schemas";

/**
 * What every cluster is called in the mesh that it has not made: each node hears of its own one alone. No cluster that it makes
 * can have this name.
 */
export const GUEST_CLUSTER = "Kubernetes";
/** As long as the purpose of a reservation may be; names in Kubernetes go up to 253 characters. */
const MAX_PURPOSE = 200;

/** What a pin is for, by the pod or object that has it: as `GPIOPin default/pump`. */
export function purposeFor(
  kind: string,
  { name, namespace = "default" }: { readonly name: string; readonly namespace?: string },
): string {
  return `${kind} ${namespace}/${name}`.slice(0, MAX_PURPOSE);
}
