// What a temporary peer cannot do. It has no network and one simulated board, and stands in for all saved nodes.

const OWN_MACHINE = "Each node has its own, and it changes the real machine";
const NEEDS_RUNTIME = "It needs the app's own backup, and a container runtime";

/** The parts that a trial only reads, and whose secrets it looks for; each with the reason. Every other part is restored. */
export const UNTRIED: Readonly<Record<string, string>> = {
  apps: NEEDS_RUNTIME,
  "backup-targets": "The temporary peer would write to the real targets",
  buses: OWN_MACHINE,
  deployments: "It needs a running cluster",
  "emergency-stops": "It would keep the devices from starting",
  firewall: OWN_MACHINE,
  "job-directories": "Only the emergency kit opens the files",
  "mesh-address": "It needs the mesh's own network",
  nodes: "The saved nodes are lost until machines replace them",
  outputs: "A protection keeps an output off until its sensors report",
  "read-only-system": OWN_MACHINE,
  unrestored: "Only the emergency kit opens the earlier backup in it",
};

/** The settings of a device that choose a pin, or a place on a bus. */
const WIRING_FIELD = /gpio$|^(address|chipSelect|serial)$/i;
const BOARD_CODES: readonly string[] = ["ALREADY_EXISTS", "FAILED_PRECONDITION", "INVALID_ARGUMENT"];

/**
 * Whether the simulated board has refused a device that may be sound: it lacks the hardware, or a device of another node has
 * taken the pin. The board's refusals name the wiring or, if they are about PWM, no field. All other settings must be valid.
 */
export function needsHardware(part: string, { code, field }: Refusal): boolean {
  return (
    part === "devices" && BOARD_CODES.includes(code) && (field === undefined || WIRING_FIELD.test(field))
  );
}

/** The devices for whose lack a view, rule or formula was refused. */
export function missingDevices(problem: string): string[] {
  return Array.from(problem.matchAll(/no device named ([\w-]+)/g), ([, name = ""]) => name);
}

/** Whether a device stands for a saved node. Only a real machine brings that device back. */
export function isLostNode(device: string, lostNodes: readonly string[]): boolean {
  // The second name is for a node whose own name an added device has.
  return lostNodes.some((name) => device === name || device === `${name.slice(0, 58)}-node`);
}

/** The error with which the temporary peer has refused an object. */
export interface Refusal {
  readonly code: string;
  readonly field: string | undefined;
}
