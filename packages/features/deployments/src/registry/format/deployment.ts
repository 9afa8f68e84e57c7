import { MAX_FUNCTIONS } from "../../runtime/spec.ts";
import {
  type ClassSpec,
  type DeploymentRequest,
  defaultRolloutPolicy,
  type FunctionSpec,
  type Package,
  type Requirements,
  type RolloutPolicy,
} from "../model.ts";
import { nameOf } from "../names.ts";
import type { Field, Fields } from "./field.ts";
import { readNestedSettings } from "./function.ts";
import { SET_BY_THE_MESH } from "./package.ts";
import * as values from "./values.ts";
import { read, readUnique } from "./values.ts";

/** Finds a package. @param version undefined for the highest @throws MeshError NOT_FOUND */
export type PackageLookup = (name: string, version: string | undefined) => Package;

type Targets = Pick<
  DeploymentRequest,
  "candidateClusters" | "priority" | "rollout" | "targetClusters" | "templates"
>;

export const DEFAULT_STORE: DeploymentRequest["store"] = { partitions: 1 };
const MAX_CLUSTERS = 32;

const priority = values.choice({ low: "low", normal: "normal", high: "high", critical: "critical" });
/** With the names and aliases of oaas-rs. */
const template = values.choice(
  {
    ...{ deployment: "deployment", k8s_deployment: "deployment", k8s: "deployment" },
    ...{ dev: "deployment", edge: "deployment" },
    ...{ knative: "knative", kn: "knative", knsvc: "knative" },
  },
  "k8s_deployment or knative",
);

/**
 * Reads a deployment in the layout of oaas-rs.
 *
 * @param defaultPackage the name at the top of the file that the deployment is in
 */
export function readDeployment(
  fields: Fields,
  findPackage: PackageLookup,
  defaultPackage?: string,
): DeploymentRequest {
  const source = findPackage(
    read(fields.optional("package_name"), values.packageName) ??
      defaultPackage ??
      fields.required("package_name").text(),
    read(fields.optional("package_version"), values.version),
  );
  const spec = readClassKey(fields, source);
  const key = read(fields.optional("key"), values.key) ?? spec.key;
  const store = fields.optional("odgm", "store")?.object(readStore);
  fields.ignore("calls are measured by the gateway, and no traces are exported", "telemetry");
  fields.ignore(SET_BY_THE_MESH, "condition", "status", "created_at", "updated_at");
  return {
    key,
    name: nameOf(key),
    package: { name: source.name, version: source.version },
    class: { ...spec, state: spec.state ?? (store === undefined ? null : { consistency: "none" }) },
    functions: readOverrides(fields.optional("functions"), boundFunctions(spec, source)),
    ...readTargets(fields),
    requirements: fields.optional("nfr_requirements")?.object(readRequirements) ?? { isRecommendOnly: false },
    store: store ?? DEFAULT_STORE,
  };
}

export function readTargets(fields: Fields): Targets {
  const clusters = (field: Field | undefined): string[] =>
    readUnique(field, MAX_CLUSTERS, values.clusterName, (name) => name);
  const templates = [...(fields.optional("env_templates")?.entries(MAX_CLUSTERS) ?? [])];
  return {
    targetClusters: clusters(fields.optional("target_envs", "clusters")),
    candidateClusters: clusters(fields.optional("available_envs")),
    templates: Object.fromEntries(templates.map(([cluster, field]) => [cluster, template(field)])),
    priority: read(fields.optional("priority"), priority) ?? "normal",
    rollout: fields.optional("rollout")?.object(readRollout) ?? defaultRolloutPolicy,
  };
}

function readRollout(fields: Fields): RolloutPolicy {
  const { autoRollback, stableSeconds, timeoutSeconds } = defaultRolloutPolicy;
  return {
    stableSeconds: read(fields.optional("stable_seconds"), values.integer(0, 86_400)) ?? stableSeconds,
    timeoutSeconds: read(fields.optional("timeout_seconds"), values.integer(1, 86_400)) ?? timeoutSeconds,
    autoRollback: read(fields.optional("auto_rollback"), values.boolean) ?? autoRollback,
  };
}

export function readRequirements(fields: Fields): Requirements {
  return {
    availability: read(fields.optional("availability"), values.availability),
    minThroughputRps: read(fields.optional("min_throughput_rps", "throughput"), values.rate),
    cpuTarget: read(fields.optional("cpu_utilization_target"), values.utilization),
    p99LatencyMs: read(fields.optional("p99_latency_ms"), values.milliseconds),
    isRecommendOnly: read(fields.optional("recommend_only"), values.boolean) ?? false,
    scaleUpSeconds: read(fields.optional("scale_up_seconds"), values.integer(1, 3_600)),
    scaleDownSeconds: read(fields.optional("scale_down_seconds"), values.integer(1, 3_600)),
  };
}

export function readStore(fields: Fields): DeploymentRequest["store"] {
  fields.ignore("objects are kept in Valkey or etcd, not in ODGM", "collections", "env_node_ids", "log");
  fields.ignore("the class's consistency_model determines the store", "shard_type");
  return {
    partitions: read(fields.optional("partition_count"), values.integer(1, 256)) ?? 1,
    replicas: read(fields.optional("replica_count"), values.integer(1, 9)),
    sizeBytes: read(fields.optional("size"), values.bytes),
  };
}

/** A package's only class need not be named. */
function readClassKey(fields: Fields, { classes, name }: Package): ClassSpec {
  const [only] = classes.length === 1 ? classes : [];
  if (only !== undefined && fields.optional("class_key") === undefined) return only;
  const field = fields.required("class_key");
  const keys = classes.map(({ key }) => key).join(", ") || "none";
  return (
    classes.find(({ key }) => key === field.text()) ??
    field.fail(`must be a class of the package ${name}, which has: ${keys}`)
  );
}

function boundFunctions({ bindings }: ClassSpec, { functions }: Package): FunctionSpec[] {
  return functions.filter(({ key }) => bindings.some(({ functionKey }) => functionKey === key));
}

function readOverrides(field: Field | undefined, functions: readonly FunctionSpec[]): FunctionSpec[] {
  const readOverride = (fields: Fields): FunctionSpec => {
    const keyField = fields.required("function_key");
    const base =
      functions.find(({ key }) => key === keyField.text()) ??
      keyField.fail("must be a function that the class binds");
    fields.ignore("nfr_requirements applies to all functions", "qos_requirement");
    fields.ignore("every function runs in every target cluster", "available_location");
    return readNestedSettings(fields, base);
  };
  const overrides = readUnique(
    field,
    MAX_FUNCTIONS,
    (item) => item.object(readOverride),
    ({ key }) => key,
  );
  return functions.map((base) => overrides.find(({ key }) => key === base.key) ?? base);
}
