import type { MeshContext } from "@pi-controller/feature";
import { nodeProblemKey, type Problem } from "@pi-controller/feature/problems";
import { majorityOf, nodesOf, type VoterSet } from "./protocol/voter-set.ts";

/** Why a node that has a seat cannot vote. */
export type VoterFault = "data lost" | "unreadable";

const ABOUT_LOCKS = {
  severity: "warning",
  page: "locks",
  manual: "guides/locks#voters",
  right: { verb: "list", resource: "locks" },
} as const;

const FAULT_WORDING: Readonly<Record<VoterFault, Pick<Problem, "remedy" | "text">>> = {
  "data lost": {
    text: "Its voter data was damaged, lost or out of date. If most voters still work, they will take it back.",
    remedy: "If this lasts, run “pictl mesh locks reset-voters”.",
  },
  unreadable: {
    text: "It cannot read its file lock-voter.",
    remedy: "Check the file's owner and permissions, and the disk.",
  },
};

/** Judges the voters by their liveness, without asking them. */
export function quorumProblems(
  { membership }: Pick<MeshContext, "membership">,
  set: VoterSet | undefined,
): Problem[] {
  if (set === undefined) return [];
  const voters = nodesOf(set.voters);
  const members = membership.all();
  const missing = voters.filter(
    (node) => !members.includes(node) || !["alive", "suspect"].includes(membership.stateOf(node)),
  );
  if (voters.length - missing.length >= majorityOf(voters.length)) return [];
  return [
    {
      ...ABOUT_LOCKS,
      key: "lock voters",
      title: "Locks are unavailable",
      text: `Too many voters are down or removed: ${missing.map((node) => membership.nameOf(node)).join(", ")}.`,
      remedy: "Bring them back. If they are gone for good, run “pictl mesh locks reset-voters”.",
      causes: missing.map(nodeProblemKey),
      isMeshWide: true,
    },
  ];
}

export function ownVoterProblems(
  { nodes }: Pick<MeshContext, "nodes">,
  fault: VoterFault | undefined,
): Problem[] {
  if (fault === undefined) return [];
  const title = `${nodes.nameOf(nodes.self)} cannot vote on locks`;
  return [{ ...ABOUT_LOCKS, ...FAULT_WORDING[fault], key: "voter", title, causes: ["storage"] }];
}
