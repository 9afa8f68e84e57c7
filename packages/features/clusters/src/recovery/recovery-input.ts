import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { clusterKeySchema, clusterSettingsSchema } from "../records.ts";
import { removalNoticeSchema } from "../removal-notices.ts";

export const RECOVERY_STEPS = [
  "confirm-outage",
  "hold-server",
  "stop-server",
  "copy-etcd",
  "reset-etcd",
  "remove-member",
  "clear-etcd",
  "resume-server",
] as const;
export type RecoveryStep = (typeof RECOVERY_STEPS)[number];

export const recoveryInputSchema = z.object({
  cluster: clusterKeySchema,
  settings: clusterSettingsSchema,
  /** The name under which a server keeps a copy of its data. */
  copy: z.string(),
  /** The server that the step is about. */
  kubeName: z.string(),
  /** The server that the others join. */
  source: nodeIdSchema,
  sourceAddress: z.ipv4(),
  /** The Kubernetes names of the servers that remain. */
  staying: z.array(z.string()),
  /** Where a quorum could still be, including lost servers. */
  serverAddresses: z.array(z.string()),
  notices: z.array(removalNoticeSchema),
});
export type RecoveryInput = z.infer<typeof recoveryInputSchema>;
