import {
  type CommandEnvironment,
  readArguments,
  readText,
  type Terminal,
  UsageError,
} from "@pi-controller/cli-kit";
import { MAX_APP_FILE_BYTES, type VariableChange, variableChangeSchema } from "../contract/index.ts";
import { variableFlags } from "./flags.ts";
import { run } from "./up.ts";

/** `pictl apps set` and `unset`. @returns the exit code, as for `apps up` */
export async function changeVariables(
  verb: "set" | "unset",
  args: readonly string[],
  environment: CommandEnvironment,
): Promise<number> {
  const { values, words } = readArguments(args, variableFlags, Infinity);
  const [app, ...assignments] = words;
  const example = `pictl apps ${verb} wiki ${verb === "set" ? "TZ=Europe/Berlin" : "TZ"}`;
  if (app === undefined || assignments.length === 0)
    throw new UsageError(`Specify an app and a variable, as in: ${example}`);
  // In `set wiki PASSWORD hunter2`, the password would become a name, which is shown.
  if (verb === "set" && assignments.length > 1 && !assignments.every((text) => text.includes("=")))
    throw new UsageError(
      "Write VARIABLE=VALUE for each variable, or give only one name to be asked for its value",
    );
  const file = values["env-file"]?.replace(/^\.\//, "");
  const variables: VariableChange[] = [];
  for (const text of assignments) {
    const [name = "", given] = verb === "set" ? text.split(/=(.*)/s) : [text];
    if (!variableChangeSchema.shape.name.safeParse(name).success)
      throw new UsageError(`A variable's name has letters, digits and underscores, as in: ${example}`);
    const value = verb === "set" ? (given ?? (await readValue(name, environment.terminal))) : null;
    variables.push({ name, value, file });
  }
  return run([], { ...values, name: app }, environment, { variables });
}

async function readValue(name: string, terminal: Terminal): Promise<string> {
  const value = terminal.isInteractive
    ? await terminal.askSecret(`Value of ${name}: `)
    : (await readText("-", terminal, MAX_APP_FILE_BYTES)).replace(/\n$/, "");
  if (value === "") throw new UsageError(`No value was given. For an empty one, write ${name}=`);
  return value;
}
