import { existsSync, rmSync } from "node:fs";
import { readBootstrapData } from "../datastore/bootstrap-data.ts";
import { etcdOf, type ServerContext } from "../datastore/datastore.ts";
import { FatalError, log } from "../log.ts";
import type { ClusterFiles } from "../pki/cluster-files.ts";
import { passwordsOf } from "./passwords.ts";

const FLAG_FILE = "db/reset-flag";

/** A server that starts normally may be reset again later. */
export function allowReset(files: ClusterFiles): void {
  rmSync(files.path(FLAG_FILE), { force: true });
}

/**
 * `k3s server --cluster-reset`: makes this server's etcd a single-member cluster, from its own data or a snapshot, and
 * exits. On other hardware, the cluster's keys are decrypted from the snapshot with the original token.
 */
export async function resetCluster(context: ServerContext): Promise<void> {
  const { options, machine, files } = context;
  const path = options.text("cluster-reset-restore-path");
  const snapshot = path === undefined ? undefined : machine.path(path);
  if (options.text("server") !== undefined)
    throw new FatalError(
      "cannot perform cluster-reset while server URL is set - remove server from configuration before resetting",
    );
  if (existsSync(files.path(FLAG_FILE)) && snapshot === undefined)
    throw new FatalError(
      `Managed etcd cluster membership was reset before: remove the cluster-reset flag and start k3s normally. For another reset, delete ${files.path(FLAG_FILE)} first`,
    );
  const isNewHardware = !existsSync(files.path("token"));
  if (snapshot !== undefined && isNewHardware && options.text("token") === undefined)
    throw new FatalError(
      `${files.path("token")} does not exist, please pass --token to complete the restoration`,
    );
  if (snapshot !== undefined && !existsSync(snapshot))
    throw new FatalError(`etcd: snapshot path does not exist: ${snapshot}`);
  await files.createShared();
  const etcd = etcdOf(context);
  if (snapshot === undefined) await etcd.forgetOthers();
  else await etcd.restore(snapshot);
  const store = etcd.openStore();
  files.writeShared((await readBootstrapData(store, passwordsOf(options, machine, files).server)) ?? {});
  if (snapshot === undefined) files.write(FLAG_FILE, "");
  else allowReset(files);
  log.info(
    "Managed etcd cluster membership has been reset, restart without --cluster-reset flag now. Backup and delete ${datadir}/server/db on each peer etcd server and rejoin the nodes",
  );
}
