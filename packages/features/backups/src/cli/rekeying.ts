import { command, plainText, SAMPLE_ULID, tableText } from "@pi-controller/cli-kit";
import {
  finishRekeying,
  getRekeying,
  planRekeying,
  type RekeyPlan,
  type RekeyResult,
  type RekeyStatus,
  startRekeying,
} from "../contract/index.ts";

/** Each user's password is hashed, which takes seconds on a small Pi. */
export const REKEYING_TIMEOUT_MS = 10 * 60_000;

export const rekeyingCommands = [
  command(planRekeying, {
    timeoutMs: REKEYING_TIMEOUT_MS,
    text: async (plan, width) => `Plan ${plan.id}\n\n${await rekeyPlanText(plan, width)}`,
  }),
  command(startRekeying, {
    example: `${SAMPLE_ULID} pi-a pi-b --leave-out users/eve`,
    timeoutMs: REKEYING_TIMEOUT_MS,
    text: rekeyResultText,
  }),
  command([getRekeying, finishRekeying], { timeoutMs: REKEYING_TIMEOUT_MS, text: rekeyStatusText }),
  command(finishRekeying, { problems: rekeyProblems }),
];

/** The reasons why a replacement of the keys is not complete. */
export function rekeyProblems({ nodes, remaining }: RekeyStatus): readonly string[] {
  const late = nodes.filter(({ state }) => state === "waiting" || state === "moving");
  return [
    ...late.map(({ name }) => `${name} has not moved to the new mesh yet`),
    ...(remaining.length > 0
      ? ["Some items are not restored yet. To try again: pictl security keys finish"]
      : []),
  ];
}

export async function rekeyPlanText(
  { effects, ending, items, nodes }: RekeyPlan,
  width: number | undefined,
): Promise<string> {
  const nodeTable = await tableText(nodes, [
    { title: "Node", of: ({ name }) => name },
    { title: "Fingerprint", of: ({ fingerprint }) => fingerprint },
    { title: "State", of: ({ isAlive, isSelf }) => (isSelf ? "this node" : isAlive ? "alive" : "down") },
    { title: "Admitted", of: ({ admittedAt }) => admittedAt.slice(0, 10) },
    { title: "Address", of: ({ url }) => url },
  ]);
  // Never cut to the terminal's width, which could hide the end of a thief's command.
  const itemTable = await tableText(items, [
    {
      title: "Carries over",
      of: ({ id, kind, name }) => (id === `${kind}/${name}` ? id : `${id} (now ${name})`),
    },
    { title: "Details", of: ({ detail }) => detail },
  ]);
  const endingTable = await tableText(
    ending,
    [
      { title: "Stops working", of: ({ kind }) => kind },
      { title: "Name", of: ({ name }) => name },
      { title: "Details", of: ({ detail }) => detail },
    ],
    width,
  );
  return [nodeTable, itemTable, ...(ending.length > 0 ? [endingTable] : []), bullets(effects)].join("\n");
}

export async function rekeyResultText({ kit, passwords, rootFingerprint }: RekeyResult): Promise<string> {
  const passwordTable = await tableText(passwords, [
    { title: "User", of: ({ userName }) => userName },
    { title: "New password", of: ({ password }) => password },
  ]);
  const root = `The new root certificate has the SHA-256 fingerprint\n  ${rootFingerprint}\n`;
  return [kit, ...(passwords.length > 0 ? [passwordTable] : []), root].join("\n");
}

export async function rekeyStatusText({ nodes, remaining, tasks }: RekeyStatus): Promise<string> {
  const nodeTable = await tableText(nodes, [
    { title: "Node", of: ({ name }) => name },
    { title: "State", of: ({ state }) => state },
  ]);
  const remainingTable = await tableText(remaining, [
    { title: "Not restored yet", of: ({ id }) => id },
    { title: "Reason", of: ({ problem }) => problem ?? "Waits for: pictl security keys finish" },
  ]);
  const todo = `Left for you to do, before pictl security keys dismiss (items stay listed when they are done):\n${bullets(tasks)}`;
  return [nodeTable, ...(remaining.length > 0 ? [remainingTable] : []), todo].join("\n");
}

function bullets(lines: readonly string[]): string {
  return lines.map((line) => `- ${plainText(line)}\n`).join("");
}
