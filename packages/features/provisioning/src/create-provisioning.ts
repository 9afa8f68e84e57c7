import type { PackageSource } from "@pi-controller/hosts/package";
import { fetchHostKey } from "@pi-controller/hosts/ssh";
import type { Operations, StepAction } from "@pi-controller/operations";
import { type Implementation, implement } from "@pi-controller/procedures";
import type { Clock } from "@pi-controller/runtime";
import {
  deprovisionNode,
  findMachines,
  getInstallation,
  type InstallationPage,
  provisionNode,
} from "./contract/index.ts";
import { Logins, withRootBySsh } from "./logins.ts";
import { MachineFinder } from "./machine-finder.ts";
import type { ClustersPort, MachinesPort, MeshPort } from "./ports.ts";
import { Provisioning } from "./provisioning.ts";
import { SelfInstallation } from "./self-installation.ts";
import { provisioningSteps } from "./steps.ts";

export interface ProvisioningComponents {
  readonly machines: MachinesPort;
  readonly mesh: MeshPort;
  readonly clusters: ClustersPort;
  readonly operations: Pick<Operations, "start">;
  /** Our Debian package for other machines. */
  readonly packages: Pick<PackageSource, "find">;
  readonly clock: Clock;
  /** Where this node serves, and what with. */
  readonly page: () => InstallationPage;
  /** Random, and unique. */
  readonly newId: () => string;
}

export interface ProvisioningFeature {
  readonly procedures: readonly Implementation[];
  readonly actions: readonly StepAction[];
  readonly installation: SelfInstallation;
}

export function createProvisioning(components: ProvisioningComponents): ProvisioningFeature {
  const logins = new Logins(components);
  const provisioning = new Provisioning({ ...components, logins, fetchHostKey });
  const finder = new MachineFinder(components);
  return {
    procedures: [
      implement(provisionNode, (input, context) => provisioning.provision(input, context)),
      implement(findMachines, ({ range }) => finder.find(range)),
      implement(getInstallation, () => components.page()),
      implement(deprovisionNode, (input, context) => provisioning.deprovision(input, context)),
    ],
    actions: provisioningSteps({ ...components, logins, withRoot: withRootBySsh }),
    installation: new SelfInstallation(components),
  };
}
