// A unit as a ClassRuntime's spec. Revisions store the request and the plan once, rather than a spec for each cluster.
import { priorityClassName } from "@pi-controller/kube/priority-classes";
import type { Unit } from "../contract/plan.ts";
import { sum } from "../planning/probability.ts";
import type * as Model from "../registry/model.ts";
import type { Revision } from "../registry/revisions.ts";
import type { ClassRuntimeSpec, DeviceClaim, FunctionSpec, Placement, StoreSpec } from "../runtime/spec.ts";

/** @returns plain JSON without undefined fields, so that it equals the spec that Kubernetes returns */
export function runtimeSpec(revision: Revision, unit: Unit): ClassRuntimeSpec {
  const { request } = revision;
  const { availability, cpuTarget, isRecommendOnly, p99LatencyMs } = request.requirements;
  const spec: ClassRuntimeSpec = {
    deployment: request.name,
    revision: revision.number,
    classKey: request.class.key,
    template: Object.hasOwn(request.templates, unit.cluster) ? request.templates[unit.cluster] : undefined,
    functions: unit.functions.flatMap((planned) => {
      const declared = request.functions.find(({ name }) => name === planned.name);
      return declared === undefined ? [] : [functionSpec(request, declared, planned)];
    }),
    store: unit.store === null ? undefined : storeSpec(request, unit.store),
    requirements: {
      availability,
      minThroughputRps: throughputShare(revision, unit),
      cpuUtilizationTarget: cpuTarget,
      maxP99LatencyMs: p99LatencyMs,
      recommendOnly: isRecommendOnly,
      scaleUpSeconds: request.requirements.scaleUpSeconds,
      scaleDownSeconds: request.requirements.scaleDownSeconds,
    },
  };
  return JSON.parse(JSON.stringify(spec)) as ClassRuntimeSpec;
}

function functionSpec(
  request: Model.DeploymentRequest,
  declared: Model.FunctionSpec,
  planned: Unit["functions"][number],
): FunctionSpec {
  const { args, command, env, healthPath, key, maxConcurrency, port, protocol, resources, secretEnv } =
    declared;
  return {
    ...{ key, command, args, port, protocol, healthPath, env, secretEnv, maxConcurrency },
    image: planned.image,
    startupSeconds: declared.startupSeconds,
    resources: {
      requests: amounts(resources.cpuRequestMillis, resources.memoryRequestBytes),
      limits: amounts(resources.cpuLimitMillis, resources.memoryLimitBytes),
    },
    replicas: { min: planned.replicas, max: planned.maxReplicas },
    placement: placementOf(request, planned.nodes, claimsOf(declared.placement)),
    volumes: declared.volumes?.map(({ name, path, sizeBytes }) => ({
      name,
      path,
      size: quantity(sizeBytes),
    })),
    host: declared.host,
    tlsSecret: declared.tlsSecret,
  };
}

function storeSpec(request: Model.DeploymentRequest, store: NonNullable<Unit["store"]>): StoreSpec {
  const { engine, image, nodes, replicas, sizeBytes } = store;
  return { engine, image, replicas, size: quantity(sizeBytes), placement: placementOf(request, nodes, []) };
}

/** Undefined if there are no constraints, because Knative cannot run a function that has a placement. */
function placementOf(
  { priority }: Model.DeploymentRequest,
  nodes: string[] | null,
  claims: DeviceClaim[],
): Placement | undefined {
  if (nodes === null && claims.length === 0 && priority === "normal") return undefined;
  return {
    nodes: nodes ?? undefined,
    claims: claims.length > 0 ? claims : undefined,
    priorityClassName: priority === "normal" ? undefined : priorityClassName(priority),
  };
}

/** The first claim carries the power of the whole replica, because a replica gets all of its claims or none. */
function claimsOf({ buses, pins, powerMilliwatts }: Model.Placement): DeviceClaim[] {
  const claims: DeviceClaim[] = [
    ...pins.map(({ gpio, mode }) => ({ device: `gpio${gpio}`, config: { mode } })),
    ...buses.map((bus) =>
      bus.kind === "i2c"
        ? { device: `i2c-${bus.bus}`, config: { addresses: bus.addresses } }
        : { device: `spi-${bus.bus}-${bus.chipSelect}` },
    ),
  ];
  const [first] = claims;
  if (first === undefined || powerMilliwatts === undefined) return claims;
  return claims.with(0, { ...first, config: { ...first.config, power: `${powerMilliwatts}mW` } });
}

function amounts(cpuMillis: number | undefined, memoryBytes: number | undefined) {
  if (cpuMillis === undefined && memoryBytes === undefined) return undefined;
  return {
    cpu: cpuMillis === undefined ? undefined : `${cpuMillis}m`,
    memory: memoryBytes === undefined ? undefined : quantity(memoryBytes),
  };
}

/** Such as `64Mi`. */
function quantity(bytes: number): string {
  const units = [
    ["Gi", 2 ** 30],
    ["Mi", 2 ** 20],
    ["Ki", 2 ** 10],
  ] as const;
  const [suffix, size] = units.find(([, each]) => bytes % each === 0) ?? ["", 1];
  return `${bytes / size}${suffix}`;
}

/** Clusters share the throughput in proportion to their replicas. */
function throughputShare({ plan, request }: Revision, unit: Unit): number | undefined {
  const { minThroughputRps } = request.requirements;
  if (!minThroughputRps) return undefined;
  const replicasIn = ({ functions }: Unit): number => sum(functions.map(({ replicas }) => replicas));
  return Math.ceil((minThroughputRps * replicasIn(unit)) / Math.max(1, sum(plan.units.map(replicasIn))));
}
