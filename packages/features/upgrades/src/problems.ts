import type { Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import type { DebianUpdateList, NodeUpdatesView, NodeVersionView, UpdateStatus } from "./contract/index.ts";
import { DEBIAN_FAILURE_KEY } from "./debian/records.ts";
import { namesOf } from "./plan-upgrade.ts";
import { type UpdateReminder, updateReminders } from "./reminders.ts";

const COMMON = { page: "updates", right: { verb: "list", resource: "upgrades" }, isMeshWide: true } as const;
const HOW_TO_UPGRADE = "Upgrade on the Updates page, or see pictl updates status.";

/** The nodes that are cut off until they are upgraded. */
export function leftBehindProblems(nodes: readonly NodeVersionView[]): Problem[] {
  const left = nodes.filter(({ needsCommand }) => needsCommand === true);
  if (left.length === 0) return [];
  return [
    {
      ...COMMON,
      key: "versions outdated",
      severity: "critical",
      title: `Pi-Controller must be upgraded on ${namesOf(left)}`,
      text: "Nodes with the old version keep running, but cannot be reached from here. Rules between old and upgraded nodes do not work.",
      remedy: "Run the command of the Updates page on each, or have that page run it over SSH.",
      manual: "guides/updates#nodes-that-cannot-talk-to-the-new-version",
    },
  ];
}

/**
 * A new release, and checks that cannot be relied on. One failed check is no problem, because the next may succeed.
 *
 * @param isRefused whether the address has offered a release that was not accepted
 */
export function releaseProblems({ problem, release, warning }: UpdateStatus, isRefused: boolean): Problem[] {
  const problems: Problem[] = [];
  if (release !== null && release.outdatedNodes.length > 0) {
    problems.push({
      ...COMMON,
      key: "updates available",
      severity: "info",
      title: `Pi-Controller ${release.version} is available`,
      remedy: HOW_TO_UPGRADE,
    });
  }
  if (warning !== null || isRefused) {
    const reasons = [warning, problem].filter((reason) => reason !== null);
    problems.push({
      ...COMMON,
      key: "updates unreliable",
      severity: "warning",
      title: isRefused ? "A release of Pi-Controller was refused" : "You may be missing updates",
      text: reasons.map(asSentence).join(" "),
      remedy: "Check the release address and key on the Updates page, and that a node can reach the address.",
      manual: "guides/updates#failed-checks",
    });
  }
  return problems;
}

const DEBIAN: Readonly<Record<UpdateReminder["kind"], Pick<Problem, "key" | "manual" | "remedy">>> = {
  failed: {
    key: DEBIAN_FAILURE_KEY,
    remedy: "See the reason on the Updates page, and install Debian's updates again.",
    manual: "guides/updates#if-a-node-fails",
  },
  restart: {
    key: "debian-updates restart",
    remedy: "Restart on the Power page when it suits you.",
    manual: "guides/updates#when-a-node-needs-a-restart",
  },
  security: {
    key: "debian-updates security",
    remedy: "Install Debian's updates on the Updates page, or set a weekly window there.",
    manual: "guides/updates#install-them-every-week",
  },
};

/**
 * Updates of Debian that have failed, need a restart, or fix security holes.
 *
 * @param skipped the nodes that the weekly window leaves out for their second system
 */
export function debianProblems(list: DebianUpdateList, skipped: readonly NodeUpdatesView[]): Problem[] {
  const items = list.items.map((node) =>
    // The usual advice for security updates is to install them in place.
    skipped.some(({ id }) => id === node.id) ? { ...node, security: 0 } : node,
  );
  const problems: Problem[] = updateReminders({ ...list, items }).map(({ kind, severity, text }) => ({
    ...COMMON,
    ...DEBIAN[kind],
    severity,
    title: text,
  }));
  if (skipped.length > 0) {
    problems.push({
      ...COMMON,
      key: "debian-updates skipped",
      severity: skipped.some(({ security }) => security > 0) ? "warning" : "info",
      title: `The weekly window does not update ${namesOf(skipped)}`,
      text: "A card with two systems is not updated in place, because that has no rollback.",
      remedy: "Choose Upgrade systems on the Updates page.",
      manual: "guides/updates#debian-and-the-kernel",
    });
  }
  return problems;
}
