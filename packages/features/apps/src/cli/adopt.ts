import { type CommandEnvironment, readArguments, UsageError } from "@pi-controller/cli-kit";
import { slugOf } from "@pi-controller/schema";
import { projectNameSchema } from "../contract/index.ts";
import { checked } from "./arguments.ts";
import { adoptFlags } from "./flags.ts";
import { run } from "./up.ts";

/** `pictl apps adopt`. @returns the exit code, as for `apps up` */
export function adopt(args: readonly string[], environment: CommandEnvironment): Promise<number> {
  const { values, words } = readArguments(args, adoptFlags, 2);
  const [typed, node] = words;
  if (node === undefined)
    throw new UsageError("Specify a Compose project and its node, as in: pictl apps adopt wiki kitchen");
  const project = checked("PROJECT", projectNameSchema, typed);
  return run([], { ...values, node, name: values.name ?? slugOf(project) }, environment, { adopt: project });
}
