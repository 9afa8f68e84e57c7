import { askSupervisor, reachServer } from "../agent/join.ts";
import { type JsonObject, objectsAt } from "../client/object.ts";
import type { Member } from "../datastore/etcd.ts";
import { FatalError, log, messageOf } from "../log.ts";
import type { ClusterFiles, SharedFiles } from "../pki/cluster-files.ts";
import { type CriticalSettings, differingSettings } from "./critical-settings.ts";

/**
 * Fetches the shared cluster data from another server. Unlike an agent, a server that is refused exits, and systemd
 * restarts it.
 *
 * @returns the etcd members to join
 * @throws FatalError with K3s' message
 */
export async function joinCluster(
  url: string,
  token: string | undefined,
  settings: CriticalSettings,
  files: ClusterFiles,
): Promise<readonly Member[]> {
  if (token === undefined)
    throw new FatalError("starting kubernetes: preparing server: K3S_TOKEN is required to join a cluster");
  try {
    const access = await reachServer(url, token, "server");
    const theirs = JSON.parse(await askSupervisor(access, "/v1-k3s/config")) as CriticalSettings;
    const differing = differingSettings(settings, theirs);
    for (const name of differing) log.warn(`critical configuration mismatched: ${name}`);
    if (differing.length > 0)
      throw new Error(
        "failed to validate server configuration: critical configuration value mismatch between servers",
      );
    const shared = JSON.parse(await askSupervisor(access, "/v1-k3s/server-bootstrap")) as SharedFiles;
    const info = JSON.parse(await askSupervisor(access, "/db/info")) as JsonObject;
    files.writeShared(shared);
    return objectsAt(info, "members") as unknown as Member[];
  } catch (error) {
    throw new FatalError(
      `starting kubernetes: preparing server: failed to bootstrap cluster data: ${messageOf(error)}`,
    );
  }
}
