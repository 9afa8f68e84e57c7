import { networkInterfaces } from "node:os";
import { machineNamesWatch } from "@pi-controller/hardware/names";
import { helperHost } from "@pi-controller/hosts/helper";
import { createSetupApi } from "@pi-controller/http";
import { AddressBook, hostAnnouncer, openGater, pageAnnouncer, pendingAnnouncer } from "@pi-controller/mesh";
import { libp2pRequests, loadOrCreateIdentity } from "@pi-controller/mesh/libp2p";
import { isLoopback, type Service, startAll, stopAll } from "@pi-controller/runtime";
import type { RestoreRequest } from "@pi-controller/schema";
import {
  createRoot,
  type Envelope,
  type FoundedMesh,
  firstCertificate,
  loadEnrolmentSecrets,
  NodeCertificates,
  namesOfNode,
  nodeKeyOf,
  PasswordHasher,
  type SetupUseCases,
  selfReportSigner,
  TrustStore,
  UnclaimedNode,
} from "@pi-controller/trust";
import type { Config } from "../config/config.ts";
import type { StageContext } from "../context.ts";
import { createMachine, isSimulated } from "../machine/board.ts";
import { apiUrlsOf, knockOriginsOf, macAddressesOf, multiaddrOf, portsOf } from "../network/addresses.ts";
import { apiOptions } from "../network/api-options.ts";
import { createMulticast } from "../network/multicast.ts";
import { meshHosts, pageUrls, reachableNames } from "../network/reachable-names.ts";
import type { Stage } from "../stage.ts";
import { setupFiles } from "../status/setup-files.ts";
import { enrolmentSecretsOptions } from "../storage/enrolment-secrets.ts";
import { buildDateMs } from "../version.ts";
import { formerMember } from "./former-member.ts";
import { setupNotice } from "./setup-notice.ts";

/** Members that speak to it at once are few; strangers on one machine do not take all places. */
const MAX_CONNECTIONS = 32;
const MAX_CONNECTIONS_OF_HOST = 8;

/**
 * A peer that belongs to no mesh: it shows its set-up page, waits to be admitted, and does nothing else.
 *
 * @throws MeshError when the data directory or what is in it cannot be used
 */
