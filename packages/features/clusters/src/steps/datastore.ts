import { k3sVersionSchema } from "@pi-controller/hosts/contract";
import { type StepContext, StepFailure, stepAction } from "@pi-controller/operations";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { identityOf } from "../kube/kube-nodes.ts";
import { clusterKeySchema, clusterSettingsSchema } from "../records.ts";
import { RECOVERY_STEPS, recoveryInputSchema } from "../recovery/recovery-input.ts";
import type { StepComponents } from "./run-k3s.ts";
import { withKubeRetries } from "./waiting.ts";

/** Takes a snapshot of a cluster's data on a server, before an irreversible change. */
export function saveSnapshot({ host }: StepComponents) {
  return stepAction({
    name: "clusters.snapshot",
    input: z.object({ name: z.string() }),
    async run({ name }) {
      await host.saveK3sSnapshot(name).catch((error: unknown) => {
        // The step was interrupted after it took the snapshot.
        if (!(error instanceof MeshError) || error.code !== "ALREADY_EXISTS") throw error;
      });
    },
  });
}

const moveInput = z.object({
  cluster: clusterKeySchema,
  version: k3sVersionSchema,
  settings: clusterSettingsSchema,
  /** The name of the snapshot from before the migration. */
  snapshot: z.string(),
});

/** Restarts the only server of a cluster so that K3s copies its data from SQLite to etcd, and waits until it is ready. */
export async function restartOnEtcd(
  { host, k3s }: Pick<StepComponents, "host" | "k3s">,
  { cluster, version, settings }: Omit<z.infer<typeof moveInput>, "snapshot">,
  context: StepContext,
): Promise<void> {
  const record = k3s.recordOf(cluster);
  context.report("Restarting K3s, which copies its data to etcd");
  await host.stopK3s();
  await k3s.configure(cluster, { settings, joining: null, clusterInit: true });
  await host.startK3s();
  await k3s.untilReady(context, () => k3s.checkOwnServer(record, version));
}

/** Migrates a cluster's only server from SQLite to etcd, so that more servers can join. K3s cannot undo that. */
export function moveToEtcd({ host, k3s }: StepComponents) {
  return stepAction({
    name: "clusters.move-to-etcd",
    input: moveInput,
    async run({ cluster, version, settings, snapshot }, context) {
      const record = k3s.recordOf(cluster);
      await restartOnEtcd({ host, k3s }, { cluster, version, settings }, context);
      // An interrupted copy silently leaves K3s with an empty database (k3s-io/k3s issue 3231).
      if ((await withKubeRetries(host, context, identityOf)) !== record.dataIdentity) {
        throw new StepFailure("K3s started with an empty database instead of this cluster's data", {
          advice: `The data is safe in the snapshot ${snapshot} on this node: restore it before you continue.`,
        });
      }
    },
  });
}

/** The steps of a recovery, whose code is loaded on first use. */
export const recoverySteps = RECOVERY_STEPS.map(
  (step) => (components: StepComponents) =>
    stepAction({
      name: `clusters.${step}`,
      input: recoveryInputSchema,
      async run(input, context) {
        const { runRecoveryStep } = await import("../recovery/recovery-steps.ts");
        await runRecoveryStep(step, components, input, context);
      },
    }),
);
