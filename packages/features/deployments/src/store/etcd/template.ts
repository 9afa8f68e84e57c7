import { urlHost } from "@pi-controller/runtime";
import type { PodAdditions } from "../../runtime/extension.ts";
import { objectName } from "../../runtime/names.ts";
import { secretValue } from "../location.ts";
import { type PlacedStore, type StoreTemplate, secretBody } from "../store-template.ts";
import { createEtcdCredentials, createServerCertificate } from "./certificates.ts";
import { CLUSTER_STATE_VARIABLE, etcdContainers } from "./containers.ts";

const DIRECTORY = "/var/run/secrets/store";
const HEALTH_PORT = 2381;
/** The write-ahead log takes a third of the smallest volume, and defragmenting makes a copy of the database. */
const VOLUME_BYTES_PER_DATA_BYTE = 4;
/** The largest database that etcd recommends. */
const MAX_QUOTA_BYTES = 8 * 1024 ** 3;

export const etcdTemplate: StoreTemplate = {
  createCredentials: createEtcdCredentials,
  async children(store, find) {
    const name = serverSecretName(store);
    const names = { dnsNames: [...store.topology.hosts], ipAddresses: [store.ip] };
    const issue = async () =>
      secretBody(await createServerCertificate(secretValue(store.secret, "ca.key"), names));
    return [
      { kind: "Secret", name, isCreatedOnce: true, body: find(name) === undefined ? await issue() : {} },
    ];
  },
  containers: ({ topology, volumeBytes }) =>
    etcdContainers({
      ...topology,
      healthPort: HEALTH_PORT,
      certificateDirectory: DIRECTORY,
      quotaBytes: Math.min(Math.floor(volumeBytes / VOLUME_BYTES_PER_DATA_BYTE), MAX_QUOTA_BYTES),
    }),
  serverAccess: (store) => ({
    ...certificates(store, { secret: { name: serverSecretName(store) } }),
    // To replace a lost volume, the user sets this to `existing`, so that the empty replica joins instead of bootstrapping.
    env: [
      {
        name: CLUSTER_STATE_VARIABLE,
        valueFrom: { configMapKeyRef: { name: store.name, key: "cluster-state", optional: true } },
      },
    ],
  }),
  clientAccess: (store) => ({
    ...certificates(store),
    env: [
      { name: "STORE_URL", value: `https://${urlHost(store.ip)}:${store.topology.clientPort}` },
      { name: "STORE_CA_FILE", value: `${DIRECTORY}/ca.crt` },
      { name: "STORE_CERT_FILE", value: `${DIRECTORY}/client.crt` },
      { name: "STORE_KEY_FILE", value: `${DIRECTORY}/client.key` },
    ],
  }),
};

/** The certificate names the Service's address, so a new address or a new CA needs a new one. */
function serverSecretName({ name, ip, secret }: PlacedStore): string {
  return objectName("etcd", name, ip, secret.metadata.uid);
}

/** No pod gets the CA's key. */
function certificates({ name }: PlacedStore, ...others: object[]): PodAdditions {
  const items = ["ca.crt", "client.crt", "client.key"].map((key) => ({ key, path: key }));
  const source = { projected: { sources: [{ secret: { name, items } }, ...others] } };
  return { volumes: [{ name: "store-certificates", mountPath: DIRECTORY, source }] };
}
