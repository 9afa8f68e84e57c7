import { appActions } from "@pi-controller/apps/root";
import { k3sActions } from "@pi-controller/clusters/root";
import { firewallActions } from "@pi-controller/firewall/root";
import { hostActions, loginActions, type RootActionSet } from "@pi-controller/hosts";
import { imageActions } from "@pi-controller/images/root";
import { jobActions } from "@pi-controller/jobs/root";
import { machineActions } from "@pi-controller/machine/root";
import { addressActions } from "@pi-controller/mesh-address/root";
import { expanderActions } from "@pi-controller/pins/root";
import { powerActions } from "@pi-controller/power/root";
import { provisioningActions } from "@pi-controller/provisioning/root";
import { sensorActions } from "@pi-controller/sensors/root";
import { upgradeActions } from "@pi-controller/upgrades/root";

/** Everything that the peer can have done as root. The root helper and the simulated machine run nothing else. */
export const allowList: readonly RootActionSet[] = [
  hostActions,
  loginActions,
  firewallActions,
  addressActions,
  provisioningActions,
  machineActions,
  upgradeActions,
  k3sActions,
  imageActions,
  powerActions,
  jobActions,
  sensorActions,
  expanderActions,
  appActions,
];
