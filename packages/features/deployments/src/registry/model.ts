// Packages and deployment requests as they are stored: one spelling, defaults filled in, quantities as numbers.
// `format/` translates what users write into this. The schemas are strict, so that a peer refuses a record from a
// newer version with a field that it would not honour.
import * as z from "zod";

const count = z.int().min(0);
const positive = z.int().min(1);

/** Pins and buses are claimed for each replica, together with the power; the other fields only select nodes. */
export const placementSchema = z.strictObject({
  pins: z.array(
    z.strictObject({
      /** BCM number. */
      gpio: count,
      mode: z.enum(["input", "output", "pwm"]),
    }),
  ),
  buses: z.array(
    z.discriminatedUnion("kind", [
      /** `addresses` such as `0x48`. */
      z.strictObject({ kind: z.literal("i2c"), bus: count, addresses: z.array(z.string()) }),
      z.strictObject({ kind: z.literal("spi"), bus: count, chipSelect: count }),
    ]),
  ),
  /** The least memory that a node must have in total. */
  minMemoryBytes: positive.optional(),
  disk: z.enum(["ssd", "card"]).optional(),
  /** What one replica takes of its board's power budget. */
  powerMilliwatts: z.number().positive().optional(),
});
export type Placement = z.infer<typeof placementSchema>;

const volumeSchema = z.strictObject({
  /** A DNS label. With the deployment's name and the function's key, it identifies the data. */
  name: z.string(),
  /** Where the container sees it. */
  path: z.string(),
  sizeBytes: positive,
});
export type Volume = z.infer<typeof volumeSchema>;

export const functionSchema = z.strictObject({
  /** As the user wrote it, such as `Record.echo`. */
  key: z.string(),
  /** The key as a DNS label of at most 30 characters, such as `record-echo`. Unique in the package. */
  name: z.string(),
  description: z.string(),
  image: z.string(),
  /** Replace the image's entrypoint and its arguments. */
  command: z.array(z.string()).optional(),
  args: z.array(z.string()).optional(),
  port: positive,
  /** `grpc` is `oprc.OprcFunction`. */
  protocol: z.enum(["grpc", "http"]),
  /** For an HTTP readiness probe. Without it, a replica is ready once its port is open. */
  healthPath: z.string().optional(),
  /** How long a running replica may take to become ready. */
  startupSeconds: positive.optional(),
  env: z.record(z.string(), z.string()),
  /** Environment variables whose values come from Kubernetes Secrets, by variable name. */
  secretEnv: z.record(z.string(), z.strictObject({ secret: z.string(), key: z.string() })),
  resources: z.strictObject({
    cpuRequestMillis: positive.optional(),
    cpuLimitMillis: positive.optional(),
    memoryRequestBytes: positive.optional(),
    memoryLimitBytes: positive.optional(),
  }),
  /** Requests that one replica handles at a time. Undefined means no limit. */
  maxConcurrency: positive.optional(),
  /** Limits in each cluster. A minimum of 0 has an effect only with Knative. */
  minReplicas: count.optional(),
  maxReplicas: positive.optional(),
  /** Requests per second that one replica can serve, if the user knows it. */
  replicaThroughputRps: z.number().positive().optional(),
  placement: placementSchema,
  /** The names of the other deployments that it may call. */
  mayCall: z.array(z.string()),
  /** Undefined if it has none. */
  volumes: z.array(volumeSchema).min(1).optional(),
  /** The host name of its Ingress. */
  host: z.string().optional(),
  /** The Kubernetes Secret with the host's certificate. */
  tlsSecret: z.string().optional(),
});
export type FunctionSpec = z.infer<typeof functionSchema>;

export function hasVolumes({ volumes }: FunctionSpec): boolean {
  return volumes !== undefined;
}

/** Where a browser opens the function; undefined if it has no host. */
export function urlOf({ host, tlsSecret }: FunctionSpec): string | undefined {
  return host && `${tlsSecret === undefined ? "http" : "https"}://${host}`;
}

