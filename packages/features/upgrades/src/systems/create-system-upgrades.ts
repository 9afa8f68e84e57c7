import type { Feature } from "@pi-controller/feature";
import { type Implementation, implement } from "@pi-controller/procedures";
import type { Service } from "@pi-controller/runtime";
import type { UpgradesContext } from "../context.ts";
import { listSystems, planSystemUpgrade, startSystemUpgrade } from "../contract/index.ts";
import { withDeviceRemarks } from "../device-remarks.ts";
import { NewVersionWatch } from "../new-version-watch.ts";
import type { PeerHealthPort } from "../ports.ts";
import type { UpgradeClient } from "../root/index.ts";
import { NodeSystems } from "./node-systems.ts";
import { type SystemPlanOptions, systemUpgradePlan } from "./plan-system-upgrade.ts";
import { systemSteps } from "./system-steps.ts";

/** Upgrades Debian and the kernel on nodes whose card has two system partitions. */
export function createSystemUpgrades(
  components: UpgradesContext & { readonly health: PeerHealthPort; readonly host: UpgradeClient },
): Required<Pick<Feature, "actions" | "procedures" | "services">> & Pick<NodeSystems, "publish"> {
  const { confirm, host, logger, nodes, operations } = components;
  const systems = new NodeSystems(components);
  const publishSystem = () => {
    systems.publish().catch((error: unknown) => {
      logger.warn({ error }, "Could not publish this node's system version");
    });
  };
  const trial = {
    last: async () => (await host.installedSystem()).upgrade,
    keep: (upgrade: string) => host.keepSystem(upgrade),
  };
  const watch = new NewVersionWatch({ ...components, trial, onSettled: publishSystem });
  const planOf = (wanted: Pick<SystemPlanOptions, "healthyWithinMs"> & Partial<SystemPlanOptions>) =>
    systemUpgradePlan({
      release: undefined,
      node: undefined,
      ...wanted,
      self: nodes.self,
      nodes: systems.all(),
    });
  const telling: Service = {
    name: "system",
    start: async () => publishSystem(),
    stop: async () => {},
  };
  const procedures: readonly Implementation[] = [
    implement(listSystems, async () => ({ items: [...systems.all()] })),
    implement(planSystemUpgrade, async (wanted, context) =>
      operations.preview(await withDeviceRemarks(components, planOf(wanted), context), context),
    ),
    implement(startSystemUpgrade, async ({ password, ...wanted }, context) => {
      await confirm(password, context);
      return operations.start(planOf(wanted), context);
    }),
  ];
  return {
    procedures,
    actions: systemSteps({ ...components, watch }),
    services: [telling, watch],
    publish: () => systems.publish(),
  };
}