export async function createUnclaimedStage(config: Config, context: StageContext): Promise<Stage> {
  const { component, log, version, env } = context;
  const { privateKey, peer: self } = await loadOrCreateIdentity(config.dataDir, context.keys);
  const nodeKey = nodeKeyOf(self, privateKey);
  const secretsOptions = enrolmentSecretsOptions(config);
  const secrets = await loadEnrolmentSecrets(secretsOptions, log.component("enrolment"));
  const { network } = libp2pRequests(
    { ...component("network"), privateKey, addressBook: new AddressBook(), gater: openGater },
    {
      listen: meshHosts(config).map((address) => multiaddrOf(address, config.meshPort)),
      meshName: "pending",
      maxConnections: MAX_CONNECTIONS,
      maxConnectionsOfHost: MAX_CONNECTIONS_OF_HOST,
    },
  );
  const multicast = createMulticast(config, component);
  const announcer =
    multicast &&
    pendingAnnouncer(
      { mdns: multicast },
      {
        self,
        name: config.name,
        joinToken: secrets.joinToken?.id,
        macAddresses: () => macAddressesOf(networkInterfaces()),
      },
    );
  const now = () => Math.max(Date.now(), buildDateMs());
  const machineNames = machineNamesWatch(component("network"));
  const reachable = () => reachableNames(config, machineNames.current());
  const certificateNames = () => namesOfNode(config.name, reachable());
  const certificates = new NodeCertificates(
    {
      ...component("certificates"),
      names: {
        nodeName: () => config.name,
        certificateNames,
        observe: (listener) => machineNames.observe(listener),
      },
      now,
    },
    { directory: config.dataDir, keys: context.keys },
  );
  /** What it takes to make a mesh of this node: a new one, or that of a backup. */
  const founding = {
    nodeKey,
    hasher: new PasswordHasher(component("users")),
    createRoot: (meshName: string) => createRoot(meshName, now()),
    signFirst: (mesh: FoundedMesh) =>
      firstCertificate(
        { ...component("certificates"), certificates, nodeKey, nodeName: config.name, now },
        mesh,
      ),
    store: async (meshId: string, envelopes: readonly Envelope[]) =>
      TrustStore.create(config.dataDir, meshId, envelopes).close(),
  };
  const { machine } = createMachine(component("hardware"), config);
  const node = new UnclaimedNode(
    {
      ...component("enrolment"),
      ...founding,
      network,
      secrets,
      announcer,
      certificateRequest: () => certificates.certificateRequest(self, nodeKey),
    },
    {
      ...secretsOptions,
      name: config.name,
      board: (await machine.detect()).model,
      buildDateMs: buildDateMs(),
      knockAt: secrets.joinToken === undefined ? [] : knockOriginsOf(config.join, config.port),
    },
  );
  const restore = async (request: RestoreRequest) => {
    const { restoreMesh } = await import("../wiring/backups/restore-mesh.ts");
    const components = { ...founding, signer: selfReportSigner(privateKey), now };
    return restoreMesh(components, request, { dataDirectory: config.dataDir });
  };
  const setup: SetupUseCases = {
    ...node.setup,
    restore: (request, origin) =>
      node.setup.found({ code: request.code, create: () => restore(request) }, origin),
  };
  const api = createSetupApi(
    { ...component("api"), setup, tls: certificates },
    apiOptions(config, {
      version,
      hostNames: () => [...certificateNames().dnsNames, ...reachable().dnsNames],
    }),
  );
  const ports = () => portsOf(api, network, config);
  const services: readonly Service[] = [
    machineNames,
    network,
    ...[multicast, announcer].filter((service) => service !== undefined),
    certificates,
    node,
    api,
    ...(isSimulated(config) ? [] : [formerMember({ ...component("peer"), host: helperHost() })]),
    ...(multicast === undefined
      ? []
      : [
          pageAnnouncer({ mdns: multicast }, { self, page }),
          hostAnnouncer({ ...component("discovery"), mdns: multicast }, { self, urls: () => page().urls }),
        ]),
    ...(env.RUNTIME_DIRECTORY === undefined ? [] : [consoleNotice(env.RUNTIME_DIRECTORY)]),
  ];
  const logger = log.component("peer");
  return {
    async start(signal) {
      await startAll(services, signal);
      const { addresses } = network.status();
      logger.info({ node: self, url: api.url(), addresses }, `Belongs to no mesh: serving ${api.url()}`);
      showSetupNotice();
    },
    stop: () => stopAll(services),
    url: () => api.url(),
    ports,
    ended: node.enrolled.then(({ nodeName }) => ({ kind: "enrolled", nodeName }) as const),
  };

  function page() {
    return {
      nodeName: config.name,
      meshName: null,
      urls: apiUrlsOf(network.status().addresses, ports().port),
    };
  }

  function consoleNotice(directory: string): Service {
    return setupFiles(
      { ...component("enrolment"), observeAddresses: (listener) => machineNames.observe(listener) },
      { directory, setupCode: node.setupCode, urls },
    );
  }

  /** Where the page can be opened: by this machine alone when no other one reaches it. */
  function urls(): readonly string[] {
    return pageUrls({ ...config, port: ports().port }, machineNames.current());
  }

  /**
   * On purpose the one secret that is shown: anyone who sees the console or the log of a node that belongs to nobody is
   * taken for its owner.
   */
  function showSetupNotice(): void {
    const { fingerprint, setupCode } = node;
    if (secrets.joinToken !== undefined) {
      logger.info({ fingerprint }, "Waiting for a member of the mesh whose join token this node carries");
      return;
    }
    const [origin = api.url(), ...others] = urls();
    const { leaf } = certificates.served();
    log.showPerson(
      { setupCode, fingerprint, url: node.setupUrl(origin) },
      setupNotice({
        nodeName: config.name,
        fingerprint,
        setupCode,
        url: node.setupUrl(origin),
        otherUrls: others,
        certificateFingerprint: config.listen.every(isLoopback) ? null : leaf.fingerprint,
      }),
    );
  }
}
