import type { KnownNodes } from "@pi-controller/feature";
import { oneOf, type StepAction, stepAction } from "@pi-controller/operations";
import type { Clock } from "@pi-controller/runtime";
import * as z from "zod";
import { debianReleaseSchema } from "../contract/machine-state.ts";
import { type MachineUpgrade, rollBackUpgrade, runUpgrade, upgradeOf } from "../machine-upgrade.ts";
import type { NewVersionWatch } from "../new-version-watch.ts";
import { hasLivePeer } from "../ports.ts";
import type { UpgradeClient } from "../root/index.ts";

export interface SystemStepParts {
  readonly host: Pick<UpgradeClient, "installedSystem" | "upgradeSystem" | "trySystem" | "returnSystem">;
  readonly nodes: KnownNodes;
  readonly watch: Pick<NewVersionWatch, "follow">;
  readonly clock: Clock;
}

const inputSchema = z.object({ release: debianReleaseSchema.nullable(), healthyWithinMs: z.number() });

/** The steps that a node runs for a system upgrade: building the new system, and restarting into it. */
export function systemSteps({ clock, host, nodes, watch }: SystemStepParts): readonly StepAction[] {
  const upgradeWith = ({ healthyWithinMs, release }: z.infer<typeof inputSchema>): MachineUpgrade => ({
    last: async () => (await host.installedSystem()).upgrade,
    begin: ({ operation }) =>
      host.upgradeSystem({
        id: operation,
        release,
        withinMs: healthyWithinMs,
        needsMesh: hasLivePeer(nodes),
      }),
    tryReady: (operation) => host.trySystem(operation),
    goBack: (operation) => host.returnSystem(operation),
    words: {
      begin: "Copying the system, and upgrading the copy",
      goBack: () => "Rolling back to the previous system",
      failed: ({ reason }) =>
        `This node was rolled back to its previous system: ${reason ?? "unknown reason"}`,
      advice: "Check the log on that node: journalctl --unit pi-controller-system-upgrade",
    },
    watch,
    clock,
  });
  return [
    stepAction({
      name: "upgrades.make-system",
      isCoveredBy: oneOf({ verb: "create", resource: "upgrades" }),
      input: inputSchema,
      isPreparation: true,
      isDone: async (input, { operation }) =>
        ["ready", "kept"].includes((await upgradeOf(upgradeWith(input), operation))?.stage ?? ""),
      run: (input, context) => runUpgrade(upgradeWith(input), context, { onlyPrepare: true }),
      undo: (input, context) => rollBackUpgrade(upgradeWith(input), context),
    }),
    stepAction({
      name: "upgrades.try-system",
      isCoveredBy: oneOf({ verb: "create", resource: "upgrades" }),
      input: inputSchema,
      isDone: async (input, { operation }) =>
        (await upgradeOf(upgradeWith(input), operation))?.stage === "kept",
      run: (input, context) => runUpgrade(upgradeWith(input), context),
      undo: (input, context) => rollBackUpgrade(upgradeWith(input), context),
    }),
  ];
}
