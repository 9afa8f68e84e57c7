import * as z from "zod";

export const MAX_FUNCTIONS = 64;
export const MAX_REPLICAS = 1_000;
export const MAX_VOLUMES = 16;

const quantitySchema = z
  .string()
  .max(32)
  .regex(/^[0-9]+(\.[0-9]+)?(m|k|M|G|T|Ki|Mi|Gi|Ti)?$/, "must be a quantity such as 250m or 64Mi");
const amountsSchema = z.object({ cpu: quantitySchema.optional(), memory: quantitySchema.optional() });
const replicaCountSchema = z.int().min(0).max(MAX_REPLICAS);

const resourcesSchema = z
  .object({ requests: amountsSchema.optional(), limits: amountsSchema.optional() })
  .describe("CPU and memory of one replica");

/** The fields of a `PinConfig`. The node's driver validates them. */
const deviceConfigSchema = z.record(z.string(), z.unknown()).meta({
  description: "The fields of a PinConfig, such as mode and onExpire",
  "x-kubernetes-preserve-unknown-fields": true,
});

const claimSchema = z.object({
  device: z
    .string()
    .regex(/^(gpio[0-9]{1,2}|i2c-[0-9]{1,2}|spi-[0-9]{1,2}-[0-9])$/, "must be like gpio17, i2c-1 or spi-0-0")
    .describe("A pin or bus, such as gpio17, i2c-1 or spi-0-0"),
  config: deviceConfigSchema.optional(),
});

const placementSchema = z
  .object({
    nodes: z
      .array(z.string().max(253))
      .min(1)
      .optional()
      .describe("The Kubernetes names of the nodes that may run a replica; any node by default"),
    nodeSelector: z.record(z.string(), z.string()).optional().describe("Labels that a node must have"),
    claims: z.array(claimSchema).max(32).optional().describe("Pins and buses that each replica holds"),
    priorityClassName: z.string().max(253).optional(),
  })
  .describe("Where replicas may run");

const volumeSchema = z.object({
  name: z.string().regex(/^[a-z0-9]([a-z0-9-]{0,28}[a-z0-9])?$/),
  path: z.string().regex(/^\//).describe("Where the container sees it"),
  size: quantitySchema.describe("Only used when the volume is created"),
});

const functionSchema = z.object({
  key: z.string().min(1).max(253).describe("The function's key in its package, such as Record.echo"),
  image: z.string().min(1).max(512),
  imagePullPolicy: z.enum(["Always", "IfNotPresent", "Never"]).optional().describe("IfNotPresent by default"),
  command: z.array(z.string()).optional(),
  args: z.array(z.string()).optional(),
  port: z.int().min(1).max(65_535),
  protocol: z.enum(["grpc", "http"]).describe("grpc is oprc.OprcFunction; http is any web server"),
  healthPath: z
    .string()
    .regex(/^\//)
    .optional()
    .describe("A replica is ready when a GET of this path succeeds; by default, when its port is open"),
  startupSeconds: z
    .int()
    .min(1)
    .max(3_600)
    .optional()
    .describe("How long a running replica may take to become ready; 30 by default"),
  env: z.record(z.string(), z.string()).optional(),
  secretEnv: z
    .record(z.string(), z.object({ secret: z.string(), key: z.string() }))
    .optional()
    .describe("Environment variables whose values come from Secrets in the same namespace"),
  resources: resourcesSchema.optional(),
  replicas: z.object({ min: replicaCountSchema, max: replicaCountSchema.min(1) }).meta({
    description: "Limits for scaling. Only Knative scales to zero",
    "x-kubernetes-validations": [{ rule: "self.min <= self.max", message: "min must not exceed max" }],
  }),
  maxConcurrency: z.int().min(1).max(1_000).optional().describe("Concurrent calls per replica"),
  placement: placementSchema.optional(),
  volumes: z
    .array(volumeSchema)
    .min(1)
    .max(MAX_VOLUMES)
    .optional()
    .describe("They outlive the ClassRuntime, and limit the function to one replica"),
  host: z.string().min(1).max(253).optional().describe("The host name of an Ingress for the function"),
  tlsSecret: z.string().max(253).optional().describe("The Secret with the host's certificate"),
});

export const storeSchema = z
  .object({
    engine: z.enum(["valkey", "etcd"]),
    replicas: z
      .int()
      .min(1)
      .max(7)
      .describe("Each on a node of its own; an odd number. It cannot be changed"),
    image: z.string().max(512).optional(),
    size: quantitySchema
      .optional()
      .describe("The size of each replica's volume; at least 1Gi. It cannot be changed"),
    storageClassName: z.string().max(253).optional(),
    resources: resourcesSchema.optional(),
    placement: placementSchema.omit({ claims: true }).optional(),
  })
  .describe("The class's object store; absent if this cluster holds none of its objects");

const requirementsSchema = z
  .object({
    availability: z.number().min(0).max(1).optional().describe("A fraction, such as 0.999"),
    minThroughputRps: z.number().min(0).optional().describe("This cluster's share, in calls a second"),
    cpuUtilizationTarget: z.number().min(0.01).max(1).optional().describe("A fraction of the requested CPU"),
    maxP99LatencyMs: z.number().min(0).optional(),
    recommendOnly: z.boolean().optional().describe("Record scaling decisions without acting on them"),
    scaleUpSeconds: z
      .int()
      .min(1)
      .max(3_600)
      .optional()
      .describe("How long a requirement must be broken before replicas are added; 30 by default"),
    scaleDownSeconds: z
      .int()
      .min(1)
      .max(3_600)
      .optional()
      .describe("How long the load must be low before replicas are removed; 300 by default"),
  })
  .describe("What the scaler enforces");

export const classRuntimeSpecSchema = z.object({
  deployment: z.string().max(253).describe("The mesh deployment that this is a unit of"),
  revision: z.int().min(1).describe("That deployment's revision"),
  classKey: z.string().max(253),
  template: z
    .enum(["auto", "deployment", "knative"])
    .optional()
    .describe("auto, the default, uses Knative where it is installed and can run the function"),
  functions: z
    .array(functionSchema)
    .max(MAX_FUNCTIONS)
    .meta({ "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["key"] }),
  store: storeSchema.optional(),
  requirements: requirementsSchema.optional(),
});

export type ClassRuntimeSpec = z.infer<typeof classRuntimeSpecSchema>;
export type FunctionSpec = z.infer<typeof functionSchema>;
export type StoreSpec = z.infer<typeof storeSchema>;
export type Placement = z.infer<typeof placementSchema>;
export type DeviceClaim = z.infer<typeof claimSchema>;
export type Requirements = z.infer<typeof requirementsSchema>;
