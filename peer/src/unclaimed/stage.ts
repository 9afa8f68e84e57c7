import { existsSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import type { Move } from "@pi-controller/backups";
import { manifest as backupsManifest } from "@pi-controller/backups/manifest";
import { machineNamesWatch } from "@pi-controller/hardware/names";
import { localAccess } from "@pi-controller/hosts";
import { helperClient } from "@pi-controller/hosts/helper";
import { createSetupApi } from "@pi-controller/http/setup";
import {
  AddressBook,
  hostAnnouncer,
  type Mdns,
  type Network,
  openGater,
  type PendingAnnouncer,
  pageAnnouncer,
  pendingAnnouncer,
} from "@pi-controller/mesh";
import { libp2pRequests, loadOrCreateIdentity } from "@pi-controller/mesh/libp2p";
import { isLoopback, type Service, startAll, stopAll } from "@pi-controller/runtime";
import { loadEnrolmentSecrets, NodeCertificates, namesOfNode } from "@pi-controller/trust";
import type { UnclaimedNode } from "@pi-controller/trust/unclaimed-node";
import type { Config } from "../config/config.ts";
import type { StageContext } from "../context.ts";
import { allowList } from "../helper/allow-list.ts";
import { createMachine, isSimulated } from "../machine/board.ts";
import { apiUrlsOf, macAddressesOf, multiaddrOf, portsOf } from "../network/addresses.ts";
import { apiOptions } from "../network/api-options.ts";
import { createMulticast } from "../network/multicast.ts";
import { meshHosts, pageUrls, reachableNames } from "../network/reachable-names.ts";
import type { Ports, Stage, StageEnd } from "../stage.ts";
import { setupFiles } from "../status/setup-files.ts";
import { enrolmentSecretsOptions } from "../storage/enrolment-secrets.ts";
import { acceptsLogin } from "./accepts-login.ts";
import { createUnclaimedEnrolment, plausibleNow, type UnclaimedIdentity } from "./enrolment.ts";
import { formerMember } from "./former-member.ts";
import { setupNotice } from "./setup-notice.ts";

/** Few members talk to an unclaimed peer at once. The limit per host keeps one stranger from taking every slot. */
const MAX_CONNECTIONS = 32;
const MAX_CONNECTIONS_OF_HOST = 8;

/**
 * Loads this node's identity and assembles an unclaimed peer. Starts nothing.
 *
 * @param joining set if the node is moving to a mesh with new keys
 * @throws MeshError when the data directory or its contents cannot be used
 */
export async function createUnclaimedStage(
  config: Config,
  context: StageContext,
  joining?: Move["joining"],
): Promise<Stage> {
  const { privateKey, peer: self } = await loadOrCreateIdentity(config.dataDir, context.keys);
  if (existsSync(join(config.dataDir, backupsManifest.stateFiles.restoreContent.name))) {
    const { discardRestore } = await import("./restore-mesh.ts");
    await discardRestore({ logger: context.log.component("enrolment"), privateKey }, config.dataDir);
  }
  const secrets = await loadEnrolmentSecrets(
    { ...enrolmentSecretsOptions(config), joinToken: joining?.joinToken },
    context.log.component("enrolment"),
  );
  const board = await createMachine(context.component("hardware"), config).machine.detect();
  return new UnclaimedStage(config, context, {
    self,
    privateKey,
    secrets,
    acceptsLogin: await acceptsLogin(
      { isSimulated: isSimulated(config), isMoving: joining !== undefined },
      localAccess(),
    ),
    boardModel: board.model,
    joinOrigin: joining?.origin,
  });
}

/** A peer that belongs to no mesh. It serves its set-up page, waits to be enrolled, and does nothing else. */
class UnclaimedStage implements Stage {
  readonly #config: Config;
  readonly #context: StageContext;
  readonly #identity: UnclaimedIdentity;
  readonly #network: Network;
  readonly #machineNames: ReturnType<typeof machineNamesWatch>;
  readonly #certificates: NodeCertificates;
  readonly #node: UnclaimedNode;
  readonly #api: ReturnType<typeof createSetupApi>;
  readonly #services: readonly Service[];
  readonly ended: Promise<StageEnd>;

  constructor(config: Config, context: StageContext, identity: UnclaimedIdentity) {
    const { component, version } = context;
    this.#config = config;
    this.#context = context;
    this.#identity = identity;
    this.#network = this.#createNetwork();
    const multicast = createMulticast(config, component);
    const announcer = multicast && this.#createPendingAnnouncer(multicast);
    this.#machineNames = machineNamesWatch(component("network"));
    this.#certificates = this.#createCertificates();
    const { node, setup } = createUnclaimedEnrolment(config, {
      restoreSecrets: context.restoreSecrets,
      component,
      identity,
      network: this.#network,
      announcer,
      certificates: this.#certificates,
    });
    this.#node = node;
    this.#api = createSetupApi(
      { ...component("api"), setup, tls: this.#certificates, ownCertificates: context.ownCertificates },
      apiOptions(config, {
        version,
        hostNames: () => [...this.#certificateNames().dnsNames, ...this.#reachableNames().dnsNames],
      }),
    );
    this.#services = [
      this.#machineNames,
      this.#network,
      multicast,
      this.#certificates,
      node,
      this.#api,
      // After the API: members connect as soon as they hear of this node, which would delay its page on a slow board.
      announcer,
      ...(isSimulated(config) ? [] : [this.#createCleanup()]),
      ...this.#createPageAnnouncers(multicast),
      ...this.#createSetupFiles(),
    ].filter((service) => service !== undefined);
    this.ended = node.enrolled.then(({ nodeName }) => ({ kind: "enrolled", nodeName }));
  }

  async start(signal: AbortSignal): Promise<void> {
    await startAll(this.#services, signal);
    const logger = this.#context.log.component("peer");
    const { addresses } = this.#network.status();
    const url = this.url();
    logger.info({ node: this.#identity.self, url, addresses }, `Not part of a mesh yet: serving ${url}`);
    if (this.#identity.secrets.joinToken === undefined) {
      this.#showSetupNotice();
    } else {
      const { fingerprint } = this.#node;
      logger.info({ fingerprint }, "Waiting for a mesh member to accept this node's join token");
    }
  }

  stop(): Promise<void> {
    return stopAll(this.#services);
  }

  url(): string {
    return this.#api.url();
  }

  ports(): Ports {
    return portsOf(this.#api, this.#network, this.#config);
  }

  #createNetwork(): Network {
    const { privateKey } = this.#identity;
    return libp2pRequests(
      { ...this.#context.component("network"), privateKey, addressBook: new AddressBook(), gater: openGater },
      {
        listen: meshHosts(this.#config).map((address) => multiaddrOf(address, this.#config.meshPort)),
        meshName: "pending",
        maxConnections: MAX_CONNECTIONS,
        maxConnectionsOfHost: MAX_CONNECTIONS_OF_HOST,
      },
    ).network;
  }

  #createCertificates(): NodeCertificates {
    return new NodeCertificates(
      {
        ...this.#context.component("certificates"),
        names: {
          nodeName: () => this.#config.name,
          certificateNames: () => this.#certificateNames(),
          observe: (listener) => this.#machineNames.observe(listener),
        },
        now: plausibleNow,
      },
      { directory: this.#config.dataDir, keys: this.#context.keys },
    );
  }

  /** Tells members on the local network that this node is waiting to be enrolled. */
  #createPendingAnnouncer(multicast: Mdns): PendingAnnouncer {
    return pendingAnnouncer(
      { mdns: multicast },
      {
        self: this.#identity.self,
        name: this.#config.name,
        joinToken: this.#identity.secrets.joinToken?.id,
        acceptsLogin: this.#identity.acceptsLogin,
        macAddresses: () => macAddressesOf(networkInterfaces()),
      },
    );
  }

  /** Announces the set-up page and the mesh's host name, unless mDNS is turned off. */
  #createPageAnnouncers(multicast: Mdns | undefined): readonly Service[] {
    if (multicast === undefined) return [];
    const { self } = this.#identity;
    const urls = () => apiUrlsOf(this.#network.status().addresses, this.ports().port);
    const page = () => ({ nodeName: this.#config.name, meshName: null, urls: urls() });
    return [
      pageAnnouncer({ mdns: multicast, network: this.#network }, { self, page }),
      hostAnnouncer({ ...this.#context.component("discovery"), mdns: multicast }, { self, urls }),
    ];
  }

  #createCleanup(): Service {
    const { clock, logger, random } = this.#context.component("peer");
    const cleanups = allowList.map((set) => () => set.cleanUp(helperClient, logger));
    return formerMember({ cleanups, clock, logger, random });
  }

  /** Under systemd, writes the set-up code and the page's URLs where the console shows them. */
  #createSetupFiles(): readonly Service[] {
    const directory = this.#context.env.RUNTIME_DIRECTORY;
    if (directory === undefined) return [];
    return [
      setupFiles(
        {
          ...this.#context.component("enrolment"),
          observeAddresses: (listener) => this.#machineNames.observe(listener),
        },
        { directory, setupCode: this.#node.setupCode, urls: () => this.#pageUrls() },
      ),
    ];
  }

  #reachableNames(): ReturnType<typeof reachableNames> {
    return reachableNames(this.#config, this.#machineNames.current());
  }

  #certificateNames(): ReturnType<typeof namesOfNode> {
    return namesOfNode(this.#config.name, this.#reachableNames());
  }

  /** The URLs of the set-up page; loopback only if no other machine can reach it. */
  #pageUrls(): readonly string[] {
    return pageUrls({ ...this.#config, port: this.ports().port }, this.#machineNames.current());
  }

  /**
   * The set-up code is the only secret that is logged, and on purpose: whoever can read the console or the log of an
   * unclaimed node is assumed to own it.
   */
  #showSetupNotice(): void {
    const { fingerprint, setupCode } = this.#node;
    const [origin = this.url(), ...otherUrls] = this.#pageUrls();
    const url = this.#node.setupUrl(origin);
    const { leaf } = this.#certificates.served();
    this.#context.log.showPerson(
      { setupCode, fingerprint, url },
      setupNotice({
        nodeName: this.#config.name,
        fingerprint,
        setupCode,
        url,
        otherUrls,
        certificateFingerprint: this.#config.listen.every(isLoopback) ? null : leaf.fingerprint,
      }),
    );
  }
}
