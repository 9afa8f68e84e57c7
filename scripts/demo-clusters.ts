// What the clusters of `npm start` run on: the stand-in for K3s, with a real control plane where that is possible.
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { startK3sMirror } from "../test/k3s/mirror.ts";
import { prepareForStandIn } from "../test/k3s/simulated-machine.ts";
import {
  KUBERNETES_VERSION,
  kubernetesMissing,
  REAL_CONTROL_PLANE,
} from "../test/support/kubernetes-tools.ts";

/** Two of each, so that there is an upgrade to try. The newest comes first. */
const SIMULATED_VERSIONS = ["v1.37.2+k3s1", "v1.37.1+k3s1"];
const REAL_VERSIONS = [`v${KUBERNETES_VERSION}+k3s2`, `v${KUBERNETES_VERSION}+k3s1`];

export interface DemoClusters {
  /** Flags that make a peer download the stand-in instead of K3s. */
  readonly flags: readonly string[];
  /** Tells the user which parts of their clusters are real. */
  readonly description: string;
  /** Prepares the simulated machine of a peer that is about to start. */
  prepare(peerDirectory: string): void;
}

/**
 * Serves the stand-in's releases to the demo's peers. A mesh that is kept stays with the kind of control plane that it
 * began with, because neither kind reads the other's data.
 *
 * @param directory the demo's data directory
 * @throws Error if the mesh began with real Kubernetes, and its programs are missing now
 */
export async function startDemoClusters(directory: string): Promise<DemoClusters> {
  const releases = join(directory, "k3s-releases");
  const marker = join(directory, "real-kubernetes");
  const missing = kubernetesMissing();
  if (missing === undefined && !existsSync(releases)) writeFileSync(marker, "");
  const isReal = existsSync(marker);
  if (isReal && missing !== undefined) throw new Error(`The mesh in ${directory} ${missing}`);
  const { flags } = await startK3sMirror(releases, isReal ? REAL_VERSIONS : SIMULATED_VERSIONS);
  return {
    flags,
    description: isReal
      ? "Clusters have a real control plane, so kubectl and GPIOPin work. Their nodes are simulated, and run no pods."
      : `Clusters are simulated. A real control plane ${missing ?? "needs a new --data-dir"}.`,
    prepare: (peerDirectory) => prepareForStandIn(peerDirectory, isReal ? REAL_CONTROL_PLANE : {}),
  };
}
