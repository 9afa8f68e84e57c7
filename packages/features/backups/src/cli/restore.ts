import { setTimeout as sleep } from "node:timers/promises";
import { command, plainText, type Terminal, tolerateOutages } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import {
  continueRestore,
  getRestore,
  groupedSteps,
  nodesToReplace,
  type RestoreStatus,
  replaceLostNode,
} from "../contract/index.ts";

const POLL_MS = 300;
/** To check a password and read the largest backup on a slow card. */
export const CONTINUE_TIMEOUT_MS = 120_000;

const HEADINGS = {
  running: "The restore is running. Still to do:",
  incomplete: "The restore is not finished. Still to do:",
  done: "The mesh is restored.",
} as const;

export const restoreCommands = [
  command(getRestore, { text: async (status) => restoreText(status) }),
  command(continueRestore, {
    timeoutMs: CONTINUE_TIMEOUT_MS,
    waitFor: {
      what: "the restore",
      async poll(client, started) {
        const output = started.state === "running" ? await client.call(getRestore, {}) : started;
        return output.state === "running" ? undefined : { output };
      },
    },
    text: async (status) => restoreText(status),
    problems: ({ remaining, state }) =>
      state === "incomplete" || remaining.length > 0 ? ["Some steps of the restore are left"] : [],
  }),
  command(replaceLostNode, {
    problems: ({ problems }) => problems,
    async followUp(client, _, { terminal }) {
      const poll = tolerateOutages(() => client.call(getRestore, {}));
      try {
        terminal.note(restoreText(await followRestore(poll, terminal)));
      } catch (error) {
        // There are no steps after new keys. The node is replaced in any case.
        if (!(error instanceof MeshError)) throw error;
      }
    },
  }),
];

/** Prints the step that is under way, until the restore no longer runs. @throws MeshError if the node stays out of reach */
export async function followRestore(
  poll: () => Promise<RestoreStatus>,
  terminal: Terminal,
): Promise<RestoreStatus> {
  const printed = new Set<string>();
  let status = await poll();
  while (status.state === "running") {
    const step = status.remaining.find(({ id, state }) => state === "running" && !printed.has(id));
    if (step !== undefined) {
      printed.add(step.id);
      terminal.note(`… ${plainText(step.title)}\n`);
    }
    await sleep(POLL_MS);
    status = await poll();
  }
  return status;
}

export function restoreText(status: RestoreStatus): string {
  const { needsKit, remarks, state } = status;
  const { nodes, others, pending } = groupedSteps(status);
  const heading = state === "waiting" ? plainText(nodesToReplace(status)) : HEADINGS[state];
  const steps = [...nodes, ...others].flatMap(({ problem, title }) => [
    `- ${plainText(title)}`,
    ...(problem === null ? [] : [`    ${plainText(problem)}`]),
  ]);
  const later = pending.map(({ title }) => `- ${plainText(title)}`);
  if (later.length > 0)
    steps.push("Pending until then (for the reasons: pictl backups restore-status -o yaml):", ...later);
  const advice =
    state === "incomplete" || (state === "waiting" && needsKit)
      ? [
          `To continue: pictl backups continue-restore${needsKit ? " --kit-key" : ""}`,
          "To give up the rest: pictl backups dismiss-restore",
        ]
      : [];
  const notes = remarks.map((remark) => `\n${plainText(remark)}`);
  return `${[heading, ...steps, ...advice, ...notes].join("\n")}\n`;
}
