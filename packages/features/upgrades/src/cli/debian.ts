import {
  ageText,
  type BackgroundWork,
  type Column,
  type CommandEntry,
  command,
  plainText,
} from "@pi-controller/cli-kit";
import { zonedTimeText } from "@pi-controller/runtime/time-zone";
import {
  checkDebianUpdates,
  countText,
  debianUpdateWindow,
  describeWindow,
  getDebianUpdates,
  listDebianUpdates,
  type NodeUpdatesView,
  planDebianUpdates,
  scheduleDebianUpdates,
  startDebianUpdates,
  UNATTENDED_RESTART_WARNING,
  type UpdateWindowView,
  unscheduleDebianUpdates,
  updateNotes,
} from "../contract/debian.ts";

const columns: readonly Column<NodeUpdatesView>[] = [
  { title: "Name", of: ({ name }) => name },
  { title: "Updates", of: (node) => countText(node, node.pending) },
  { title: "Security", of: (node) => countText(node, node.security) },
  { title: "Restart", of: ({ restartReason }) => (restartReason === null ? null : "needed") },
  { title: "Checked", of: ({ checkedAt }) => (checkedAt === null ? "never" : ageText(checkedAt)) },
  { title: "Note", of: (node) => updateNotes(node).join(" ") },
];

const checking: BackgroundWork<{ items: NodeUpdatesView[] }> = {
  what: "the nodes to load their package lists",
  async poll(client, started) {
    const current = new Map((await client.call(listDebianUpdates, {})).items.map((node) => [node.id, node]));
    const items = started.items.map((node) =>
      node.activity === null ? node : (current.get(node.id) ?? node),
    );
    // The list may not show yet that a check has begun, but each end changes `endedAt`.
    const isChecking = (node: NodeUpdatesView, index: number) => {
      const { activity, endedAt } = started.items[index] ?? node;
      return activity !== null && node.isAlive && node.endedAt === endedAt;
    };
    return items.some(isChecking) ? undefined : { output: { items } };
  },
};

export const debianCommands: readonly CommandEntry[] = [
  command(listDebianUpdates, {
    rows: ({ items }) => items,
    columns,
    note: ({ items, window }) => {
      if (window !== null) return windowText(window);
      return items.some(({ checkedAt }) => checkedAt !== null)
        ? null
        : "To look for updates: pictl updates debian check";
    },
  }),
  command(checkDebianUpdates, {
    positional: ["nodes"],
    example: "kitchen",
    waitFor: checking,
    rows: ({ items }) => items,
    columns,
    problems: ({ items }) => items.flatMap(checkProblems),
  }),
  command(getDebianUpdates, {
    rows: ({ pending }) => pending,
    columns: [
      { title: "Package", of: ({ name }) => name },
      { title: "Installed", of: ({ from }) => from },
      { title: "New", of: ({ to }) => to },
      { title: "Security", of: ({ isSecurity }) => (isSecurity ? "yes" : null) },
    ],
    emptyText: "No updates were pending at the last check",
    note: ({ keptBack, restartReasons, unfinished }) =>
      [
        keptBack.length > 0 && `Kept back: ${keptBack.join(", ")}.`,
        unfinished.length > 0 && `Not fully installed: ${unfinished.join(", ")}.`,
        restartReasons.length > 0 && `Needs a restart. ${restartReasons.join(". ")}.`,
      ]
        .filter(Boolean)
        .join(" ") || null,
  }),
  command(planDebianUpdates, { positional: ["nodes"], example: "--restart" }),
  command(startDebianUpdates, {
    name: "updates debian install",
    positional: ["nodes"],
    example: "--restart",
    async plan(client, wanted) {
      const { remarks, title } = await client.call(planDebianUpdates, wanted);
      return [title, ...remarks].map((line) => `${plainText(line)}\n`).join("");
    },
  }),
  command(scheduleDebianUpdates, {
    example: "--days sun --at 03:00 --restart",
    plan: async (_client, { restart }) =>
      `The updates will be installed while nobody is watching, and there is no rollback.\n${restart === true ? `${UNATTENDED_RESTART_WARNING}\n` : ""}`,
    text: async (window) => `${plainText(windowText(window))}\n`,
  }),
  command(unscheduleDebianUpdates, { emptyText: "There is no weekly window now" }),
  command(debianUpdateWindow.procedures.history, { name: "updates debian schedule-history" }),
  command(debianUpdateWindow.procedures.undo, { name: "updates debian undo-schedule" }),
];

/** Why a node's check failed, if it did. Nodes that the mesh cannot update, such as containers, do not count as failures. */
function checkProblems({ isAlive, name, obstacle, problem }: NodeUpdatesView): readonly string[] {
  if (obstacle !== null) return [];
  if (!isAlive) return [`${name} is down, so it was not checked`];
  return problem === null ? [] : [`The check failed on ${name}`];
}

function windowText(window: UpdateWindowView): string {
  const next =
    window.nextAt === null
      ? "It stays closed, because its signature is not valid: see pictl security signatures list"
      : `It next opens ${zonedTimeText(window.nextAt, window.timeZone)}`;
  return `Window: ${describeWindow(window)}. ${next}`;
}
