import { procedure } from "@pi-controller/procedures/contract";
import * as z from "zod";
import { clusterSchema, dnsLabelSchema, podNameSchema } from "./names.ts";

export const MAX_POD_LOG_LINES = 5_000;

export const readPodLog = procedure({
  name: "workloads.logs",
  summary: "Show the log of a pod",
  description:
    "Returns the newest lines, oldest first, up to 1 MiB. To follow the log, send the response's `pod`, and its `cursor` as `after`, every second or two.",
  input: z.strictObject({
    cluster: clusterSchema,
    namespace: dnsLabelSchema.describe("The pod's namespace"),
    pod: podNameSchema.describe("The name of a pod, workload or deployment, or the start of a pod's name"),
    container: dnsLabelSchema
      .optional()
      .describe("Default: an unfinished init container, or else the main one"),
    previous: z.boolean().default(false).describe("The log from before the container last restarted"),
    limit: z
      .int()
      .min(1)
      .max(MAX_POD_LOG_LINES)
      .default(200)
      .describe("How many of the newest lines to show"),
    after: z
      .string()
      .regex(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}Z$/, "must be the cursor of an earlier response")
      .optional()
      .describe("The cursor of an earlier response; shows only newer lines"),
  }),
  output: z.object({
    pod: z.string(),
    /** The replicas that the name matched, up to ten. Empty if it was exactly the name of a pod. */
    matches: z.array(z.string()),
    container: z.string(),
    /** `time` is null for a message from the kubelet. */
    items: z.array(z.object({ time: z.string().nullable(), text: z.string() })),
    /** Null while the log is empty. */
    cursor: z.string().nullable(),
    /** Whether lines between `after` and the first of these were left out. */
    missed: z.boolean(),
  }),
  right: { verb: "get", resource: "pod-logs", name: "cluster" },
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "UNAVAILABLE"],
  http: { method: "GET", path: "/api/v2/clusters/{cluster}/namespaces/{namespace}/pods/{pod}/logs" },
});
export type PodLogQuery = z.infer<typeof readPodLog.input>;
export type PodLog = z.infer<typeof readPodLog.output>;
export type PodLogLine = PodLog["items"][number];
