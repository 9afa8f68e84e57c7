import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { simulatedPlace } from "@pi-controller/hosts/simulated";

/**
 * Sets up a peer's simulated machine to run the stand-in, as a real one runs K3s. Call it before the peer starts.
 *
 * @param dataDirectory of the peer
 * @param more environment variables for all programs on that machine
 */
export function prepareForStandIn(dataDirectory: string, more: Readonly<Record<string, string>> = {}): void {
  const { address, environmentFile, root } = simulatedPlace(dataDirectory);
  const variables = {
    K3S_STAND_IN_ROOT: root,
    K3S_STAND_IN_ADDRESS: address,
    // Peers of one mesh have their data directories side by side.
    K3S_STAND_IN_SHARED_ETCD: join(resolve(dataDirectory, ".."), "simulated-etcd"),
    NODE: process.execPath,
    ...more,
  };
  mkdirSync(dirname(environmentFile), { recursive: true });
  writeFileSync(
    environmentFile,
    Object.entries(variables)
      .map(([name, value]) => `${name}=${value}\n`)
      .join(""),
  );
}
