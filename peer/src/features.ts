import { join } from "node:path";
import { securityProcedures, usersBackupPart } from "@pi-controller/access";
import {
  type BackupsFeature,
  type BackupsOptions,
  type BackupsPorts,
  backupsFeature,
} from "@pi-controller/backups";
import { manifests } from "@pi-controller/catalog/manifests";
import { clustersFeature, releasesFeature } from "@pi-controller/clusters";
import { k3sActions } from "@pi-controller/clusters/root";
import type { Cleanup, Feature } from "@pi-controller/feature";
import { firewallFeature, removeFirewall } from "@pi-controller/firewall";
import { watchDpkg } from "@pi-controller/hosts/package";
import type { InstallationPort } from "@pi-controller/http";
import { kubernetesFeature } from "@pi-controller/kubernetes";
import { logsFeature } from "@pi-controller/logs";
import { doctorFeature, interfacesFeature, machineFeature } from "@pi-controller/machine";
import { meshAddressFeature, releaseMeshAddress } from "@pi-controller/mesh-address";
import { nodesFeature } from "@pi-controller/nodes";
import { operationProcedures } from "@pi-controller/operations";
import { provisioningFeature } from "@pi-controller/provisioning";
import { upgradesFeature } from "@pi-controller/upgrades";
import { PeerTrial } from "./backup-trial/peer-trial.ts";
import { type Member, openShared } from "./member/feature-context.ts";
import { ownVault } from "./member/own-seal.ts";
import { portsForOthers } from "./network/addresses.ts";
import { CLUSTER_DATA, CLUSTER_KEYS, RESTORED, SCHEDULE, TARGETS, TRIAL } from "./storage/data-directory.ts";
import { buildDateMs, productVersion } from "./version.ts";
import { kubernetesPorts } from "./wiring/kubernetes.ts";
import { doctorPorts, interfacesPorts } from "./wiring/machine.ts";
import { provisioningPorts } from "./wiring/provisioning.ts";

export interface MemberFeature extends Feature {
  /** For the HTTP edge: what new machines install themselves from. */
  readonly installation?: InstallationPort;
}

/** What features undo on a machine that has left its mesh. */
export const cleanups: readonly Cleanup[] = [removeFirewall, releaseMeshAddress];

/**
 * The features of a member, in the order in which they start: the one place that knows them all. What one needs of another is
 * connected here, or in `wiring/` where that takes more than a line.
 */
export function createFeatures(member: Member): readonly MemberFeature[] {
  const { bootEpoch, config, env, eventLog, host, nodes, recentLog, security, wear } = member;
  const { context, files, importDirectory, packages } = openShared(member);
  const releases = releasesFeature(
    { ...context(manifests.clusters), ...member.component("files") },
    { isNeeded: (sha256) => backups.isBackup(sha256) },
    { importDirectory, env },
  );
  const clusters = clustersFeature(
    context(manifests.clusters),
    { releases: releases.provide, backups: () => backups.clusters },
    { buildDateMs: buildDateMs() },
  );
  const backups: BackupsFeature = backupsFeature(
    context(manifests.backups),
    {
      ...backupsPorts(member),
      clusterToBackUp: clusters.clusterToBackUp,
      k3s: member.host.rootClient(k3sActions),
      parts: () => features.flatMap(({ backupParts = [] }) => backupParts),
    },
    backupsOptions(config.dataDir),
  );
  const address = meshAddressFeature(context(manifests.meshAddress));
  const features: readonly MemberFeature[] = [
    member.pins,
    { earlyServices: [files], services: [packages] },
    member.identity,
    { procedures: operationProcedures(member.operations) },
    logsFeature({ ...context(manifests.logs), lines: recentLog, run: String(bootEpoch) }),
    machineFeature(context(manifests.machine)),
    interfacesFeature(context(manifests.machine), interfacesPorts(member)),
    doctorFeature(context(manifests.machine), doctorPorts(member)),
    releases,
    clusters,
    kubernetesFeature(context(manifests.kubernetes), kubernetesPorts(member, clusters), {
      buildDateMs: buildDateMs(),
      env,
      places: host.podDevices,
    }),
    backups,
    provisioningFeature(context(manifests.provisioning), provisioningPorts(member)),
    upgradesFeature({
      ...context(manifests.upgrades),
      runningVersion: productVersion(),
      watchPackages: watchDpkg,
    }),
    address,
    firewallFeature(context(manifests.firewall), {
      ownPorts: () => portsForOthers(config, member.ports()),
      clusterPlace: () => clusters.place(),
      addressPeers: () => address.peers(),
    }),
    nodesFeature({ ...context(manifests.roster), nodes, events: eventLog, wear }),
    {
      procedures: securityProcedures({
        security: security.useCases,
        inventory: () => member.api().inventory(),
      }),
      backupParts: [usersBackupPart(member.trust)],
    },
  ];
  return features;
}

function backupsPorts(member: Member): Omit<BackupsPorts, "clusterToBackUp" | "k3s" | "parts"> {
  const { component, config, documents, pins, security, signer, trust } = member;
  return {
    trust,
    signer,
    pins,
    meshSync: documents,
    auditedCalls: member.gateway.callsFor("restore"),
    signAsMesh: (bytes, password, call) => security.signAsMesh(bytes, password, call),
    trial: new PeerTrial(component("backups"), { directory: join(config.dataDir, TRIAL) }),
    vault: ownVault(member.privateKey),
  };
}

function backupsOptions(dataDir: string): BackupsOptions {
  return {
    version: productVersion(),
    restoredPath: join(dataDir, RESTORED),
    schedulePath: join(dataDir, SCHEDULE),
    targetsPath: join(dataDir, TARGETS),
    clusterKeysPath: join(dataDir, CLUSTER_KEYS),
    clusterDataPath: join(dataDir, CLUSTER_DATA),
  };
}
