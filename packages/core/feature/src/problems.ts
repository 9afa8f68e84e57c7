// How a feature says what is wrong. The overview, `pictl`, MCP, the metrics and alerts all read these findings.
import type { Unsubscribe } from "@pi-controller/runtime";
import type { Access, MeshEvent, NodeId } from "@pi-controller/schema";

/** Topics are part of a channel's signed record, so a new one would reach no existing channel. */
export type AlertTopic =
  | "backups"
  | "disks"
  | "jobs"
  | "nodes"
  | "rules"
  | "security"
  | "sensors"
  | "stops"
  | "temperature"
  | "voltage";

/** Something that is wrong now. Nodes that report the same key and title share one entry in the list. */
export interface Problem {
  /** Unique on this node, such as `device pump`. Open alerts are stored by key, so it must not change between releases. */
  readonly key: string;
  /** `info` is advice: nothing has stopped working. */
  readonly severity: "info" | "warning" | "critical";
  /** One line without a full stop. A new title ends a dismissal, so counts and ages belong in `text`. */
  readonly title: string;
  /** The details, in sentences. */
  readonly text?: string | undefined;
  /** What to do about it, in sentences. */
  readonly remedy: string;
  /** Its page in the web UI, such as `devices/pump`. */
  readonly page: string;
  /** A page of the manual, such as `guides/disks#a-full-disk`. */
  readonly manual?: string | undefined;
  /** The right that a user needs to see it. */
  readonly right: Pick<Access, "name" | "resource" | "verb"> & { readonly namespace?: string };
  /** The wording for users who cannot see nodes, but may see one of these devices. It names no node, pin or command. */
  readonly family?: FamilyWording | undefined;
  /** When it began, as Unix time in ms, if that is known and stays the same across restarts. */
  readonly sinceMs?: number | undefined;
  /**
   * The keys of problems that would explain this one. It is shown under the first that is listed. A key of one word, such as
   * `disk`, means this node's problem; others match on any node.
   */
  readonly causes?: readonly string[] | undefined;
  /** Set if every node reaches this verdict from shared state. Then no other node is asked, and only one sends the alert. */
  readonly isMeshWide?: boolean | undefined;
  /** For a mesh-wide problem: a node that also reports it as its own, and counts it in the metrics while it is up. */
  readonly alsoReportedBy?: NodeId | undefined;
  /** Leave it out for advice, and if an event or a rule's alarm already sends an alert. */
  readonly alert?: AlertPolicy | undefined;
}

export interface FamilyWording {
  readonly devices: readonly string[];
  readonly title: string;
  readonly text?: string | undefined;
}

export interface AlertPolicy {
  readonly topic: AlertTopic;
  /** How long the problem must last, even if the channel's delay is shorter. */
  readonly graceMs?: number;
  /** Set if the feature has already confirmed the problem, so that the channel's delay does not apply. */
  readonly isImmediate?: boolean;
}

/** Words the end of a problem's alert. Without one, a key that is no longer reported ends with "Ended: TITLE". */
export interface Recovery {
  readonly key: string;
  readonly recovery: string;
  readonly text?: string | undefined;
  readonly isImmediate?: boolean;
}

/** Keeps the last verdict on a key, as between two thresholds, or until a check has run after a restart. */
export interface Undecided {
  /** A key, or a prefix followed by `*`, which covers the keys that have no other finding. */
  readonly undecided: string;
}

export type Finding = Problem | Recovery | Undecided;

/** A feature's contribution to the list. It judges what this node sees, and never asks another node. */
export interface ProblemSource {
  /** Reads memory only, and loads nothing. While the mesh has an alert channel, it is called every two seconds. */
  readonly current?: () => readonly Finding[];
  /** For problems that are costly to find. It is called only when somebody reads the list, so they send no alert. */
  readonly onRequest?: () => Promise<readonly Problem[]>;
  /** Called with each event of this node. @returns an incident: it happened once, and stays listed until it is dismissed */
  readonly incidentOf?: (event: MeshEvent) => Problem | undefined;
  /** Reports changes of `current` that are too urgent or too brief for polling. */
  readonly observe?: (listener: () => void) => Unsubscribe;
}

/** The key of the problem that a node is down, restarting or shut down, for use in `causes`. */
export function nodeProblemKey(node: NodeId): string {
  return `node ${node}`;
}

/**
 * Turns the result of a check into a finding.
 *
 * @param isBad undefined while it cannot be judged
 * @param recovery the title of the alert that ends the problem
 */
export function finding(isBad: boolean | undefined, problem: Problem, recovery: string): Finding {
  if (isBad === undefined) return { undecided: problem.key };
  return isBad ? problem : { key: problem.key, recovery };
}

export function isProblem(found: Finding): found is Problem {
  return "severity" in found;
}

/** Whether the last verdict on a key still stands, because the findings leave it undecided. */
export function isUndecided(key: string, findings: readonly Finding[]): boolean {
  const covers = (pattern: string): boolean =>
    pattern.endsWith("*") ? key.startsWith(pattern.slice(0, -1)) : pattern === key;
  return (
    findings.some((each) => "undecided" in each && covers(each.undecided)) &&
    !findings.some((each) => "key" in each && each.key === key)
  );
}
