import { SerialQueue } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { Planner } from "../planning/planner.ts";
import type { DeploymentsComponents } from "../ports.ts";
import { StatusReader } from "../rollout/status-reader.ts";
import { DeploymentApi } from "./deployment-api.ts";
import type { DeploymentStore } from "./deployment-store.ts";
import { PackageApi } from "./package-api.ts";
import { PackageStore } from "./package-store.ts";
import type { PackageVersions } from "./package-versions.ts";

const MAX_WAITING_CHANGES = 256;

/** The interface used by the procedures. */
export interface Registry {
  readonly packages: PackageApi;
  readonly deployments: DeploymentApi;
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
  return { packages: new PackageApi(components), deployments: new DeploymentApi(components) };
}
