// The one place that knows all features, and connects them to each other.
import { securityProcedures, usersBackupPart } from "@pi-controller/access";
import { type AppsFeature, type AppsPorts, appsFeature } from "@pi-controller/apps";
import { firewallPorts } from "@pi-controller/apps/firewall-ports";
import { type BackupsFeature, type BackupsPorts, backupsFeature } from "@pi-controller/backups";
import { manifests } from "@pi-controller/catalog/manifests";
import { type Clusters, clusterMembership, clustersFeature, releasesFeature } from "@pi-controller/clusters";
import { k3sActions } from "@pi-controller/clusters/root";
import { type DeploymentsFeature, deploymentsFeature, hasDeployments } from "@pi-controller/deployments";
import { firewallFeature, peerPorts } from "@pi-controller/firewall";
import { flagsFeature } from "@pi-controller/flags";
import { watchDpkg } from "@pi-controller/hosts/package";
import { identityFeature } from "@pi-controller/identity";
import { imagesFeature } from "@pi-controller/images";
import { jobsFeature } from "@pi-controller/jobs";
import { type KubernetesPorts, kubernetesFeature } from "@pi-controller/kubernetes";
import { clusterLocksFeature, JournalStorage, locksFeature } from "@pi-controller/locks";
import { logsFeature } from "@pi-controller/logs";
import {
  doctorFeature,
  interfacesFeature,
  machineFeature,
  machineProblemsFeature,
} from "@pi-controller/machine";
import { meshAddressFeature } from "@pi-controller/mesh-address";
import { clockFeature, locationFeature, nodesFeature, timeZoneFeature } from "@pi-controller/nodes";
import { type PinsFeature, pinsFeature } from "@pi-controller/pins";
import { openDeviceSocket } from "@pi-controller/pod-socket";
import { type PowerPorts, powerFeature } from "@pi-controller/power";
import { problemsFeature } from "@pi-controller/problems";
import { provisioningFeature } from "@pi-controller/provisioning";
import { signaturesFeature } from "@pi-controller/signatures";
import { linksFeature, topologyFeature } from "@pi-controller/topology";
import { trustIntroduction } from "@pi-controller/trust";
import {
  type DeviceRemarksPort,
  debianUpdatesFeature,
  updatesFeature,
  upgradesFeature,
} from "@pi-controller/upgrades";
import { type ServiceOffers, serviceOffersFeature, workloadsFeature } from "@pi-controller/workloads";
import { PeerTrial } from "./backup-trial/peer-trial.ts";
import { peerSetup } from "./doctor/peer-setup.ts";
import { createHomeFeatures } from "./home-features.ts";
import { endGrants, type Member, openShared } from "./member/feature-context.ts";
import { jobPinsPorts } from "./member/job-pins.ts";
import type { MemberFeature } from "./member/member-feature.ts";
import { sealOf } from "./member/own-seal.ts";
import { signatureWatch } from "./member/signature-watch.ts";
import { operationsFeature } from "./operations-feature.ts";
import { createReplacement, savingRevokedNodes } from "./replacement/feature.ts";
import { buildDateMs, productVersion, releaseOrigin } from "./version.ts";

type Context = ReturnType<typeof openShared>["context"];

