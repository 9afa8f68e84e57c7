import type { Feature } from "@pi-controller/feature";

/** Features by name, in order. Each names those that must start before it and stop after it, and says why. */
export type StartOrder<Name extends string> = Readonly<Record<Name, Readonly<Record<string, string>>>>;

/**
 * The order of the features within each of `Feature`'s four lists of services. They stop in reverse. Their backup parts
 * are listed in this order too.
 */
export const START_ORDER = {
  pins: {},
  files: {},
  identity: {},
  timeZone: {},
  clock: {},
  location: {},
  operations: {},
  logs: {},
  machine: {},
  machineProblems: {},
  interfaces: {},
  doctor: {},
  releases: {},
  clusters: { releases: "it installs K3s from them" },
  workloads: {},
  offers: { clusters: "it offers the Services of this node's cluster" },
  kubernetes: { clusters: "its controller runs in this node's cluster" },
  backups: { clusters: "it takes snapshots of this node's cluster" },
  formerMesh: {},
  provisioning: {},
  upgrades: { files: "it offers this node's own package" },
  updates: { upgrades: "it adds what it downloads to their catalogue" },
  power: {},
  debianUpdates: { power: "it restarts nodes, except the protected ones" },
  clusterLocks: {},
  locks: {},
  jobs: { locks: "runs hold locks" },
  images: {},
  apps: {
    backups: "apps are backed up to its targets",
    images: "apps run uploaded images",
  },
  deployments: { apps: "its backups use the apps' repositories until it has stopped" },
  sensors: {},
  deviceNames: {},
  devices: {
    deviceNames: "a recovery reports each device under its name",
    jobs: "scripts are unavailable until jobs have started",
  },
  bootLevels: {},
  history: { devices: "it records their states" },
  alerts: { timeZone: "messages give local times" },
  rules: {
    alerts: "rules raise alarms",
    devices: "rules read and switch them",
    jobs: "rules trigger schedules",
    location: "rules follow sunrise and sunset",
    timeZone: "rules fire at local times",
  },
  templates: { devices: "they make devices", rules: "they make rules" },
  mqtt: { devices: "it publishes their states", rules: "it publishes their alarms" },
  views: {},
  address: {},
  flags: {},
  kinds: {},
  topology: {},
  links: {},
  firewall: {
    address: "its first rules must admit the nodes that share the address",
    offers: "its first rules must admit the offered ports",
  },
  nodes: {},
  security: {},
  replacement: {},
  signatures: { replacement: "it reviews all signed records, and that is the last feature that has any" },
  coreProblems: {},
  problems: { signatures: "its review of dismissals runs the checks of all features" },
} as const;

/**
 * Puts features in a declared order.
 *
 * @throws Error if a feature has no place in it, or comes before one that it has to start after
 */
export function inStartOrder<Name extends string>(
  order: StartOrder<Name>,
  features: Readonly<Record<NoInfer<Name>, Feature>>,
): Feature[] {
  const unplaced = Object.keys(features).filter((name) => !Object.hasOwn(order, name));
  if (unplaced.length > 0) throw new Error(`The start order lacks ${unplaced.join(", ")}`);
  const placed = new Map<string, Feature>();
  for (const name in order) {
    for (const [earlier, reason] of Object.entries<string>(order[name])) {
      if (!placed.has(earlier)) throw new Error(`${name} must start after ${earlier}, because ${reason}`);
    }
    placed.set(name, features[name]);
  }
  return [...placed.values()];
}