export const bindingSchema = z.strictObject({
  /** The name that callers use. */
  name: z.string(),
  functionKey: z.string(),
  /** `public`: users and functions. `internal`: functions only. `private`: functions of the same deployment only. */
  access: z.enum(["public", "internal", "private"]),
  isStateless: z.boolean(),
});
export type Binding = z.infer<typeof bindingSchema>;

export const classSchema = z.strictObject({
  key: z.string(),
  description: z.string(),
  /** Null for a class without objects, which gets no store. */
  state: z
    .strictObject({ consistency: z.enum(["none", "read-your-write", "bounded-staleness", "strong"]) })
    .nullable(),
  bindings: z.array(bindingSchema),
});
export type ClassSpec = z.infer<typeof classSchema>;

/** One version of a package. */
export const packageSchema = z.strictObject({
  name: z.string(),
  version: z.string(),
  description: z.string(),
  author: z.string(),
  tags: z.array(z.string()),
  /** Without a version, any version will do. */
  dependencies: z.array(z.strictObject({ name: z.string(), version: z.string().optional() })),
  classes: z.array(classSchema),
  functions: z.array(functionSchema),
});
export type Package = z.infer<typeof packageSchema>;

export const requirementsSchema = z.strictObject({
  /** A fraction, such as 0.999. */
  availability: z.number().optional(),
  minThroughputRps: z.number().optional(),
  /** A fraction of the CPU request. */
  cpuTarget: z.number().optional(),
  p99LatencyMs: z.number().optional(),
  /** Scaling decisions are reported, but not carried out. */
  isRecommendOnly: z.boolean(),
  /** How long a requirement must be broken before replicas are added. */
  scaleUpSeconds: z.int().optional(),
  /** How long the load must be low before replicas are removed. */
  scaleDownSeconds: z.int().optional(),
});
export type Requirements = z.infer<typeof requirementsSchema>;

/** The health gate that an update has to pass in each cluster. */
export const rolloutPolicySchema = z.strictObject({
  /** How long the cluster has to stay available. */
  stableSeconds: count,
  /** How long it may take to become available. */
  timeoutSeconds: positive,
  /** Without it, a failing update stays where it is, and later clusters keep waiting. */
  autoRollback: z.boolean(),
});
export type RolloutPolicy = z.infer<typeof rolloutPolicySchema>;
export const defaultRolloutPolicy: RolloutPolicy = {
  stableSeconds: 10,
  timeoutSeconds: 600,
  autoRollback: true,
};

/** What a user asked for, with copies of the class and its functions, so that it does not depend on the registry. */
export const deploymentRequestSchema = z.strictObject({
  /** As the user wrote it, such as `Record`. */
  key: z.string(),
  /** The key as a DNS label of at most 30 characters, such as `record`. It identifies the deployment everywhere. */
  name: z.string(),
  package: z.strictObject({ name: z.string(), version: z.string() }),
  class: classSchema,
  /** The functions that the class binds, with the deployment's overrides applied. */
  functions: z.array(functionSchema),
  /** In rollout order. If empty, the planner chooses among `candidateClusters`. */
  targetClusters: z.array(z.string()),
  /** If empty, all clusters are candidates. */
  candidateClusters: z.array(z.string()),
  /** By cluster. Other clusters get the template that suits them. */
  templates: z.record(z.string(), z.enum(["deployment", "knative"])),
  requirements: requirementsSchema,
  rollout: rolloutPolicySchema.default(defaultRolloutPolicy),
  priority: z.enum(["low", "normal", "high", "critical"]),
  /** Has no effect if `class.state` is null. */
  store: z.strictObject({
    partitions: positive,
    /** Undefined leaves the number to the planner. */
    replicas: positive.optional(),
    /** The size of each replica's volume. */
    sizeBytes: positive.optional(),
  }),
});
export type DeploymentRequest = z.infer<typeof deploymentRequestSchema>;
