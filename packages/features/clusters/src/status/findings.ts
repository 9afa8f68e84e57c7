import { type Finding, nodeProblemKey, type Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import { clusterOutageKey } from "@pi-controller/kube/failures";
import type { NodeId } from "@pi-controller/schema";
import { OTHER_FEATURES } from "../records.ts";
import type { Membership } from "./observe-node.ts";

export interface Fault {
  /** The problem and its fix. Leave out times and counts, because every change of this text is written to the card. */
  readonly text: string;
  /** How long it must last before it is worth an alert, if not the usual time. */
  readonly graceMs?: number;
  /** Until this time on the monotonic clock, it is part of a normal start. */
  readonly normalUntilMs?: number;
  /** The offline nodes that explain it. */
  readonly causedBy?: readonly NodeId[];
  /** Set if it follows from a problem that another node reports. */
  readonly isSilent?: boolean;
}

/** The result of a check: null if all is well, and undefined if that is not known. */
export type Verdict = Fault | null | undefined;

/** A problem that several servers may have. Only the first of them sends its alert. */
export function commonFault({ nodes, record }: Membership, text: string): Fault {
  const first = nodes.find(
    (node) => node.record.node === record.node || (node.isAlive && node.health?.drift.includes(text)),
  );
  return { text, isSilent: first?.record.node !== record.node };
}

/** Loading images from a slow card takes minutes. */
export const SLOW_START_MS = 10 * 60_000;

interface Wording {
  readonly title: string;
  readonly recoveryTitle: string;
  readonly isCritical?: boolean;
}

/** The checks, most fundamental first. Each has an alert of its own, so that a lasting problem hides no new one. */
export const CHECKS = {
  data: {
    title: "K3s on NODE is missing its data",
    recoveryTitle: "K3s on NODE has its data again",
    isCritical: true,
  },
  quorum: {
    title: "etcd on NODE has no quorum",
    recoveryTitle: "etcd on NODE has a quorum again",
    isCritical: true,
  },
  alarm: { title: "etcd refuses changes", recoveryTitle: "etcd accepts changes again", isCritical: true },
  k3s: { title: "K3s on NODE is not working", recoveryTitle: "K3s on NODE is working again" },
  members: { title: "etcd is missing a member", recoveryTitle: "etcd has all its members again" },
  node: { title: "NODE is unhealthy", recoveryTitle: "NODE is healthy again" },
  network: {
    title: "the pod network on NODE is broken",
    recoveryTitle: "the pod network on NODE works again",
  },
  database: { title: "the database on NODE is too large", recoveryTitle: "the database on NODE has shrunk" },
  disk: { title: "NODE is low on storage", recoveryTitle: "NODE has enough storage again" },
  certificates: { title: "NODE needs new certificates", recoveryTitle: "NODE has new certificates" },
  authority: {
    title: "its certificate authorities need renewing",
    recoveryTitle: "its certificate authorities were renewed",
  },
  address: { title: "NODE is cut off", recoveryTitle: "NODE is connected again" },
} as const satisfies Readonly<Record<string, Wording>>;

export type Findings = { readonly [Check in keyof typeof CHECKS]?: Verdict };

const OTHER: Wording = { title: "NODE needs attention", recoveryTitle: "a problem on NODE is resolved" };

/** Longer than the pause between checks, so that a second check confirms every alert. */
const GRACE_MS = 3 * 60_000;

const DRIFT_SOURCES = ["ingress ports", "members", "template", "tokens", OTHER_FEATURES];
const ALL_KEYS = [...Object.keys(CHECKS), ...DRIFT_SOURCES.map((source) => `drift ${source}`)].map(checkKey);

/** Keeps the verdict of each check that has not run since the peer started. */
export const UNCHECKED: readonly Finding[] = ALL_KEYS.map((key) => ({ undecided: key }));

/** The key does not name the cluster, so that a restored cluster ends the alerts of its predecessor. */
export function checkKey(check: string): string {
  return `cluster ${check}`;
}

/** Ends the alerts that were open when a node left its cluster. */
export function departureFindings(nodeName: string): Finding[] {
  const recovery = `${nodeName} has left its cluster`;
  const text = "Its earlier alert about the cluster no longer applies.";
  return ALL_KEYS.map((key) => ({ key, recovery, text }));
}

interface Place {
  readonly cluster: string;
  readonly nodeName: string;
}

/** Words the result of one check for the list of problems. */
export function findingOf(check: string, verdict: Verdict, { cluster, nodeName }: Place): Finding {
  const key = checkKey(check);
  if (verdict === undefined || verdict?.isSilent) return { undecided: key };
  const wordings: Readonly<Record<string, Wording>> = CHECKS;
  const { isCritical, recoveryTitle, title } = wordings[check] ?? OTHER;
  const fill = (text: string): string => `Cluster ${cluster}: ${text.replace("NODE", nodeName)}`;
  if (verdict === null) return { key, recovery: fill(recoveryTitle) };
  return {
    key,
    severity: isCritical ? "critical" : "warning",
    title: fill(title),
    remedy: asSentence(verdict.text),
    page: `clusters/${cluster}`,
    manual: "guides/clusters#check-its-health",
    right: { verb: "get", resource: "clusters", name: cluster },
    causes: verdict.causedBy?.map(nodeProblemKey) ?? [check === "disk" ? "disk" : clusterOutageKey(cluster)],
    alert: { topic: "nodes", graceMs: verdict.graceMs ?? GRACE_MS },
  };
}

/** A cordon is deliberate, but easily forgotten, and leaves its cluster degraded. */
export function cordonReminder({ cluster, nodeName }: Place): Problem {
  return {
    key: checkKey("cordon"),
    severity: "info",
    title: `Cluster ${cluster}: ${nodeName} is cordoned`,
    remedy: `To let it take new pods again, run: pictl clusters uncordon ${cluster} ${nodeName}`,
    page: `clusters/${cluster}`,
    manual: "guides/workloads#maintenance",
    right: { verb: "get", resource: "clusters", name: cluster },
  };
}
