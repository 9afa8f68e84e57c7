import {
  defineRootActions,
  type RootClient,
  rootAction,
  trialIdSchema,
  unprivilegedAction,
} from "@pi-controller/hosts";
import { clusterFilterSchema, firewallRulesSchema, firewallTrialSchema } from "../contract/rules.ts";
import { filterCluster, removeClusterFilter, storedClusterFilter } from "./cluster-filter.ts";
import { changeFirewall, firewallState, keepFirewall, removeFirewall, tryFirewall } from "./firewall.ts";
import { simulation } from "./simulation.ts";

export const firewallActions = defineRootActions(
  {
    /** The confirmed rules, and the trial that is running. */
    firewall: unprivilegedAction(firewallState),
    listeningTcpPorts: unprivilegedAction(async (access) =>
      (await import("./listening-ports.ts")).listeningTcpPorts(access),
    ),
    /**
     * Applies rules on trial. Unless `keepFirewall` is called in time, the machine rolls them back by itself, even if the
     * peer is gone. A reboot drops them at once.
     *
     * @throws MeshError FAILED_PRECONDITION without nftables; ABORTED while another trial is running
     */
    tryFirewall: rootAction({
      effect: "write",
      input: firewallTrialSchema,
      inputName: "firewall trial",
      run: tryFirewall,
    }),
    /** Confirms a trial, so that its rules survive reboots. @throws MeshError FAILED_PRECONDITION after the rollback */
    keepFirewall: rootAction({
      effect: "write",
      input: trialIdSchema,
      inputName: "firewall trial",
      run: keepFirewall,
    }),
    /**
     * Replaces the confirmed rules without a trial. Does nothing if they are already in force.
     *
     * @throws MeshError FAILED_PRECONDITION while the firewall is off; ABORTED while a trial is running
     */
    changeFirewall: rootAction({
      effect: "write",
      input: firewallRulesSchema,
      inputName: "firewall rules",
      run: changeFirewall,
    }),
    /** Removes our rules. Those of other programs stay. */
    removeFirewall: rootAction({ effect: "write", run: removeFirewall }),
    /** The cluster filter; null if there is none. */
    clusterFilter: unprivilegedAction(storedClusterFilter),
    /** Where this machine sends the traffic for other nodes' pods. */
    podGateways: unprivilegedAction(async (access) =>
      (await import("./pod-gateways.ts")).podGateways(access),
    ),
    /** Applies that filter, now and at every boot. @throws MeshError FAILED_PRECONDITION without nftables */
    filterCluster: rootAction({
      effect: "write",
      input: clusterFilterSchema,
      inputName: "cluster filter",
      run: filterCluster,
    }),
    removeClusterFilter: rootAction({ effect: "write", run: removeClusterFilter }),
  },
  {
    simulation,
    // Without a mesh nobody could manage the firewall, and its rules would block the machine's next use.
    async cleanUp(root, logger) {
      const { kept, trying } = await root.firewall();
      if ((await root.clusterFilter()) !== null) await root.removeClusterFilter();
      if (kept === null && trying === null) return;
      await root.removeFirewall();
      logger.warn({}, "Removed the firewall because this machine no longer belongs to a mesh");
    },
  },
);

export type FirewallClient = RootClient<typeof firewallActions>;
