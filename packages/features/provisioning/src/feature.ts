import type { Feature, FeatureContext } from "@pi-controller/feature";
import { implement } from "@pi-controller/procedures";
import type { CertificateFacts, Enrolment } from "@pi-controller/trust";
import {
  createJoinFile,
  deprovisionNode,
  findMachines,
  getInstallation,
  provisionNode,
} from "./contract/index.ts";
import { installationPage } from "./installation-page.ts";
import type { machineFinder } from "./machine-finder.ts";
import { actingUser, enrolmentMesh, rosterMachines } from "./mesh-adapters.ts";
import type { ClustersPort, ProvisioningPorts } from "./ports.ts";
import type { ProvisioningParts } from "./provisioning.ts";
import { provisioningActions } from "./root/index.ts";
import { SelfInstallation } from "./self-installation.ts";
import { SshLoginStore, withRootBySsh } from "./ssh-login-store.ts";
import { provisioningSteps } from "./steps.ts";
import { UpgradeCommand } from "./upgrade-command.ts";

// Few nodes ever install another, so this code and SSH are loaded on first use.
const useCases = () => import("./provisioning.ts");
const fetchHostKey: ProvisioningParts["fetchHostKey"] = async (server, timeoutMs) =>
  (await import("@pi-controller/hosts/ssh")).fetchHostKey(server, timeoutMs);

/** The dependencies of provisioning, beyond its context. */
export interface ProvisioningDependencies {
  readonly clusters: ClustersPort;
  readonly enrolment: Enrolment;
  /** The URLs at which other machines reach this node's API. */
  readonly apiUrls: () => readonly string[];
  /** The certificate that this node's API serves. */
  readonly certificate: () => Pick<CertificateFacts, "parsed">;
}

/** Installs the peer on new machines, and upgrades nodes of another protocol: over SSH, or through a script that they fetch from `installation`. */
export function provisioningFeature(
  context: FeatureContext,
  { apiUrls, certificate, clusters, enrolment }: ProvisioningDependencies,
): Feature & { readonly installation: SelfInstallation } {
  const ports: ProvisioningPorts = {
    clusters,
    machines: rosterMachines(context.nodes.self, context.roster, enrolment),
    mesh: enrolmentMesh(enrolment, context.trust),
    page: () => installationPage(apiUrls(), certificate()),
  };
  const upgradeCommand = new UpgradeCommand({ ...context, ...ports });
  const installation = new SelfInstallation({ ...context, ...ports, upgradeCommand });
  const parts = {
    ...context,
    ...ports,
    installation,
    upgradeCommand,
    logins: new SshLoginStore(context),
    fetchHostKey,
    withRoot: withRootBySsh,
  };
  const host = context.rootClient(provisioningActions);
  let find: ReturnType<typeof machineFinder> | undefined;
  return {
    procedures: [
      implement(provisionNode, async (input, call) => (await useCases()).provision(parts, input, call)),
      implement(findMachines, async ({ range }) => {
        const finder = await import("./machine-finder.ts");
        find ??= finder.machineFinder({ ...parts, host });
        return find(range);
      }),
      implement(getInstallation, () => ({ ...ports.page(), upgradeToken: upgradeCommand.token() })),
      implement(createJoinFile, async (request, call) => {
        const { makeJoinFile } = await import("./join-file.ts");
        return makeJoinFile(
          {
            clock: context.clock,
            page: ports.page,
            nodes: context.roster.all(),
            rootCertificate: context.trust.view.rootCertificate,
            createToken: (wanted) => enrolment.createJoinToken(wanted, actingUser(call)),
          },
          request,
        );
      }),
      implement(deprovisionNode, async (input, call) => (await useCases()).deprovision(parts, input, call)),
    ],
    actions: provisioningSteps(parts),
    services: [upgradeCommand.noticeService()],
    installation,
  };
}
