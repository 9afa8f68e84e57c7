import { existsSync, readFileSync } from "node:fs";
import { parse } from "yaml";
import { HttpsClient } from "../client/https.ts";
import { KubeClient } from "../client/kube-client.ts";
import { type JsonObject, textAt, valueAt } from "../client/object.ts";
import { FatalError } from "../log.ts";

export interface ClusterAccess {
  readonly client: KubeClient;
  readonly serverCa: string;
}

/** Speaks to the cluster of a kubeconfig file, such as a server writes. */
export function clusterAccess(file: string): ClusterAccess {
  if (!existsSync(file)) throw new FatalError(`open ${file}: no such file or directory`);
  const config = parse(readFileSync(file, "utf8")) as JsonObject;
  const decode = (value: string | undefined): string => Buffer.from(value ?? "", "base64").toString();
  const cluster = valueAt((config.clusters as JsonObject[])[0], "cluster");
  const user = valueAt((config.users as JsonObject[])[0], "user");
  const serverCa = decode(textAt(cluster, "certificate-authority-data"));
  const https = new HttpsClient({
    ca: serverCa,
    cert: decode(textAt(user, "client-certificate-data")),
    key: decode(textAt(user, "client-key-data")),
  });
  const server = textAt(cluster, "server") ?? "";
  return { client: new KubeClient(https, server), serverCa };
}
