import type { Client } from "@pi-controller/client";
import { clusterChangeSchema } from "@pi-controller/clusters/contract";
import { cancelOperation, type OperationView, operationViewSchema } from "@pi-controller/operations/contract";
import { listStops } from "@pi-controller/pins/contract";
import { type Command, nounOf, verbOf } from "../commands.ts";
import { exitCodes } from "../exit-codes.ts";
import type { MeshNames } from "../names/mesh-names.ts";
import { withNames } from "../names/show-names.ts";
import { plainText } from "../output/plain-text.ts";
import { volumesText } from "../output/plan-text.ts";
import { type Format, outputText } from "../output/show.ts";
import { tables } from "../output/tables.ts";
import type { Terminal } from "../terminal.ts";
import { awaitWork, backgroundWork } from "./background-work.ts";
import { followOperation } from "./follow-operation.ts";
import { problemsOf } from "./problems.ts";

export interface Reporting {
  readonly client: Pick<Client, "call" | "operations">;
  readonly format: Format | undefined;
  readonly names: Pick<MeshNames, "labels" | "simulated">;
  readonly terminal: Terminal;
  /** False with `--no-wait`. */
  readonly waits: boolean;
  /** `--yes` skipped the question, so the user has not seen which data is affected. */
  readonly skippedQuestion: boolean;
}

/** Waits for whatever the command has started, and prints the result. @returns the exit code */
export async function report(command: Command, output: unknown, reporting: Reporting): Promise<number> {
  const { client, format, skippedQuestion, terminal, waits } = reporting;
  const print = (final: unknown) => printResult(command, final, reporting);
  if (!waits) return print(output);
  const work = backgroundWork.get(command.name);
  if (work !== undefined) return awaitWork(work, { client, output, terminal }, print);
  const operation = operationIn(output);
  // `operations get` follows a running operation for people, and gives programs its current state.
  const onlyShows = command.effect === "read" && (format !== undefined || operation?.endedAt !== null);
  if (operation === undefined || operation.state === "planned" || onlyShows) return print(output);
  if (skippedQuestion && format === undefined) terminal.note(await volumesOf(output));
  return followOperation(client, operation, {
    terminal,
    goal: command.name === cancelOperation.name ? "cancelled" : "done",
    async onEnd(ended) {
      if (format === undefined) {
        for (const line of await simulatedNotes(nodesOf(ended), reporting.names))
          terminal.note(`${plainText(line)}\n`);
        return;
      }
      await print("operation" in (output as object) ? { ...(output as object), operation: ended } : ended);
    },
  });
}

async function printResult(command: Command, output: unknown, reporting: Reporting): Promise<number> {
  const { format, names, terminal } = reporting;
  const text = await outputText(command, output, { format, columns: terminal.columns, names });
  terminal.print(text);
  const isForPeople = format === undefined || format === "table" || format === "wide";
  const notes = isForPeople ? await notesOf(command, output, reporting) : [];
  const problems = problemsOf(command, output, format);
  const lines = [...notes, ...problems];
  if (lines.length === 0 && text === "") lines.push(emptyText(command, reporting));
  for (const line of lines) terminal.note(`${plainText(await withNames(line, names))}\n`);
  return problems.length === 0 ? exitCodes.done : exitCodes.failed;
}

async function notesOf({ name }: Command, output: unknown, { names }: Reporting): Promise<readonly string[]> {
  const table = tables.get(name);
  const note = table?.note(output);
  const boards = [...(table?.boards(output) ?? []), ...nodesOf(operationIn(output))];
  return [...(note ? [note] : []), ...(await simulatedNotes(boards, names))];
}

async function simulatedNotes(ids: readonly string[], names: Reporting["names"]): Promise<readonly string[]> {
  const nodes = (await names.simulated(ids)).map(({ name }) => name);
  return nodes.length === 0 ? [] : [`Simulated, not real hardware: ${nodes.join(", ")}`];
}

function nodesOf(operation: OperationView | undefined): readonly string[] {
  return operation?.steps.flatMap(({ node }) => node ?? []) ?? [];
}

/** Lists the volumes that a change of a cluster affects; empty for any other answer. */
export function volumesOf(output: unknown): Promise<string> {
  return volumesText(clusterChangeSchema.safeParse(output).data?.volumes ?? []);
}

function emptyText({ effect, name }: Command, { waits }: Reporting): string {
  if (name === "nodes.restart") return "The node is restarting";
  if (name === listStops.name) return "No emergency stop is active";
  if (effect !== "read") return !waits && backgroundWork.has(name) ? "Started" : "Done";
  return verbOf(name) === "list" ? `There are no ${nounOf(name)}` : "There is nothing";
}

/** The operation in an answer. It may be only a plan, or have ended already. */
function operationIn(output: unknown): OperationView | undefined {
  if (typeof output !== "object" || output === null) return undefined;
  // A cluster carries its latest operation, which this command has not started.
  if ("operation" in output && "id" in output) return undefined;
  return operationViewSchema.safeParse("operation" in output ? output.operation : output).data;
}
