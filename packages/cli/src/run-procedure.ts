import {
  askPassword,
  type Environment,
  exitCodes,
  type Format,
  formatOf,
  procedureFormats,
  UsageError,
} from "@pi-controller/cli-kit";
import { clearStop, clearStopOfAll } from "@pi-controller/client/routes";
import { operationViewSchema } from "@pi-controller/operations/contract";
import { Reservations } from "@pi-controller/pins/cli";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { callWhole } from "./call-whole.ts";
import { confirmClearing } from "./clearing-stops.ts";
import { type CommandLine, parseCommandLine } from "./command-line.ts";
import type { Command } from "./commands.ts";
import { Confirmation } from "./confirmation.ts";
import { MeshSession } from "./connection/mesh-session.ts";
import { optionsOf } from "./features.ts";
import { downloadFile, uploadFile } from "./file-transfer.ts";
import { commandHelp } from "./help/help.ts";
import { channelsInMesh, withDeviceValues } from "./input/device-values.ts";
import { fieldsOf, type InputFields } from "./input/fields.ts";
import { readInput } from "./input/read-input.ts";
import type { Names } from "./input/read-value.ts";
import { withSelector } from "./input/selector.ts";
import { confirmOperating } from "./operating-devices.ts";
import { report } from "./outcome/report.ts";
import { localeOf } from "./output/locale.ts";
import { warnOfRestart } from "./restarting-nodes.ts";
import { watch } from "./watch.ts";

const WITH_DEVICE_VALUES = [
  "devices.create",
  "devices.set",
  "devices.update",
  "rules.create",
  "rules.update",
];

interface Invocation extends Environment {
  readonly procedure: Command;
  readonly fields: InputFields;
  readonly line: CommandLine;
  readonly format: Format | undefined;
  readonly isWatching: boolean;
  readonly mesh: MeshSession;
}

/**
 * Runs the command of a procedure: reads its input, asks for confirmation, calls it and reports the result.
 *
 * @param args the command line without the command's name
 * @returns the exit code
 * @throws UsageError, MeshError
 */
export async function runProcedure(
  procedure: Command,
  args: readonly string[],
  { env, terminal }: Environment,
): Promise<number> {
  const fields = fieldsOf(procedure);
  const line = parseCommandLine(args, [...fields.positional, ...fields.flags]);
  if (line.common.help === true) {
    terminal.print(commandHelp(procedure));
    return exitCodes.done;
  }
  const format = formatOf(line.common.output, procedureFormats);
  const isWatching = line.common.watch === true || procedure.yields === true;
  if (isWatching && procedure.effect !== "read")
    throw new UsageError("--watch only works with read-only commands");
  if (isWatching && format === "csv") throw new UsageError("-o csv does not work with --watch");
  // Such a download may be a backup, or a secret file from one.
  const isOpaqueFile = procedure.mediaType === "application/octet-stream";
  if (procedure.isSecret === true || procedure.idempotency === "none" || isOpaqueFile)
    terminal.keepOutputPrivate?.();
  const staysOnNode = optionsOf(procedure.name).waitFor !== undefined;
  const mesh = new MeshSession(env, line.common.context, {
    isUrgent: procedure.isUrgent === true,
    staysOnNode,
    streams: isWatching,
    terminal,
  });
  try {
    return await mesh.withAdvice(() =>
      invoke({ env, fields, format, isWatching, line, mesh, procedure, terminal }),
    );
  } catch (error) {
    if (!(error instanceof MeshError && error.code === "DEADLINE_EXCEEDED" && startsOperation(procedure)))
      throw error;
    const message = `${error.message}\nIt may have started. Before you try again, see: pictl operations list`;
    throw new MeshError(error.code, message, { ...error.details, cause: error });
  }
}

