import { parseQuantity } from "@pi-controller/kube/quantity";
import { fieldError, MeshError } from "@pi-controller/schema";
import type { Quota, QuotaRequest } from "./quotas.ts";

/** Kubernetes quantities by resource name, such as `requests.cpu`. */
export type Amounts = Readonly<Record<string, string>>;

type Limits = Omit<QuotaRequest, "createNamespace">;

interface QuotaPlan {
  readonly hard: Amounts;
  /** The defaults for a container that specifies no amount. Without them, Kubernetes would refuse the container's pod. */
  readonly defaults: Amounts;
}

/** The resources that every container must specify once a quota covers them. */
const CONTAINER_RESOURCES = [
  { name: "requests.cpu", total: "cpu", each: "defaultCpu", fallback: "50m" },
  { name: "requests.memory", total: "memory", each: "defaultMemory", fallback: "32Mi" },
  { name: "limits.memory", total: "memoryLimit", each: "defaultMemoryLimit", fallback: "256Mi" },
] as const;

/** Turns a request into the contents of a ResourceQuota and a LimitRange. @throws MeshError INVALID_ARGUMENT */
export function planQuota(request: Limits): QuotaPlan {
  if (request.namespace.startsWith("kube-")) {
    throw invalid(
      "namespace",
      "must not be a Kubernetes system namespace, where a quota could break DNS or networking",
    );
  }
  const hard: Record<string, string> = {};
  const defaults: Record<string, string> = {};
  for (const { each, fallback, name, total } of CONTAINER_RESOURCES) {
    const limit = request[total];
    const amount = request[each] ?? (limit === undefined ? undefined : fallback);
    if (amount !== undefined) defaults[name] = amount;
    if (limit === undefined) continue;
    hard[name] = limit;
    if (parseQuantity(amount ?? fallback) > parseQuantity(limit)) {
      throw invalid(
        total,
        `must be at least ${amount}, which each container gets by default; or lower ${each}`,
      );
    }
  }
  if (request.storage !== undefined) hard["requests.storage"] = request.storage;
  if (request.pods !== undefined) hard["pods"] = String(request.pods);
  if (Object.keys(hard).length === 0) {
    throw new MeshError(
      "INVALID_ARGUMENT",
      "A quota needs at least one of cpu, memory, memoryLimit, storage and pods",
    );
  }
  const memoryLimit = defaults["limits.memory"];
  if (memoryLimit !== undefined) {
    // Otherwise Kubernetes would use the default limit as the request.
    const memory = (defaults["requests.memory"] ??= CONTAINER_RESOURCES[1].fallback);
    if (parseQuantity(memory) > parseQuantity(memoryLimit)) {
      throw invalid("defaultMemoryLimit", `must be at least the default memory request, ${memory}`);
    }
  }
  return { hard, defaults };
}

/** The reverse of `planQuota`. */
export function requestOf({ defaults, resources }: Quota): Partial<QuotaRequest> {
  const limitOf = (name: string) => resources.find((each) => each.name === name)?.limit;
  const amounts = CONTAINER_RESOURCES.flatMap(({ each, name, total }) => [
    [total, limitOf(name)],
    [each, defaults[name]],
  ]);
  const pods = limitOf("pods");
  return {
    ...Object.fromEntries(amounts),
    storage: limitOf("requests.storage"),
    pods: pods === undefined ? undefined : parseQuantity(pods),
  };
}

/** Whether saving `wanted` would leave a quota as it is. Kubernetes has its own spelling of amounts, such as 500m for 0.5. */
export function isSameQuota(stored: Limits, wanted: Limits): boolean {
  const inNumbers = (limits: Limits): string => {
    const { defaults, hard } = planQuota(limits);
    return JSON.stringify(
      [hard, defaults].map((amounts) =>
        Object.entries(amounts).map(([name, amount]) => [name, parseQuantity(amount)]),
      ),
    );
  };
  try {
    return inNumbers(stored) === inNumbers(wanted);
  } catch (error) {
    // The check of the save reports it.
    if (error instanceof MeshError) return false;
    throw error;
  }
}

function invalid(field: string, message: string): MeshError {
  return fieldError(`Invalid request: ${field}`, field, message);
}
