import type { FeatureContext } from "@pi-controller/feature";
import { MAX_BLOCKER_LENGTH } from "@pi-controller/hosts";
import { type Implementation, implement, procedure, within } from "@pi-controller/procedures";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { ClustersPort, PinsPort } from "./ports.ts";

/** Returns the facts that a plan needs from the node itself. It has no route, so only other procedures can call it. */
export const inspectNode = procedure({
  name: "power.inspect",
  summary: "Report this node's boot id, pins and pods",
  input: z.strictObject({ node: nodeIdSchema }),
  output: z.object({
    /** Null if this peer cannot take its machine down. */
    bootId: z.string().max(64).nullable(),
    /** The program that blocks restarts and shutdowns. */
    blocker: z.string().max(MAX_BLOCKER_LENGTH).nullable(),
    pins: z.int().nonnegative(),
    pods: z.int().nonnegative().nullable(),
  }),
  right: { verb: "list", resource: "power" },
  at: ({ node }) => node,
});

interface InspectComponents extends Pick<FeatureContext, "clock" | "hasRoot" | "logger"> {
  readonly bootId: () => Promise<string | null>;
  readonly shutdownBlocker: () => Promise<string | null>;
  readonly pins: Pick<PinsPort, "countReserved">;
  readonly clusters: Pick<ClustersPort, "countOwnPods">;
}

const PODS_WITHIN_MS = 2_000;

export function implementInspect({
  bootId,
  clock,
  clusters,
  hasRoot,
  logger,
  pins,
  shutdownBlocker,
}: InspectComponents): Implementation {
  return implement(inspectNode, async () => ({
    bootId: hasRoot() ? await bootId() : null,
    blocker: hasRoot() ? await shutdownBlocker() : null,
    pins: pins.countReserved(),
    // A broken Kubernetes may be the very reason for the restart.
    pods: await within(clock, PODS_WITHIN_MS, "Counting pods", clusters.countOwnPods()).catch(
      (error: unknown) => {
        logger.info({ error }, "Could not count the pods of this node");
        return null;
      },
    ),
  }));
}
