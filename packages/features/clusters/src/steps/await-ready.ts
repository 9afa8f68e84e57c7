import { k3sVersionSchema } from "@pi-controller/hosts/contract";
import { type StepAction, stepAction } from "@pi-controller/operations";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { clusterKeySchema } from "../records.ts";
import type { StepComponents } from "./run-k3s.ts";

/** Waits until K3s runs on this node after a restart, and Kubernetes reports the node as ready. */
export function awaitReady({ k3s }: StepComponents): StepAction {
  return stepAction({
    name: "clusters.await-ready",
    input: z.object({ cluster: clusterKeySchema, version: k3sVersionSchema, servers: z.array(nodeIdSchema) }),
    isIrreversible: true,
    run: ({ cluster, servers, version }, context) =>
      k3s.untilReady(context, () => k3s.checkNode(k3s.recordOf(cluster), version, servers, context)),
  });
}