async function invoke(invocation: Invocation): Promise<number> {
  const { env, format, isWatching, line, mesh, procedure, terminal } = invocation;
  const locale = localeOf(env);
  const input = await confirmedInput(invocation);
  if (input === undefined) return exitCodes.failed;
  if (procedure.mediaType !== undefined) {
    await downloadFile(mesh.client, { command: procedure, input, locale }, terminal);
    return exitCodes.done;
  }
  const client = await mesh.client();
  const { names, timeZone } = mesh;
  const send = procedure.maxBytes === undefined ? callWhole : uploadFile;
  const call = () =>
    send(client, procedure, input).catch(async (error: unknown) => {
      // Only the node knows whether a rule that is being enabled needs the password.
      const isAsked = error instanceof MeshError && error.details.fields?.[0]?.field === "password";
      if (!isAsked || input["password"] !== undefined) throw error;
      return send(client, procedure, { ...input, password: await askPassword({ env, terminal }) });
    });
  if (isWatching) return watch(client, { call, format, input, names, procedure, terminal, timeZone });
  const waits = line.common["no-wait"] !== true;
  const skippedQuestion = line.common.yes === true;
  const csv = format === "csv" ? { locale, timeZone: await timeZone() } : undefined;
  const output = await call().catch((error: unknown) => {
    throw names.explain(error, input);
  });
  if (procedure.changes === "credentials") await mesh.forgetLastCheck();
  const exitCode = await report(procedure, output, {
    client,
    csv,
    format,
    names,
    pending: await optionsOf(procedure.name).pending?.(client, { input, output }),
    skippedQuestion,
    terminal,
    timeZone,
    waits,
  });
  await optionsOf(procedure.name).followUp?.(client, { input, output }, { env, terminal });
  if (!input["waitMs"] || optionsOf(procedure.name).hasTimedOut?.(output) !== true) return exitCode;
  terminal.note("Nothing new arrived in time\n");
  return exitCodes.failed;
}

/** @returns undefined if the user declines */
async function confirmedInput({
  env,
  fields,
  line,
  mesh,
  procedure,
  terminal,
}: Invocation): Promise<Record<string, unknown> | undefined> {
  const flags = await withSelector(line, fields, mesh);
  const typed = { words: line.words, flags, file: line.common.file };
  const prefersQueue =
    typed.words.at(-1) === "release" && flags.force?.at(-1) !== true && typed.file === undefined;
  const reservations = new Reservations({ mesh, terminal, prefersQueue });
  const names: Names = {
    id: (kind, text, node) => mesh.names.id(kind, text, node),
    reservation: (text, value) => reservations.find(text, value),
    timeZone: mesh.timeZone,
  };
  const confirmation = new Confirmation(
    { client: mesh, terminal },
    { line, options: optionsOf(procedure.name), procedure },
  );
  const given = await readInput(fields, typed, {
    env,
    names,
    terminal: { ...terminal, askSecret: (question) => confirmation.askSecret(question) },
    beforeSecrets: (partial) => confirmation.showPlan(partial),
  });
  const input = WITH_DEVICE_VALUES.includes(procedure.name)
    ? await withDeviceValues(given, channelsInMesh(mesh))
    : given;
  if (procedure.name === clearStop.name || procedure.name === clearStopOfAll.name) {
    const node = typeof input["id"] === "string" ? input["id"] : undefined;
    const components = { client: await mesh.client(), terminal };
    const named = typeof input["stops"] === "string" ? input["stops"].split(",") : undefined;
    const ids = await confirmClearing(components, { named, node, yes: line.common.yes === true });
    if (ids === undefined) return undefined;
    if (ids.length > 0) input["stops"] = ids.join(",");
  }
  if (procedure.name === "devices.set" && terminal.isInteractive && line.common.yes !== true) {
    if (!(await confirmOperating({ client: mesh, terminal }, input))) return undefined;
  }
  if (procedure.name === "nodes.restart")
    await warnOfRestart({ client: mesh, terminal }, String(input["id"]));
  return (await confirmation.confirm(input)) ? input : undefined;
}

function startsOperation({ effect, output }: Command): boolean {
  const isOperation =
    output === operationViewSchema || (output instanceof z.ZodObject && "operation" in output.shape);
  return effect !== "read" && isOperation;
}
