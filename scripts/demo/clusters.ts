// What the clusters of `npm start` run on: the stand-in for K3s, with a real control plane where that is possible.
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { startK3sMirror } from "../../test/k3s/mirror.ts";
import {
  KUBERNETES_VERSION,
  kubernetesMissing,
  REAL_CONTROL_PLANE,
} from "../../test/support/kubernetes-tools.ts";

/** Two of each, so that there is an upgrade to try. The newest comes first. */
const SIMULATED_VERSIONS = ["v1.37.2+k3s1", "v1.37.1+k3s1"] as const;
const REAL_VERSIONS = [`v${KUBERNETES_VERSION}+k3s2`, `v${KUBERNETES_VERSION}+k3s1`] as const;

export interface DemoClusters {
  /** Flags that make a peer download the stand-in instead of K3s. */
  readonly flags: readonly string[];
  /** The older of the two releases. */
  readonly firstVersion: string;
  /** The release that a cluster can be upgraded to. */
  readonly nextVersion: string;
  /** Builds a release before a peer asks for it. Never rejects: a download then reports the failure. */
  readonly prepare: (version: string) => Promise<void>;
  /** Tells the user which parts of their clusters are real. */
  readonly description: string;
  /** The variables that the stand-in needs on each simulated machine. */
  readonly environment: Readonly<Record<string, string>>;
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
  mkdirSync(releases, { recursive: true });
  const versions = isReal ? REAL_VERSIONS : SIMULATED_VERSIONS;
  const mirror = await startK3sMirror(releases, versions, { onDemand: true });
  return {
    flags: mirror.flags,
    firstVersion: versions[1],
    nextVersion: versions[0],
    prepare: (version) => mirror.prepare(version).catch(() => undefined),
    description: isReal
      ? "simulated nodes with a real control plane, so kubectl and GPIOPin work"
      : "simulated",
    environment: isReal ? REAL_CONTROL_PLANE : {},
  };
}
