// What a temporary peer cannot do. It has no network and one simulated board, and stands in for all saved nodes.

const OWN_MACHINE = "Each node has its own, and it changes the real machine";
const NEEDS_RUNTIME = "It needs the app's own backup, and a container runtime";

/** The parts that a trial only reads, and whose secrets it looks for; each with the reason. Every other part is restored. */
export const UNTRIED: Readonly<Record<string, string>> = {
  apps: NEEDS_RUNTIME,
  "backup-targets": "The temporary peer would write to the real targets",
  "boot-levels": OWN_MACHINE,
  buses: OWN_MACHINE,
  deployments: "It needs a running cluster",
  "emergency-stops": "It would keep the devices from starting",
  firewall: OWN_MACHINE,
  "mesh-address": "It needs the mesh's own network",
  outputs: "A protection keeps an output off until its sensors report",
  "read-only-system": OWN_MACHINE,
  unrestored: "Only the emergency kit opens the earlier backup in it",
};

/**
 * The parts whose objects the simulated board may refuse although they are sound: it lacks their hardware, or an object of
 * another node has taken their pin. The result of the trial names each such object.
 */
export const NEEDS_HARDWARE: readonly string[] = ["devices"];
