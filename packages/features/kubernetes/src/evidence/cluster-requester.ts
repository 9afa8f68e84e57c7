import type { Requester } from "@pi-controller/procedures";
import { rulesAllow } from "@pi-controller/schema";
import { holderOf } from "../contract/holder.ts";

const RULES = [
  { verbs: ["get", "list", "watch", "create", "update", "delete"], resources: ["gpio"] },
] as const satisfies Parameters<typeof rulesAllow>[0];

/** A cluster as a requester. It may only use pins, and only through its own reservations. */
export function clusterRequester(cluster: string): Requester {
  return {
    userName: holderOf(cluster),
    userId: null,
    refusal: (access) =>
      access.namespace !== undefined && rulesAllow(RULES, access)
        ? undefined
        : "A Kubernetes cluster may only reserve and use pins in namespaces",
  };
}
