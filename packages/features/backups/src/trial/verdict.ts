import type { TrialOutcome } from "../ports.ts";
import { isLostNode, missingDevices, needsHardware, type Refusal } from "./limits.ts";

const MAX_PROBLEM_LENGTH = 500;
const DEVICES = "devices";

/** Something that has not come back as it was saved. */
export interface Finding {
  readonly part: string;
  /** Undefined if the finding is about the whole part. */
  readonly name?: string | undefined;
  readonly problem: string;
  readonly refusal?: Refusal;
  /** Whether it would take an operation on a real machine, which a trial never starts. */
  readonly isOperation?: boolean | undefined;
  /** Whether backups leave out what it needs, because of its size. */
  readonly isTooLarge?: boolean | undefined;
}

/**
 * A trial passes if each finding is due to a limit of backups or of the temporary peer. Its outcome then names those objects.
 *
 * @param lostNodes the names of the saved nodes
 */
export function verdictOf(findings: readonly Finding[], lostNodes: readonly string[] = []): TrialOutcome {
  const readsLostNode = ({ problem }: Finding): boolean =>
    missingDevices(problem).some((device) => isLostNode(device, lostNodes));
  const untried = new Set(findings.filter((each) => isBeyondTrial(each) || readsLostNode(each)));
  // Iterating a set also visits what is added meanwhile, so this follows chains: a sensor, its formula, the formula's rule.
  for (const missing of untried) {
    for (const finding of findings) if (needs(finding, missing)) untried.add(finding);
  }
  const isExcused = (device: string): boolean =>
    isLostNode(device, lostNodes) ||
    [...untried].some(({ name, part }) => part === DEVICES && name === device);
  const faults = findings.filter(
    (finding) => !untried.has(finding) || !missingDevices(finding.problem).every(isExcused),
  );
  if (faults.length > 0)
    return outcome("failed", faults.map((each) => `${labelOf(each)}: ${each.problem}`).join("; "));
  if (untried.size === 0) return { state: "passed", problem: null };
  const byReason = Map.groupBy(untried, ({ isTooLarge }) =>
    isTooLarge === true
      ? "Saved without files that are too large"
      : "Not tried, for lack of the real machines",
  );
  const lists = [...byReason].map(([reason, objects]) => `${reason}: ${objects.map(labelOf).join(", ")}`);
  return outcome("passed", lists.join(". "));
}

function isBeyondTrial({ isOperation, isTooLarge, part, refusal }: Finding): boolean {
  if (isTooLarge === true) return true;
  // One peer may have no room for the objects of several nodes.
  if (isOperation === true || refusal?.code === "RESOURCE_EXHAUSTED") return true;
  return refusal !== undefined && needsHardware(part, refusal);
}

/** Whether a finding is about the missing object, such as its history, or names it as the reason. */
function needs({ name, part, problem }: Finding, { name: missing, part: missingPart }: Finding): boolean {
  // A device belongs to no other object of its name, and nothing belongs to a view.
  if (name === missing && (part === DEVICES || missingPart === "views")) return false;
  return missing !== undefined && (name === missing || problem.split(/[^\w-]+/).includes(missing));
}

function labelOf({ name, part }: Finding): string {
  return name === undefined ? part : `${part}/${name}`;
}

function outcome(state: TrialOutcome["state"], text: string): TrialOutcome {
  const isTooLong = text.length > MAX_PROBLEM_LENGTH;
  return { state, problem: isTooLong ? `${text.slice(0, MAX_PROBLEM_LENGTH - 1)}…` : text };
}
