// Peers as they ship, in a cgroup with the limits of a small machine.
import { join } from "node:path";
import type { BackupList } from "@pi-controller/backups";
import { bearer } from "../../scripts/mesh-setup.ts";
import { bundleDirectory } from "../../scripts/processes.ts";
import { Cgroup } from "./cgroup.ts";
import { type Cleanup, fetchJson, PeerProcess, type PeerProcessOptions } from "./peer-process.ts";
import { PATIENCE_MS, waitFor } from "./wait.ts";

export type LaunchOptions = Pick<PeerProcessOptions, "access" | "flags" | "name" | "wrapper">;

/** Creates a cgroup with 200 MB, the least memory that the documentation allows a peer. */
export function smallCgroup(cleanup: Cleanup, cores: number): Cgroup {
  const cgroup = new Cgroup(`pi-controller-small-${process.pid}`);
  const isRemoved = () => {
    cgroup.remove();
    return true;
  };
  cleanup.add(() => waitFor("the cgroup is removed", isRemoved));
  cgroup.create({ memoryBytes: 200e6, cores });
  return cgroup;
}

/** Starts a peer through its launcher. Requests to it allow for a password hash on a fraction of a core. */
export async function launchPeer(
  cleanup: Cleanup,
  { flags = [], ...options }: LaunchOptions,
): Promise<PeerProcess> {
  const peer = await PeerProcess.start({
    ...options,
    program: [join(bundleDirectory, "pi-controller")],
    env: { NODE: process.execPath },
    dataDirectory: join(cleanup.temporaryDirectory(), "data"),
    flags: ["--no-mdns", ...flags],
    fetchJson: (url, init) => fetchJson(url, { timeoutMs: PATIENCE_MS, ...init }),
  });
  return cleanup.peer(peer);
}

/**
 * Makes a backup while a user logs in, which is when a peer needs the most memory.
 *
 * @returns the backup, once its trial restore has ended
 */
export async function backUpDuringLogin(peer: PeerProcess): Promise<BackupList["items"][number]> {
  const post = async (path: string, request: object) => {
    // Not `peer.send`, because the recovery kit is not JSON.
    const answer = await fetch(`${peer.url}/api/v2/${path}`, {
      method: "POST",
      headers: { ...bearer(peer.access), "content-type": "application/json" },
      body: JSON.stringify(request),
    });
    const text = await answer.text();
    if (!answer.ok) throw new Error(`POST ${path}: ${answer.status} ${text}`);
    return text;
  };
  const { password, userName } = peer.access;
  await post("backup-kit", { password });
  const [made] = await Promise.all([post("backups", {}), post("session", { userName, password })]);
  const { id } = JSON.parse(made) as { id: string };
  return waitFor("the trial restore has ended", async () => {
    const { items } = (await peer.request("/api/v2/backups")).body as BackupList;
    return items.find((backup) => backup.id === id && backup.trial.state !== "running");
  });
}