/** The features of a member, in the order in which their services start. */
export function createFeatures(member: Member): readonly MemberFeature[] {
  const { context, files, importDirectory, packages } = openShared(member);
  const pins = createPins(member, context);
  const releases = releasesFeature(
    { ...context(manifests.clusters), ...member.component("files") },
    { isNeeded: (sha256) => backups.isBackup(sha256) },
    { importDirectory, env: member.env },
  );
  const clusters = clustersFeature(
    context(manifests.clusters),
    {
      releases: releases.provide,
      detectBoard: () => member.hardware.machine.detect(),
      backups: () => backups.clusters,
      virtualAddress: () => address.sharedAddresses?.()[0],
      deviceRemarks: lazyDeviceRemarks(member),
    },
    { buildDateMs: buildDateMs() },
  );
  const backups = createBackups(member, context, {
    pins,
    clusterToBackUp: clusters.clusterToBackUp,
    parts: () => features.flatMap(({ backupParts = [] }) => backupParts),
  });
  const address = meshAddressFeature(context(manifests.meshAddress));
  const power = powerFeature(context(manifests.power), {
    pins,
    clusters: clusters.maintenance,
    deviceRemarks: lazyDeviceRemarks(member),
  });
  const flags = flagsFeature(context(manifests.flags));
  const { clusterLocks, locks } = createLocks(context, clusters);
  const jobs = jobsFeature(context(manifests.jobs), {
    clusters: clusters.access,
    locks: locks.locks,
    pins: jobPinsPorts(member, pins.local),
    signAsUser: (...args) => member.security.signAsUser(...args),
  });
  const { apps, deployments, images } = createApps(member, context, {
    backups: backups.storage,
    clusters,
    pins,
    terminals: jobs.terminals,
  });
  const offers = createServiceOffers(member, context, clusters);
  const [security, replacement] = createMembership(member, context, { clusters, features: () => features });
  const problems = problemsFeature(context(manifests.problems), {
    sources: () => features.flatMap((feature) => feature.problems ?? []),
    observeEvents: (listener) => member.eventLog.observe(({ event }) => listener(event)),
    downtimeOf: power.downtimeOf,
  });
  const features: readonly MemberFeature[] = [
    pins,
    { earlyServices: [files], services: [packages] },
    createIdentity(member, context, pins),
    createTimeZone(member, context),
    clockFeature(context(manifests.roster), member.time),
    locationFeature(context(manifests.roster)),
    operationsFeature(context(manifests.operations)),
    logsFeature({ ...context(manifests.logs), lines: member.recentLog, run: String(member.node.bootEpoch) }),
    machineFeature(context(manifests.machine), { restart: power.restartNow }),
    machineProblemsFeature(context(manifests.machine), member),
    interfacesFeature(context(manifests.machine), pins.local),
    createDoctor(member, context, apps, clusters),
    releases,
    clusters,
    workloadsFeature(context(manifests.workloads), clusters),
    offers,
    createKubernetes(member, context, { clusters, meshPins: pins.remote, ownPins: pins.local }),
    backups,
    createProvisioning(member, context),
    ...createUpgrades(member, context),
    power,
    createDebianUpdates(member, context, clusters, power),
    clusterLocks,
    locks,
    jobs,
    images,
    // Deployments stop before apps, because their backups use the apps' repositories.
    apps,
    deployments,
    ...createHomeFeatures(member, context, {
      jobs,
      pins: pins.local,
      findings: problems.findings,
      downtimeOf: power.downtimeOf,
    }),
    address,
    flags,
    topologyFeature(context(manifests.topology), { flags, locks: locks.locks }),
    linksFeature(context(manifests.topology), { network: member.network, connector: member.connector }),
    createFirewall(member, context, { address, clusters, offers }),
    createNodes(member, context, power),
    security,
    replacement,
    createSignatures(member, context, () => features),
    problems,
  ];
  return features;
}

function createFirewall(
  member: Member,
  context: Context,
  {
    address,
    clusters,
    offers,
  }: {
    readonly address: ReturnType<typeof meshAddressFeature>;
    readonly clusters: Clusters;
    readonly offers: ServiceOffers;
  },
): MemberFeature {
  return firewallFeature(context(manifests.firewall), {
    ownPorts: () => peerPorts(member.config, member.ports()),
    clusterPlace: () => clusters.place(),
    offeredPorts: offers.offeredPorts,
    addressPeers: () => address.peers(),
    apps: firewallPorts(member.documents, context(manifests.apps).settings.appsTransferPort, () =>
      hasDeployments(member.documents),
    ),
  });
}

function createSignatures(
  { events, nodeKey, trust }: Member,
  context: Context,
  features: () => readonly MemberFeature[],
): MemberFeature {
  const own = context(manifests.signatures);
  const sources = () => features().flatMap(({ signedRecords = [] }) => signedRecords);
  const watch = signatureWatch({
    ...own,
    nodeKey,
    sources,
    trust,
    onLapsed: (data) => events.emit("security.signatures.lapsed", { node: nodeKey.node, data }),
  });
  return { ...signaturesFeature(own, { sources }), services: [watch] };
}

function createPins(
  { hardware, network, privateKey }: Member,
  context: Context,
): ReturnType<typeof pinsFeature> {
  return pinsFeature(context(manifests.pins), {
    board: hardware.board,
    machine: hardware.pinMachine,
    network,
    seal: sealOf(privateKey),
  });
}

