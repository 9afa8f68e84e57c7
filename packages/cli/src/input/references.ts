import type { CatalogName } from "../names/catalogs.ts";

/** What a field refers to where its schema does not tell, as `PROCEDURE FLAG` or `NOUN FLAG`. Null for the name of a new object. */
const references: Readonly<Record<string, CatalogName | null>> = {
  "api-tokens id": "API token",
  "backups id": "backup",
  "backups lost-node": "lost node",
  "backups.download-cluster id": "cluster backup",
  "backups.remove-target id": "backup target",
  "client-certificates fingerprint": "client certificate",
  "client-certificates user-id": "user",
  "clusters id": "cluster",
  "clusters.create id": null,
  "clusters.restore backup": "cluster backup",
  "join-tokens id": "join token",
  "k3s-releases.confirm version": "K3s release",
  "k3s-releases.delete version": "K3s release",
  "nodes.keep-machine run": "machine",
  "nodes.provision cluster": "cluster",
  "operations id": "operation",
  "pending-nodes id": "pending node",
  "pin-quotas namespace": "quota",
  "roles name": "role",
  "sessions id": "session",
  "upgrades version": "package",
};

/** @param procedure its name, such as `api-tokens.revoke` */
export function referenceOf(procedure: string, flag: string): CatalogName | undefined {
  const own = references[`${procedure} ${flag}`];
  return (own === undefined ? references[`${procedure.split(".")[0]} ${flag}`] : own) ?? undefined;
}
