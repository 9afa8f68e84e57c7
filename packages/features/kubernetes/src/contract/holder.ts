export { clusterOf, holderOf, type ShownHolder, shownHolder } from "@pi-controller/hardware/schemas";

/**
 * The mesh's name for any cluster that it did not create. One name suffices, since each node deals only with its own cluster. It is
 * not a valid id for the mesh's own clusters.
 */
export const GUEST_CLUSTER = "Kubernetes";
/** The limit for a reservation's purpose. Kubernetes names can be longer, up to 253 characters. */
const MAX_PURPOSE = 200;

/** Names the pod or object that holds a pin, such as `GPIOPin default/pump`. */
export function purposeFor(
  kind: string,
  { name, namespace = "default" }: { readonly name: string; readonly namespace?: string },
): string {
  return `${kind} ${namespace}/${name}`.slice(0, MAX_PURPOSE);
}
