import { ageText, type CommandEntry, command, plainText } from "@pi-controller/cli-kit";
import {
  CHECK_TIMEOUT_MS,
  checkUpdates,
  disableUpdates,
  enableUpdates,
  getUpdates,
  planUpdate,
  type ReleaseView,
  startUpdate,
  type UpdateStatus,
  updateSummary,
} from "../contract/updates.ts";

export const updateCommands: readonly CommandEntry[] = [
  command([getUpdates, enableUpdates, checkUpdates], {
    text: async (status) => printed(statusLines(status)),
  }),
  command(checkUpdates, {
    timeoutMs: CHECK_TIMEOUT_MS,
    problems: ({ problem }) =>
      problem === null
        ? []
        : ["The check failed. See that the address is right, and that a node can reach it"],
  }),
  command(disableUpdates, { emptyText: "Checks for new releases are off" }),
  command(startUpdate, {
    name: "updates pi-controller install",
    timeoutMs: CHECK_TIMEOUT_MS,
    async plan(client, wanted) {
      const { remarks, title } = await client.call(planUpdate, wanted);
      return printed([title, ...remarks]);
    },
  }),
];

function statusLines(status: UpdateStatus): readonly string[] {
  const { address, checkedAt, checkedBy, enabled, keyFingerprint, problem, release, warning } = status;
  if (!enabled) return [updateSummary(status), "To turn them on: pictl updates pi-controller enable"];
  return [
    updateSummary(status),
    ...(problem === null ? [] : [`The last check failed. ${problem}.`]),
    ...(warning === null ? [] : [`${warning}.`]),
    `Address: ${address ?? "unknown"}`,
    `Key:     ${keyFingerprint ?? "unknown"}`,
    ...(status.rootFingerprint === undefined ? [] : [`Root:    ${status.rootFingerprint}`]),
    checkedAt === null
      ? "To check now: pictl updates pi-controller check"
      : `Checked: ${ageText(checkedAt)}, by ${checkedBy}`,
    ...(release === null ? [] : releaseLines(release)),
  ];
}

function releaseLines({ changes, outdatedNodes }: ReleaseView): readonly string[] {
  if (outdatedNodes.length === 0) return [];
  return [
    ...changes.flatMap(({ text, version }) => ["", `New in ${version}`, "", ...text.split("\n")]),
    "",
    `Older nodes: ${outdatedNodes.join(", ")}`,
    "To upgrade them: pictl updates pi-controller install",
  ];
}

function printed(lines: readonly string[]): string {
  return lines.map((line) => `${plainText(line)}\n`).join("");
}
