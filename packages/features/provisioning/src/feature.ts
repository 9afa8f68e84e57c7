import type { Feature, FeatureContext } from "@pi-controller/feature";
import { fetchHostKey } from "@pi-controller/hosts/ssh";
import { implement } from "@pi-controller/procedures";
import { deprovisionNode, findMachines, getInstallation, provisionNode } from "./contract/index.ts";
import { Logins, withRootBySsh } from "./logins.ts";
import { machineFinder } from "./machine-finder.ts";
import type { ProvisioningPorts } from "./ports.ts";
import { deprovision, provision } from "./provisioning.ts";
import { provisioningActions } from "./root/index.ts";
import { SelfInstallation } from "./self-installation.ts";
import { provisioningSteps } from "./steps.ts";

/** Installs the peer on new machines: over SSH, or through a script that they fetch from `installation`. */
export function provisioningFeature(
  context: FeatureContext,
  ports: ProvisioningPorts,
): Feature & { readonly installation: SelfInstallation } {
  const parts = { ...context, ...ports, logins: new Logins(context), fetchHostKey, withRoot: withRootBySsh };
  const find = machineFinder({ ...parts, host: context.rootClient(provisioningActions) });
  return {
    procedures: [
      implement(provisionNode, (input, call) => provision(parts, input, call)),
      implement(findMachines, ({ range }) => find(range)),
      implement(getInstallation, () => ports.page()),
      implement(deprovisionNode, (input, call) => deprovision(parts, input, call)),
    ],
    actions: provisioningSteps(parts),
    installation: new SelfInstallation(parts),
  };
}