function createLocks(
  context: Context,
  clusters: Clusters,
): {
  readonly clusterLocks: ReturnType<typeof clusterLocksFeature>;
  readonly locks: ReturnType<typeof locksFeature>;
} {
  const locksContext = context(manifests.locks);
  const clusterLocks = clusterLocksFeature(locksContext, clusters.access);
  const locks = locksFeature(locksContext, {
    storage: new JournalStorage({ path: locksContext.paths.voter }),
    confirm: locksContext.confirm,
    clusterLocks: clusterLocks.backend,
  });
  return { clusterLocks, locks };
}

function createServiceOffers({ host, network }: Member, context: Context, clusters: Clusters): ServiceOffers {
  return serviceOffersFeature(context(manifests.workloads), {
    clusters,
    kubeconfig: () => host.k3s.kubeconfig(),
    nodeKubeconfig: () => host.k3s.nodeKubeconfig(),
    connections: () => network.status().connections,
  });
}

function createTimeZone({ procedures }: Member, context: Context): MemberFeature {
  return timeZoneFeature(context(manifests.roster), {
    zonedItems: async (call) => (await import("./member/zoned-items.ts")).zonedItems(procedures, call),
  });
}

function createProvisioning(member: Member, context: Context): MemberFeature {
  const { security } = member;
  return provisioningFeature(context(manifests.provisioning), {
    clusters: clusterMembership(member.procedures),
    enrolment: security.enrolment,
    apiUrls: member.apiUrls,
    certificate: () => security.certificates.served().leaf,
  });
}

function createNodes(
  member: Member,
  context: Context,
  power: ReturnType<typeof powerFeature>,
): MemberFeature {
  return nodesFeature({
    ...context(manifests.roster),
    nodes: member.nodes,
    events: member.eventLog,
    wear: member.wear,
    activityOf: power.activityOf,
  });
}

function createUpgrades(member: Member, context: Context): readonly MemberFeature[] {
  const upgradesContext = context(manifests.upgrades);
  const common = { runningVersion: productVersion(), deviceRemarks: lazyDeviceRemarks(member) };
  const upgrades = upgradesFeature({ ...upgradesContext, ...common, watchPackages: watchDpkg });
  const updates = updatesFeature(upgradesContext, {
    ...common,
    catalogue: upgrades.catalogue,
    versions: upgrades.versions,
    origin: releaseOrigin,
    openWeb: async () => new (await import("@pi-controller/files/web-client")).WebClient(member.env),
  });
  return [upgrades, updates];
}

function createDebianUpdates(
  member: Member,
  context: Context,
  { maintenance }: Clusters,
  power: ReturnType<typeof powerFeature>,
): MemberFeature {
  return debianUpdatesFeature(context(manifests.upgrades), {
    clusters: maintenance,
    power,
    watchPackages: watchDpkg,
    deviceRemarks: lazyDeviceRemarks(member),
  });
}

function lazyDeviceRemarks({
  procedures,
}: Member): PowerPorts["deviceRemarks"] & DeviceRemarksPort["deviceRemarks"] {
  return async (...args) => (await import("./member/device-remarks.ts")).deviceRemarks(procedures, ...args);
}

/** Security, and the replacement of nodes, which takes part in each revocation. */
function createMembership(
  member: Member,
  context: Context,
  ports: { readonly clusters: Clusters; readonly features: () => readonly MemberFeature[] },
): readonly [MemberFeature, ReturnType<typeof createReplacement>] {
  const calls = member.gateway.callsFor("replacement");
  const replacement = createReplacement(context(manifests.roster), {
    ...ports,
    calls,
    gateway: member.gateway,
  });
  const security = createSecurity(member, ports.features);
  return [
    { ...security, procedures: savingRevokedNodes(security.procedures ?? [], replacement) },
    replacement,
  ];
}

function createSecurity(member: Member, features: () => readonly MemberFeature[]): MemberFeature {
  return {
    procedures: securityProcedures({
      security: member.security.useCases,
      procedures: member.procedures,
      inventory: () => member.api().inventory(),
      async recertify(password, call) {
        const failures = features().map(async (feature) => feature.recertify?.(password, call) ?? []);
        return (await Promise.all(failures)).flat();
      },
    }),
    backupParts: [usersBackupPart(member.trust)],
  };
}

function createIdentity(member: Member, context: Context, pins: PinsFeature): MemberFeature {
  return identityFeature(
    context(manifests.identity),
    {
      introduction: trustIntroduction({ trust: member.trust }),
      apiUrls: member.expectedApiUrls,
      suspendPins: pins.suspend,
      onSettled: member.onIdentitySettled,
    },
    member.node,
  );
}

