import * as z from "zod";

/**
 * A fencing token, `<epoch>.<seq>`, which increases with each grant of an owner. It is not a secret. A write must carry the
 * token of the current grant. See M. Kleppmann, "How to do distributed locking".
 */
export const fencingTokenSchema = z
  .string()
  .regex(/^(0|[1-9]\d{0,14})\.(0|[1-9]\d{0,14})$/, "must be a fencing token such as 3.17")
  .describe("Fencing token of the reservation");
export type FencingToken = z.infer<typeof fencingTokenSchema>;
