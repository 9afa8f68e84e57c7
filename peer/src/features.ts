// Creates a member's features. The files in `wiring/` connect each group to the others, and declare the order of starting.
import type { BackupsFeature } from "@pi-controller/backups";
import { manifests } from "@pi-controller/catalog/manifests";
import type { Feature } from "@pi-controller/feature";
import { kindsFeature } from "@pi-controller/kinds";
import { meshAddressFeature } from "@pi-controller/mesh-address";
import { type Member, openShared } from "./member/feature-context.ts";
import type { FeatureSet, MemberPorts } from "./member/feature-ports.ts";
import { createBackups, createFormerMesh } from "./wiring/backups.ts";
import { createClusterFeatures } from "./wiring/clusters.ts";
import { createHomeFeatures, type HomeFeatures } from "./wiring/home.ts";
import { createMachineFeatures, createPins, type MachineFeatures } from "./wiring/machine.ts";
import { createMeshFeatures, type MeshFeatures, placeOf } from "./wiring/mesh.ts";
import { createApps, createJobs } from "./wiring/programs.ts";
import { createSecurityFeatures } from "./wiring/security.ts";
import { inStartOrder, START_ORDER } from "./wiring/start-order.ts";

/** Starts nothing. */
export function createFeatures(member: Member): FeatureSet<MemberPorts> {
  const named = createNamedFeatures(member, () => features);
  const features: readonly Feature[] = inStartOrder(START_ORDER, named);
  return { features, ports: portsOf(named) };
}

/** @param features for those that collect something from all others; called only after the member is assembled */
function createNamedFeatures(member: Member, features: () => readonly Feature[]) {
  const { context, files, importDirectory, ownEdits, packages } = openShared(member);
  const pins = createPins(member, context, (id) => home.deviceNames.names.nameOf(id));
  const address = meshAddressFeature(context(manifests.meshAddress));
  const clusterFeatures = createClusterFeatures(member, context, {
    address,
    pins,
    importDirectory,
    backups: () => backups,
  });
  const { clusters, locks, offers } = clusterFeatures;
  const backups: BackupsFeature = createBackups(member, context, {
    pins,
    clusterToBackUp: clusters.clusterToBackUp,
    isNameSigned: (node) => mesh.nodes.names.isNameSigned(node),
    confirmLabels: (node, labels, call) => mesh.nodes.names.confirm(node, { labels }, call),
    makeWayFor: (node, naming, call) => mesh.nodes.names.makeWayFor(node, naming, call),
    parts: () => features().flatMap(({ backupParts = [] }) => backupParts),
    signedRecords: () => features().flatMap(({ signedRecords = [] }) => signedRecords),
  });
  const jobs = createJobs(member, context, {
    clusters,
    locks,
    pins,
    catchUpOnTemplate: (device) => home.templates.catchUp(device),
    templateGrants: (claim) => home.templates.grantedDigest(claim),
    unrestoredNames: backups.unrestoredNames,
  });
  const { apps, deployments, images } = createApps(member, context, {
    backups: backups.storage,
    clusters,
    pins,
    terminals: jobs.terminals,
    labels: () => mesh.nodes.names,
    isTakingOver: (): boolean => security.replacement.isTakingOver(),
  });
  const machine: MachineFeatures = createMachineFeatures(member, context, {
    address,
    apps,
    clusters,
    deployments,
    offers,
    pins,
    mandate: (from, rule, action) => home.rules.mandate({ from, rule, action }),
  });
  const mesh: MeshFeatures = createMeshFeatures(member, context, {
    features,
    featuresInUse: (): string[] => namesInUse({ apps, ...mesh, ...home }),
    locks,
    power: machine.power,
    prepareRename: (node, call) => home.devices.prepareNodeRename(node, call),
    showConflict: (conflict) => home.deviceNames.references.translateConflict(conflict),
  });
  const security = createSecurityFeatures(member, context, { apps, features, names: mesh.nodes.names, pins });
  const home: HomeFeatures = createHomeFeatures(member, context, {
    jobs,
    pins: pins.local,
    reservationsOf: (node) => pins.remote.recordsOf(node),
    findings: mesh.problems.findings,
    downtimeOf: machine.power.downtimeOf,
    takeDown: machine.power.runForRule,
    isBeingReplaced: security.replacement.isBeingReplaced,
    isTakingOver: security.replacement.isTakingOver,
    labels: mesh.nodes.names,
  });
  return {
    files: {
      earlyServices: [files, ownEdits],
      services: [packages],
      problems: member.state.problems(context(manifests.roster).nodes),
    },
    pins,
    address,
    kinds: kindsFeature(context(manifests.kinds)),
    backups,
    formerMesh: createFormerMesh(member),
    jobs,
    apps,
    deployments,
    images,
    ...clusterFeatures,
    ...machine,
    ...mesh,
    ...security,
    ...home,
  };
}

function namesInUse(named: Readonly<Record<string, Feature>>): string[] {
  return Object.keys(named).filter((name) => named[name]?.isInUse?.());
}

function portsOf(named: ReturnType<typeof createNamedFeatures>): MemberPorts {
  return {
    acceptKeyedReport: named.devices.acceptKeyedReport,
    activeStop: named.pins.activeStop,
    backupTargetsAt: named.backups.targetsAt,
    deviceReferences: named.deviceNames.references,
    findTablet: named.views.findTablet,
    hardwareAlarms: named.pins,
    hasCluster: (name) => named.clusters.access.names().includes(name),
    hasDevice: (name) => named.devices.directory.get(name) !== undefined,
    identity: named.identity.identity,
    installation: named.provisioning.installation,
    jobRuns: named.jobs.jobRuns,
    observeTablets: named.views.observeTablets,
    openTunnel: named.clusters.openTunnel,
    pinEvents: named.pins.pinEvents,
    reservationsNamed: named.pins.reservationsNamed,
    place: placeOf(named),
    recovery: named.backups.recovery,
    recoveryKeys: named.backups.recoveryKeys,
    reservedHostNames: named.apps.reservedHostNames,
    sealRoot: named.backups.sealRoot,
    sharedAddresses: named.address.sharedAddresses,
    timePolicy: named.clock.policy,
    verifyController: named.kubernetes.verify,
  };
}