/** Container images, deployments and Compose apps, which depend on each other. */
function createApps(
  member: Member,
  context: Context,
  {
    clusters,
    pins,
    ...ports
  }: { readonly clusters: Clusters; readonly pins: PinsFeature } & Pick<AppsPorts, "backups" | "terminals">,
): { readonly apps: AppsFeature; readonly deployments: DeploymentsFeature; readonly images: MemberFeature } {
  const images = imagesFeature(
    context(manifests.images),
    {
      isInCluster: (node) => clusters.maintenance.clusterOf(node) !== undefined,
      ownNode: clusters.ownNode,
      imageUsers: async () => [
        ...(await deployments.imageUsers()),
        ...apps.oversight.images().map(({ app, image }) => ({ image, deployment: `${app} (Compose app)` })),
      ],
    },
    { spoolDirectory: member.config.dataDir },
  );
  const deployments: DeploymentsFeature = deploymentsFeature(context(manifests.deployments), {
    findCluster: clusters.find,
    images: images.images,
    appHosts: () => member.security.names.reservedHostNames(),
    describePins: (node, call) => pins.remote.describe(node, call),
    eventLog: member.eventLog,
    buildDateMs: buildDateMs(),
    kubeconfig: () => member.host.k3s.kubeconfig(),
    nodeKubeconfig: () => member.host.k3s.nodeKubeconfig(),
    clusters: clusters.access,
    ownNode: clusters.ownNode,
    repositories: {
      backupsOf: (name) => apps.clusterData.backupsOf(name),
      nodeOfTarget: (target) => apps.clusterData.nodeOfTarget(target),
      load: () => apps.clusterData.load(),
    },
  });
  const appsContext = context(manifests.apps);
  const apps: AppsFeature = appsFeature(
    appsContext,
    {
      ...ports,
      names: async () => (await import("./member/app-names.ts")).appNamesPort(member),
      images: images.archives,
      endGrants: (name) => endGrants(member, manifests.apps, name),
      clusters: {
        listApps: deployments.listApps,
        hosts: deployments.hosts,
        reserved: clusters.reserved,
        backupGrantFor: deployments.backupGrantFor,
      },
    },
    {
      transferPort: appsContext.settings.appsTransferPort,
      runtimeDirectory: member.env["RUNTIME_DIRECTORY"],
    },
  );
  return { apps, deployments, images };
}

function createDoctor(
  member: Member,
  context: Context,
  { oversight }: AppsFeature,
  clusters: Clusters,
): MemberFeature {
  const machine = context(manifests.machine);
  return doctorFeature(machine, {
    setup: peerSetup(member.config),
    featureChecks: { Apps: oversight.diagnose, Cluster: clusters.diagnose },
    testGuard: member.hardware.testGuard,
    certificateNeed: member.security.certificateNeed,
    ownCertificates: member.ownCertificates,
    ports: () => [member.ports().port, member.ports().meshPort],
    async pins(call) {
      const { reservedPins } = await import("./doctor/reserved-pins.ts");
      return reservedPins(machine, machine.nodes.self, call);
    },
  });
}

function createKubernetes(
  { component, env, gateway, host }: Member,
  context: Context,
  ports: Omit<KubernetesPorts, "k3s" | "openSocket">,
): MemberFeature {
  return kubernetesFeature(
    context(manifests.kubernetes),
    {
      ...ports,
      k3s: host.k3s,
      openSocket: (path, device) => openDeviceSocket({ ...component("kubernetes"), gateway }, path, device),
    },
    { buildDateMs: buildDateMs(), env, places: host.podDevices },
  );
}

function createBackups(
  member: Member,
  context: Context,
  ports: Pick<BackupsPorts, "clusterToBackUp" | "parts" | "pins">,
): BackupsFeature {
  const { component, documents, security, signer, trust } = member;
  const backups = context(manifests.backups);
  return backupsFeature(
    backups,
    {
      ...ports,
      trust,
      signer,
      k3s: member.host.rootClient(k3sActions),
      meshSync: documents,
      keptCopy: member.keptCopy,
      succession: member.succession,
      auditedCalls: member.gateway.callsFor("restore"),
      withAuthority: (password, call, use) => security.withAuthority(password, call, use),
      recoverAdmin: security.recoverAdmin,
      trial: new PeerTrial(component("backups"), { directory: backups.paths.trial }),
    },
    { version: productVersion(), runtimeDirectory: member.env["RUNTIME_DIRECTORY"] },
  );
}
