import * as z from "zod";

const stateSchema = z.enum(["Pending", "Applying", "Progressing", "Available", "Degraded"]);

const healthSchema = z.object({
  state: stateSchema,
  reason: z.string().optional().describe("One word, such as CrashLoopBackOff"),
  message: z.string().optional(),
});

const workloadStatusSchema = healthSchema.extend({
  replicas: z.int().describe("How many replicas should run"),
  readyReplicas: z.int(),
  address: z.string().optional().describe("The Service's IP address and port"),
});

const functionStatusSchema = workloadStatusSchema.extend({
  key: z.string(),
  workload: z.string().describe("The name of the Deployment or Knative Service"),
  autoscaler: z
    .enum(["none", "hpa", "knative"])
    .describe("What adds replicas beyond the number that the scaler decided on"),
  url: z.string().optional().describe("The address of a Knative Service inside the cluster"),
  nodes: z.array(z.string()).optional().describe("The nodes of its pods"),
  volumeNode: z.string().optional().describe("The node of the replica, if the function has volumes"),
});

export const MAX_SCALING_STEPS = 5;

const scalingCauseSchema = z.enum(["latency", "throughput", "cpu", "availability"]);

const scalingStepSchema = z.object({
  action: z
    .enum(["up", "down", "limit", "pause"])
    .describe("limit: at the maximum. pause: more replicas did not help"),
  cause: scalingCauseSchema.optional().describe("The requirement that was broken"),
  from: z.int().min(0),
  to: z.int().min(0),
  isApplied: z.boolean().describe("False for a recommendation"),
  reason: z.string(),
  decidedAt: z.iso.datetime(),
  revision: z.int(),
  severity: z.number().describe("The factor by which the requirement was missed"),
  rps: z.number().describe("Successful calls a second"),
  replicaRps: z.number().describe("Calls a second for each replica when a requirement last broke"),
  futileSteps: z.int().describe("How many increases in a row had not helped"),
});

const scalingDecisionSchema = z.object({
  replicas: z.int().min(0).describe("Kept within the function's limits; the minimum under an autoscaler"),
  reason: z.string().describe("The measurements and arithmetic behind the decision"),
  decidedAt: z.iso.datetime(),
  history: z
    .array(scalingStepSchema)
    .max(MAX_SCALING_STEPS)
    .optional()
    .describe("The latest decisions, newest first"),
});

const conditionSchema = z.object({
  type: z.string(),
  status: z.enum(["True", "False", "Unknown"]),
  reason: z.string(),
  message: z.string(),
  lastTransitionTime: z.iso.datetime(),
  observedGeneration: z.int().optional(),
});

export const classRuntimeStatusSchema = healthSchema.extend({
  observedGeneration: z.int().optional().describe("The generation of the spec that this status describes"),
  revision: z.int().optional().describe("The revision that this status describes"),
  ready: z.string().optional().describe("Ready and wanted replicas of all workloads, such as 2/3"),
  functions: z.array(functionStatusSchema).optional(),
  store: workloadStatusSchema.optional(),
  conditions: z.array(conditionSchema).optional().describe("Available, for kubectl wait"),
  scaling: z
    .record(z.string(), scalingDecisionSchema)
    .optional()
    .describe("The scaler's latest decision, by function key. Ignored if requirements.recommendOnly is set"),
});

export type RuntimeState = z.infer<typeof stateSchema>;
export type Health = z.infer<typeof healthSchema>;
export type WorkloadStatus = z.infer<typeof workloadStatusSchema>;
export type FunctionStatus = z.infer<typeof functionStatusSchema>;
export type ScalingCause = z.infer<typeof scalingCauseSchema>;
export type ScalingStep = z.infer<typeof scalingStepSchema>;
export type ScalingDecision = z.infer<typeof scalingDecisionSchema>;
export type ClassRuntimeStatus = z.infer<typeof classRuntimeStatusSchema>;
