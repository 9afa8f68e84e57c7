import * as z from "zod";

export const clusterSchema = z.string().min(1).max(40);

/** These names become part of a Kubernetes URL, so the patterns admit nothing that could change its path. */
export const dnsLabelSchema = z
  .string()
  .regex(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/, "must be 1 to 63 lower-case letters, digits and hyphens");
export const podNameSchema = z
  .string()
  .regex(/^[a-z0-9][a-z0-9.-]{0,252}$/, "must be the name of a pod or workload, such as web");

/** The input of a list that covers all clusters by default. */
export const scopeSchema = z.strictObject({
  cluster: clusterSchema.optional().describe("Only this cluster"),
  namespace: dnsLabelSchema.optional().describe("Only this namespace"),
});

/** The clusters that are missing from such a list. */
export const unreachableSchema = z.array(z.object({ cluster: z.string(), message: z.string() }));
