import * as z from "zod";
import { errorCodes, type FieldProblem } from "./mesh-error.ts";

export const errorCodeSchema = z.enum(errorCodes);

/** A validation error for one input field. */
export const fieldProblemSchema = z.object({
  /** Its path in the request, such as `actions[0].device`. */
  field: z.string(),
  /** What is wrong with it. */
  message: z.string(),
}) satisfies z.ZodType<FieldProblem>;

/** The body of every error answer over HTTP (RFC 9457, `application/problem+json`). */
export const problemSchema = z.object({
  /** Always `about:blank`: see `reason` instead. */
  type: z.literal("about:blank"),
  /** The name of the HTTP status. */
  title: z.string(),
  /** The HTTP status. */
  status: z.int(),
  /** The class of the error. */
  code: errorCodeSchema,
  reason: z
    .string()
    .describe(
      "For programs: a stable, specific cause such as STALE_REVISION, or else the code. New ones may appear",
    ),
  /** For people. The wording may change. */
  detail: z.string(),
  /** Identifies the request in the logs and events of every peer that handled it. */
  correlationId: z.string(),
  /** The fields of the request that were invalid. */
  fields: z.array(fieldProblemSchema).optional(),
  /** The place in the manual that explains the error, such as `guides/locks#voters`. */
  manual: z.string().optional(),
});
export type Problem = z.infer<typeof problemSchema>;
