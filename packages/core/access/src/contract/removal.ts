import { planIdSchema } from "@pi-controller/schema";
import * as z from "zod";

/** The fields of a request that withdraws access. */
export const theftFields = {
  stolen: z
    .boolean()
    .optional()
    .describe(
      "A thief may have used this access, so put the rules, jobs and settings that it made up for review",
    ),
  planId: planIdSchema,
};

export const takeoverFields = {
  ...theftFields,
  takeOver: z.boolean().optional().describe("The opposite of stolen, and the default"),
};

interface TheftSigns {
  readonly stolen?: boolean | undefined;
  readonly takeOver?: boolean | undefined;
  readonly retired?: boolean | undefined;
  readonly reason?: string | undefined;
}

/** Any sign of a theft wins, because the thief's records would otherwise stay in force. */
export function isStolen({ reason = "", retired, stolen, takeOver }: TheftSigns): boolean {
  if (stolen === true || takeOver === false || retired === false) return true;
  const affirmed = reason.replaceAll(/(\bnot?|\bnever|n['\u2019]t) (stolen|theft)\b/gi, "");
  return stolen === undefined && retired === undefined && /\b(stolen|theft)\b/i.test(affirmed);
}
