// The steps of backups and restores. Every peer loads this file.
import { dnsLabelSchema, nodeIdSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";

const dataSet = z.object({ name: dnsLabelSchema });
const backup = dataSet.extend({ keeper: nodeIdSchema, repository: ulidSchema, snapshot: z.string().max(64) });
/** Makes the names of a restore's volumes unique. */
const restoreId = ulidSchema;

export const steps = {
  backUp: {
    name: "deployments.back-up",
    input: dataSet.extend({ test: z.boolean(), releaseLastGood: z.boolean().optional() }),
  },
  restoreObjects: { name: "deployments.restore-objects", input: backup.extend({ replace: z.boolean() }) },
  restoreVolumes: { name: "deployments.restore-volumes", input: backup.extend({ restoreId }) },
  mountVolumes: {
    name: "deployments.mount-volumes",
    input: dataSet.extend({ restoreId, kubeName: z.string().max(253) }),
  },
};
export type StepInput<Name extends keyof typeof steps> = z.infer<(typeof steps)[Name]["input"]>;

/** A restoring node asks the keeper for read access. The payload is the repository's id. */
export const LOAN_QUESTION = "deployments.borrow-backup";
