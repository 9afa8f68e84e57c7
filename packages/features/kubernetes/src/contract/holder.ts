import type { GpioView } from "@pi-controller/hardware/schemas";

/** No user of the mesh can be called so. */
const PREFIX = "kubernetes:";
/**
 * What every cluster is called in the mesh that it has not made: each node hears of its own one alone. No cluster that it makes
 * can have this name.
 */
export const GUEST_CLUSTER = "Kubernetes";
/** As long as the purpose of a reservation may be; names in Kubernetes go up to 253 characters. */
const MAX_PURPOSE = 200;

export function holderOf(cluster: string): string {
  return `${PREFIX}${cluster}`;
}

/** @returns undefined when it is no cluster that holds something */
export function clusterOf(holder: string): string | undefined {
  return holder.startsWith(PREFIX) ? holder.slice(PREFIX.length) : undefined;
}

/** What a pin is for, by the pod or object that has it: as `GPIOPin default/pump`. */
export function purposeFor(
  kind: string,
  { name, namespace = "default" }: { readonly name: string; readonly namespace?: string },
): string {
  return `${kind} ${namespace}/${name}`.slice(0, MAX_PURPOSE);
}

/** By what people know a reservation. */
export interface ShownHolder {
  /** A user, or the pod or object of Kubernetes that has the pin, as `Pod default/blink`. */
  readonly who: string;
  readonly name: string | undefined;
  /** That asked for it. */
  readonly cluster: string | undefined;
}

export function shownHolder({
  holder,
  name,
  purpose,
}: Pick<GpioView, "holder" | "name" | "purpose">): ShownHolder {
  const cluster = holder.userId === null ? clusterOf(holder.userName) : undefined;
  // A cluster names its reservations for itself, by ids.
  return cluster === undefined || purpose === ""
    ? { who: holder.userName, name, cluster }
    : { who: purpose, name: undefined, cluster };
}
