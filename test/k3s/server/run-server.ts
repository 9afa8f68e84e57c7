import { startNode } from "../agent/run-agent.ts";
import { dataDirectory, nodeIdentity, tokenOf } from "../cli/node-options.ts";
import type { Options } from "../cli/options.ts";
import { HttpsClient } from "../client/https.ts";
import { KubeClient } from "../client/kube-client.ts";
import { formatToken } from "../cluster-token.ts";
import { readBootstrapData, writeBootstrapData } from "../datastore/bootstrap-data.ts";
import {
  type Datastore,
  hasOwnData,
  openDatastore,
  restoreKeys,
  type ServerContext,
} from "../datastore/datastore.ts";
import { dropRemoved, type Member } from "../datastore/etcd.ts";
import { httpsAcceptor, type ServerTls } from "../https-server.ts";
import { log } from "../log.ts";
import type { Machine } from "../machine.ts";
import { ClusterFiles } from "../pki/cluster-files.ts";
import { waitUntil } from "../polling.ts";
import { SimulatedApi } from "../simulated/simulated-api.ts";
import { injectStartFaults } from "../start-faults.ts";
import { notifyReady } from "../systemd.ts";
import { VERSION } from "../version.ts";
import { type Acceptor, openApiPort } from "./api-port.ts";
import { adminCertificate, writeClientFiles } from "./client-files.ts";
import { allowReset, resetCluster } from "./cluster-reset.ts";
import { type ControlPlaneOptions, startApiServer, startControllers } from "./control-plane.ts";
import { type CriticalSettings, criticalSettings } from "./critical-settings.ts";
import { deployManifests } from "./deploy-manifests.ts";
import { watchEtcdMembers } from "./etcd-members.ts";
import { joinCluster } from "./join-cluster.ts";
import { type Passwords, passwordsOf } from "./passwords.ts";
import { markServerNode } from "./server-node.ts";
import { Supervisor } from "./supervisor.ts";

const refuse: Acceptor = (socket) => socket.destroy();

/**
 * `k3s server`: runs the datastore, the control plane, and this machine's node.
 *
 * @returns 0 after a cluster reset; undefined when the server is running
 */
export async function runServer(options: Options, machine: Machine): Promise<number | undefined> {
  const hasAgent = !options.isOn("disable-agent");
  if (hasAgent) machine.requireMemoryCgroup();
  machine.requireDefaultRoute();
  log.info(
    `Starting k3s ${VERSION} (stand-in, ${machine.hasRealControlPlane ? "real" : "simulated"} control plane)`,
  );
  const files = new ClusterFiles(`${dataDirectory(options, machine)}/server`);
  const context = { options, machine, files, node: nodeIdentity(options, machine) };
  if (options.isOn("cluster-reset")) {
    await resetCluster(context);
    return 0;
  }
  await injectStartFaults(machine);

  const settings = criticalSettings(options);
  const { members, passwords } = await loadKeys(context, settings);
  const port = Number(options.text("https-listen-port") ?? 6443);
  const targets = { api: refuse, supervisor: refuse };
  await openApiPort(machine.ownAddress ?? options.text("bind-address"), port, targets);
  const datastore = await openDatastore(context, members);
  const { store, etcd } = datastore;
  if ((await readBootstrapData(store, passwords.server)) === undefined)
    await writeBootstrapData(store, passwords.server, files.readShared());

  const url = `https://${machine.loopback}:${port}`;
  const tls = await servingTls(context, settings);
  const plane = { settings, port, hasEtcd: etcd !== undefined };
  const kube = await adminClient(files, url);
  targets.api = await startApi(context, plane, datastore, tls);
  await writeClientFiles(options, machine, files, passwords, url);
  // With a clock behind the certificates this never ends, as in K3s.
  await waitUntil("Waiting for API server to become available", () => kube.isReady());
  const supervisor = new Supervisor({ files, passwords, settings, kube, store, etcd, port });
  targets.supervisor = httpsAcceptor(tls, (request, body) => supervisor.handle(request, body));
  if (machine.hasRealControlPlane) await startControllers(context, plane);
  if (etcd !== undefined) watchEtcdMembers(kube, etcd);
  deployManifests(kube, machine, `${dataDirectory(options, machine)}/server/manifests`);
  log.info("k3s is up and running");
  notifyReady();

  if (hasAgent) {
    const token = formatToken(
      `node:${passwords.agent ?? passwords.server}`,
      files.authority("server-ca").certificate,
    );
    await startNode(options, machine, { server: url, token });
    await markServerNode(kube, context.node, etcd);
  }
  return undefined;
}

/**
 * Gets the cluster's keys from another server, from the datastore or from an earlier start, or makes new ones.
 *
 * @returns the cluster's passwords, and the etcd members to join if this server has no data yet
 */
async function loadKeys(
  context: ServerContext,
  settings: CriticalSettings,
): Promise<{ readonly passwords: Passwords; readonly members: readonly Member[] | undefined }> {
  const { options, machine, files } = context;
  allowReset(files);
  dropRemoved(files);
  const members = hasOwnData(context)
    ? undefined
    : await joinCluster(options.text("server") as string, tokenOf(options, machine), settings, files);
  const passwords = passwordsOf(options, machine, files);
  await restoreKeys(context, passwords.server);
  await files.createShared();
  return { passwords, members };
}

async function startApi(
  context: ServerContext,
  plane: ControlPlaneOptions,
  { store }: Datastore,
  tls: ServerTls,
): Promise<Acceptor> {
  if (context.machine.hasRealControlPlane) return startApiServer(context, plane);
  const api = await SimulatedApi.start(store);
  return httpsAcceptor(tls, (request, body) => api.handle(request, body));
}

async function adminClient(files: ClusterFiles, url: string): Promise<KubeClient> {
  const { certificate, key } = await adminCertificate(files);
  return new KubeClient(
    new HttpsClient({ ca: files.authority("server-ca").certificate, cert: certificate, key }),
    url,
  );
}

async function servingTls(
  { options, machine, files, node }: ServerContext,
  settings: CriticalSettings,
): Promise<ServerTls> {
  const isAddress = (name: string): boolean => /^[\d.]+$|:/.test(name);
  const extra = options.list("tls-san");
  const service = [
    "kubernetes",
    "kubernetes.default",
    "kubernetes.default.svc",
    "kubernetes.default.svc.cluster.local",
  ];
  const serviceAddress = (settings["service-cidr"] as string).replace(
    /(\d+)\/.*$/,
    (_, last) => `${Number(last) + 1}`,
  );
  const addresses = [
    "127.0.0.1",
    machine.loopback,
    serviceAddress,
    ...node.addresses,
    ...extra.filter(isAddress),
  ];
  const serving = await files.leaf("serving-kube-apiserver", "server-ca", {
    commonName: "kube-apiserver",
    dnsNames: [...service, "localhost", node.name, ...extra.filter((name) => !isAddress(name))],
    ipAddresses: [...new Set(addresses)],
  });
  return { serving, clientCa: files.authority("client-ca").certificate };
}
