import { pinTextSchema } from "@pi-controller/hardware/schemas";
import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, ownCertificateViewSchema } from "@pi-controller/schema";
import * as z from "zod";

export const checkSchema = z.object({
  /** What was checked, such as `Power supply`. */
  name: z.string(),
  /** `warning`: it works, but not as well as it could. `skipped`: it could not be checked, or does not apply. */
  status: z.enum(["ok", "warning", "failed", "skipped"]),
  /** What was found. Contains no secrets, host names or addresses. */
  detail: z.string(),
  /** How to fix a warning or failure. */
  fix: z.string().optional(),
  /** The place in the manual that explains a warning or failure. */
  manual: z.string().optional(),
});
export type Check = z.infer<typeof checkSchema>;

const checksSchema = z.array(checkSchema).readonly();

export const diagnosisSchema = z.object({
  /** Pi-Controller's version. */
  version: z.string(),
  model: z.string(),
  operatingSystem: z.string(),
  kernel: z.string(),
  simulated: z.boolean(),
  checks: checksSchema,
});
export type Diagnosis = z.infer<typeof diagnosisSchema>;

const node = "/api/v2/nodes/{id}";

export const diagnoseNode = procedure({
  name: "nodes.doctor",
  summary: "Check a node's hardware and system, and show how to fix each problem",
  input: z.strictObject({ id: nodeIdSchema }),
  output: diagnosisSchema,
  right: { verb: "get", resource: "metrics", name: "id" },
  at: ({ id }) => id,
  errors: ["UNAVAILABLE"],
  http: { method: "GET", path: `${node}/doctor` },
});

export const listOwnCertificates = procedure({
  name: "nodes.certificates",
  summary: "List the certificates that a node loads from the files in its setting tls-cert",
  input: z.strictObject({ id: nodeIdSchema }),
  output: z.object({ items: z.array(ownCertificateViewSchema) }),
  right: { verb: "get", resource: "nodes", name: "id" },
  at: ({ id }) => id,
  errors: ["UNAVAILABLE"],
  http: { method: "GET", path: `${node}/certificates` },
});

export const testPins = procedure({
  name: "nodes.test-pins",
  summary: "Test two pins that are connected by a jumper wire",
  description:
    "Tests pulls, output, input, edges and PWM. It reserves both pins for about two seconds and drives them, so disconnect " +
    "everything else from them first.",
  input: z.strictObject({
    id: nodeIdSchema,
    from: pinTextSchema.describe("The pin that sends edges and PWM"),
    to: pinTextSchema.describe("The pin that measures them"),
  }),
  output: z.object({ simulated: z.boolean(), checks: checksSchema }),
  right: { verb: "create", resource: "gpio" },
  changes: "state",
  at: ({ id }) => id,
  errors: ["ALREADY_EXISTS", "FAILED_PRECONDITION", "UNAVAILABLE"],
  http: { method: "POST", path: `${node}/pin-test` },
});
