import { setTimeout as sleep } from "node:timers/promises";
import {
  askPassword,
  askYesOrNo,
  type Caller,
  type CustomCommand,
  command,
  contextFlag,
  exitCodes,
  formatOf,
  interruptible,
  outputFlag,
  plainText,
  printAs,
  readArguments,
  type Terminal,
  tolerateOutages,
  UsageError,
} from "@pi-controller/cli-kit";
import {
  deleteReplacement,
  getReplacement,
  listReplacements,
  planReplacement,
  type Replacement,
  type ReplacementStep,
  replaceNode,
} from "../contract/replacement.ts";

const SLOW = { timeoutMs: 120_000 };
const POLL_MS = 500;

const flags = {
  stolen: { help: "Somebody else may have the old card, so its API tokens end. Implies --keep-name" },
  "keep-name": { help: "The new node keeps its own name" },
  "dry-run": { help: "Only show the plan" },
  yes: { short: "y", help: "Do not ask for confirmation" },
  output: outputFlag,
  context: contextFlag,
} as const;

export const replacementCommands = [
  command(listReplacements, {
    rows: ({ items }) => items,
    columns: [
      { title: "Old node", of: ({ name }) => name },
      { title: "New node", of: ({ newNode }) => newNode },
      { title: "State", of: ({ state }) => state },
    ],
  }),
  command(planReplacement, {
    ...SLOW,
    example: "pi-b --new-node pi-c",
    text: async (plan) => fullText(plan),
  }),
  command(getReplacement, { example: "pi-b", text: async (replacement) => fullText(replacement) }),
  command(deleteReplacement, { example: "pi-b" }),
];

export const replaceCommand: CustomCommand = {
  summary: replaceNode.summary,
  description:
    "NEW gets the name, labels, settings, devices, rules, jobs, backup targets, apps and cluster role of OLD.\n" +
    "OLD may be revoked already. Without NEW, it continues an unfinished replacement.",
  usage: "OLD [NEW]",
  flags,
  example: "pi-b pi-new",
  complete: (values) => values.names("node"),
  run(args, environment) {
    const { terminal, withMesh } = environment;
    const { values, words } = readArguments(args, flags, 2);
    const [oldNode, newName] = words;
    if (oldNode === undefined)
      throw new UsageError("Name the old node and the new one: pictl nodes replace OLD NEW");
    // A mistyped format must be refused before anything is revoked.
    formatOf(values.output);
    return withMesh(values.context, async (mesh) => {
      const newNode = newName === undefined ? undefined : await mesh.names.id("node", newName);
      const choices = { newNode, stolen: values.stolen, keepName: values["keep-name"] };
      const plan = await mesh.call(planReplacement, { ...choices, oldNode }, SLOW);
      if (values["dry-run"] === true || plan.state === "done") {
        await printAs(values.output, { data: plan, text: fullText(plan) }, terminal);
        return exitCodes.done;
      }
      terminal.note(`${fullText(plan)}\n`);
      if (values.yes !== true && !(await confirm(plan, terminal))) return exitCodes.failed;
      const request = { ...choices, oldNode: plan.node, password: await askPassword(environment) };
      return interruptible(
        async (signal) => {
          const result = await follow(mesh, await mesh.call(replaceNode, request, SLOW), {
            signal,
            terminal,
          });
          await printAs(values.output, { data: result, text: resultText(result) }, terminal);
          return result.state === "done" ? exitCodes.done : exitCodes.failed;
        },
        () =>
          terminal.note(
            `The replacement continues. To see it: pictl nodes replacements get ${plainText(plan.name)}\n`,
          ),
      );
    });
  },
};

function confirm({ name }: Replacement, terminal: Terminal): Promise<boolean> {
  if (!terminal.isInteractive) throw new UsageError("nodes replace needs --yes when not run in a terminal");
  return askYesOrNo(terminal, `Replace ${plainText(name)}? This cannot be undone.`);
}

/** Prints each finished step, until the replacement has ended or is interrupted. */
async function follow(
  client: Caller,
  started: Replacement,
  { signal, terminal }: { readonly signal: AbortSignal; readonly terminal: Terminal },
): Promise<Replacement> {
  let current = started;
  const oldNode = current.node;
  const poll = tolerateOutages(() => client.call(getReplacement, { oldNode }, SLOW), current);
  const printed = new Set<string>();
  for (;;) {
    for (const step of current.steps) {
      const line = stepText(step);
      const isNews = step.state === "done" || (step.state === "running" && step.operation !== null);
      if (!isNews || printed.has(line)) continue;
      printed.add(line);
      terminal.note(line);
    }
    if (current.state !== "running") return current;
    await sleep(POLL_MS, undefined, { signal });
    current = await poll();
  }
}

const marks: Readonly<Record<ReplacementStep["state"], string>> = {
  waiting: "-",
  running: "…",
  done: "✓",
  failed: "✗",
};

function stepText({ problem, state, title }: ReplacementStep): string {
  if (problem === null) return `${marks[state]} ${plainText(title)}\n`;
  return `${marks.failed} ${plainText(title)}\n    ${plainText(problem)}\n`;
}

function fullText({ name, remarks, state, steps }: Replacement): string {
  const notes = remarks.map((remark) => `\n${plainText(remark)}\n`);
  return [`Replacement of ${plainText(name)} (${state}):\n`, ...steps.map(stepText), ...notes].join("");
}

function resultText({ name, state, steps }: Replacement): string {
  if (state === "done") return `Replaced ${plainText(name)}.\n`;
  const open = steps.filter((step) => step.state !== "done").map(stepText);
  return `Not done yet:\n${open.join("")}To continue: pictl nodes replace ${plainText(name)}\n`;
}
