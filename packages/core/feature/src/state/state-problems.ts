// Words the problems of a node's state files.
import { DAY_MS, isManaged, type NodeId, type StateFile } from "@pi-controller/schema";
import { type Finding, finding, type Problem } from "../problems.ts";
import { type Damage, damageSuffix } from "./damaged-copies.ts";
import type { FileCondition } from "./managed-content.ts";
import { spareNameOf } from "./spare-copy.ts";

/** Older damage is listed without an alert, because a damaged copy may be years old. */
const RECENT_MS = 7 * DAY_MS;

export interface NamedNode {
  readonly id: NodeId;
  readonly name: string;
}

export function conditionFindings(
  node: NamedNode,
  { file, readFailure, unknownEntries }: FileCondition,
): Finding[] {
  const unreadable: Problem = {
    ...aboutDiskOf(node),
    key: `unreadable ${file.name}`,
    severity: "critical",
    title: `${node.name} cannot read its file ${file.name}`,
    text: `Reading it fails with ${readFailure}. Whatever needs the file waits until it can be read.`,
    remedy: `Check the file's owner and permissions, and the disk. As a last resort, move the file away: ${file.ifLost}.`,
    manual: "guides/disks#files-that-cannot-be-read",
  };
  const readability = finding(
    readFailure !== undefined,
    unreadable,
    `${node.name} can read ${file.name} again`,
  );
  if (unknownEntries === 0) return [readability];
  const subject = unknownEntries === 1 ? "One entry is" : `${unknownEntries} entries are`;
  const unknown: Problem = {
    ...aboutDiskOf(node),
    key: `unknown entries ${file.name}`,
    severity: "warning",
    title: `${node.name} cannot use part of its file ${file.name}`,
    text: `${subject} damaged, or from a newer version. Such entries are kept, but have no effect.`,
    remedy:
      "If the node ran a newer version before, upgrade it. Otherwise, set up again whatever is missing.",
    manual: "guides/disks#entries-that-cannot-be-used",
  };
  return [readability, unknown];
}

/** @param startedAtMs Unix time. Ages count up to the start, because a Pi's clock may jump ahead soon after it. */
export function damageProblem(node: NamedNode, { file, suffix }: Damage, startedAtMs: number): Problem {
  const isOld = suffix < damageSuffix(startedAtMs - RECENT_MS);
  const copy = file.name + suffix;
  return {
    ...aboutDiskOf(node),
    ...(isOld && { alert: undefined }),
    key: damageKey({ file, suffix }),
    severity: "warning",
    title: `The file ${file.name} on ${node.name} was damaged`,
    text: consequenceOfDamage(file),
    remedy: `Check what is missing. Then dismiss this, or delete ${copy} from the data directory. Replace the card if it happens again.`,
    manual: "guides/disks#files-that-are-set-aside",
  };
}

function consequenceOfDamage(file: StateFile): string {
  if (isManaged(file) && !file.isSealed)
    return `It was set aside, and any intact entries are still in use. As for the rest, ${file.ifLost}.`;
  if (isManaged(file) && spareNameOf(file) !== undefined)
    return `It was set aside. Nothing is lost if its spare copy was intact. Otherwise, ${file.ifLost}.`;
  return `It was set aside: ${file.ifLost}.`;
}

/** It includes the time, so that new damage is reported although earlier damage was dismissed. */
export function damageKey({ file, suffix }: Damage): string {
  return `damaged ${file.name}${suffix}`;
}

function aboutDiskOf({ id }: NamedNode): Pick<Problem, "alert" | "page" | "right"> {
  return { page: `nodes/${id}`, right: { resource: "nodes", verb: "get" }, alert: { topic: "disks" } };
}
