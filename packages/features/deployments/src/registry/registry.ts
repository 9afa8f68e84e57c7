import { SerialQueue } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { Planner } from "../planning/planner.ts";
import type { DeploymentsComponents } from "../ports.ts";
import { StatusReader } from "../rollout/status-reader.ts";
import { RegistryBackup } from "./backup.ts";
import { DeploymentApi } from "./deployment-api.ts";
import type { DeploymentStore } from "./deployment-store.ts";
import { PackageApi } from "./package-api.ts";
import { PackageStore } from "./package-store.ts";
import type { PackageVersions } from "./package-versions.ts";

const MAX_WAITING_CHANGES = 256;

/** The interface used by the procedures and the backup part. */
export interface Registry {
  readonly packages: PackageApi;
  readonly deployments: DeploymentApi;
  readonly backup: RegistryBackup;
}

export function createRegistry(
  shared: DeploymentsComponents & {
    readonly deployments: DeploymentStore;
    readonly versions: PackageVersions;
  },
): Registry {
  const components = {
    ...shared,
    packageStore: new PackageStore(shared.versions),
    planner: new Planner(shared),
    statusReader: new StatusReader(shared),
    changes: new SerialQueue({
      maxWaiting: MAX_WAITING_CHANGES,
      refusal: () => new MeshError("RESOURCE_EXHAUSTED", "Too many changes are queued. Try again shortly"),
    }),
  };
  const packages = new PackageApi(components);
  const deployments = new DeploymentApi(components);
  return { packages, deployments, backup: new RegistryBackup(components, { packages, deployments }) };
}
