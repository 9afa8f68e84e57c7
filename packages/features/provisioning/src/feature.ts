import type { Feature, FeatureContext } from "@pi-controller/feature";
import { fetchHostKey } from "@pi-controller/hosts/ssh";
import { implement } from "@pi-controller/procedures";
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

/** What provisioning needs of the roster, of enrolment and of clusters. */
export interface ProvisioningPorts {
  readonly machines: MachinesPort;
  readonly mesh: MeshPort;
  readonly clusters: ClustersPort;
  /** Where this node serves, and what with. */
  readonly page: () => InstallationPage;
}

/** The peer on machines that have none yet: by SSH, or by a script that they fetch from `installation`. */
export function provisioningFeature(
  context: FeatureContext,
  ports: ProvisioningPorts,
): Feature & { readonly installation: SelfInstallation } {
  const components = { ...context, ...ports };
  const logins = new Logins(components);
  const provisioning = new Provisioning({ ...components, logins, fetchHostKey });
  const finder = new MachineFinder(components);
  return {
    procedures: [
      implement(provisionNode, (input, call) => provisioning.provision(input, call)),
      implement(findMachines, ({ range }) => finder.find(range)),
      implement(getInstallation, () => components.page()),
      implement(deprovisionNode, (input, call) => provisioning.deprovision(input, call)),
    ],
    actions: provisioningSteps({ ...components, logins, withRoot: withRootBySsh }),
    installation: new SelfInstallation(components),
  };
}
