// The features that look after a node's hardware and operating system.
import type { AppsFeature } from "@pi-controller/apps";
import { firewallPorts, hasVolumes } from "@pi-controller/apps/firewall-ports";
import { manifests } from "@pi-controller/catalog/manifests";
import type { Clusters } from "@pi-controller/clusters";
import type { DeploymentsFeature } from "@pi-controller/deployments";
import type { Feature } from "@pi-controller/feature";
import { firewallFeature, peerPorts } from "@pi-controller/firewall";
import { watchDpkg } from "@pi-controller/hosts/package";
import { logsFeature } from "@pi-controller/logs";
import {
  doctorFeature,
  interfacesFeature,
  machineFeature,
  machineProblemsFeature,
  overlayReader,
} from "@pi-controller/machine";
import type { MeshAddressFeature } from "@pi-controller/mesh-address";
import { type PinsFeature, pinsFeature } from "@pi-controller/pins";
import { type PowerFeature, powerFeature, type RulesPort } from "@pi-controller/power";
import { POWER_SUBJECT, restartNodes } from "@pi-controller/power/contract";
import { debianUpdatesFeature, updatesFeature, upgradesFeature } from "@pi-controller/upgrades";
import type { ServiceOffers } from "@pi-controller/workloads";
import { changedSettings } from "../config/config.ts";
import { peerSetup } from "../doctor/peer-setup.ts";
import type { ContextFactory, Member } from "../member/feature-context.ts";
import { sealOf } from "../member/own-seal.ts";
import { productVersion, releaseOrigin } from "../version.ts";
import { lazyDeviceRemarks } from "./device-remarks.ts";

interface MachineNeeds {
  readonly address: MeshAddressFeature;
  readonly apps: AppsFeature;
  readonly clusters: Clusters;
  readonly deployments: DeploymentsFeature;
  readonly offers: ServiceOffers;
  readonly pins: PinsFeature;
  readonly mandate: RulesPort["mandate"];
}

/** The settings can point the pins at another GPIO chip, or at the pigpio daemon of another Pi. */
export function drivesOwnHeader({ config: { gpioChip, pigpiod } }: Member): boolean {
  return !gpioChip && /^(127\.[\d.]+|localhost|\[::1\]):/.test(pigpiod);
}

export function createPins(
  member: Member,
  context: ContextFactory,
  nameOfDevice: (id: string) => string,
): PinsFeature {
  const { hardware, network, privateKey } = member;
  return pinsFeature(context(manifests.pins), {
    board: hardware.board,
    machine: hardware.pinMachine,
    nameOfDevice,
    network,
    overlays: drivesOwnHeader(member) ? overlayReader(context(manifests.machine)) : undefined,
    seal: sealOf(privateKey),
  });
}

export interface MachineFeatures {
  readonly debianUpdates: Feature;
  readonly doctor: Feature;
  readonly firewall: Feature;
  readonly interfaces: Feature;
  readonly logs: Feature;
  readonly machine: Feature;
  readonly machineProblems: Feature;
  readonly power: PowerFeature;
  readonly updates: Feature;
  readonly upgrades: Feature;
}

export function createMachineFeatures(
  member: Member,
  context: ContextFactory,
  needs: MachineNeeds,
): MachineFeatures {
  const { apps, clusters, mandate, pins } = needs;
  const power = powerFeature(context(manifests.power), {
    pins,
    clusters: clusters.maintenance,
    deviceRemarks: lazyDeviceRemarks(member),
    rules: { mandate, audit: member.security.callAudit },
  });
  return {
    power,
    logs: logsFeature({
      ...context(manifests.logs),
      lines: member.recentLog,
      run: String(member.node.bootEpoch),
    }),
    machine: machineFeature(context(manifests.machine), {
      restart: power.restartNow,
      peerSettings: changedSettings(member.config),
    }),
    machineProblems: machineProblemsFeature(context(manifests.machine), member),
    interfaces: interfacesFeature(context(manifests.machine), {
      reservedPins: pins.local.reservedPins,
      restart: {
        operationSubject: POWER_SUBJECT,
        start: (node, password, request) =>
          request.calls.call(restartNodes, { nodes: [node], password }, request.context),
      },
    }),
    doctor: createDoctor(member, context, apps, clusters),
    debianUpdates: createDebianUpdates(member, context, clusters, power),
    firewall: createFirewall(member, context, needs),
    ...createUpgrades(member, context),
  };
}

function createDoctor(
  member: Member,
  context: ContextFactory,
  { oversight }: AppsFeature,
  clusters: Clusters,
): Feature {
  const machine = context(manifests.machine);
  return doctorFeature(machine, {
    setup: peerSetup(member.config),
    featureChecks: { Apps: oversight.diagnose, Cluster: clusters.diagnose },
    testGuard: member.hardware.testGuard,
    certificateNeed: member.security.certificateNeed,
    ownCertificates: member.ownCertificates,
    ports: () => [member.ports().port, member.ports().meshPort],
    async pins(call) {
      const { reservedPins } = await import("../doctor/reserved-pins.ts");
      return reservedPins(machine, machine.nodes.self, call);
    },
  });
}

function createDebianUpdates(
  member: Member,
  context: ContextFactory,
  { maintenance }: Clusters,
  power: PowerFeature,
): Feature {
  return debianUpdatesFeature(context(manifests.upgrades), {
    clusters: maintenance,
    power,
    watchPackages: watchDpkg,
    deviceRemarks: lazyDeviceRemarks(member),
  });
}

function createFirewall(
  member: Member,
  context: ContextFactory,
  { address, apps, clusters, deployments, offers }: MachineNeeds,
): Feature {
  const appsContext = context(manifests.apps);
  return firewallFeature(context(manifests.firewall), {
    ownPorts: () => peerPorts(member.config, member.ports()),
    clusterPlace: () => clusters.place(),
    offers,
    addressPeers: () => address.peers(),
    apps: firewallPorts(
      member.documents,
      appsContext.settings.appsTransferPort,
      () =>
        apps.hasRecords() ||
        deployments.hasDeployments() ||
        hasVolumes(member.documents, appsContext.nodes.all()),
    ),
  });
}

function createUpgrades(member: Member, context: ContextFactory): Record<"updates" | "upgrades", Feature> {
  const upgradesContext = context(manifests.upgrades);
  const common = { runningVersion: productVersion(), deviceRemarks: lazyDeviceRemarks(member) };
  const upgrades = upgradesFeature({ ...upgradesContext, ...common, watchPackages: watchDpkg });
  const updates = updatesFeature(upgradesContext, {
    ...common,
    catalogue: upgrades.catalogue,
    versions: upgrades.versions,
    meshVersion: upgrades.meshVersion,
    origin: releaseOrigin,
    openWeb: async () => new (await import("@pi-controller/files/web-client")).WebClient(member.env),
  });
  return { upgrades, updates };
}
