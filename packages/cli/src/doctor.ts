import { writeFile } from "node:fs/promises";
import type { Client } from "@pi-controller/client";
import {
  type Check,
  DOCTOR_FLAGS_HELP,
  diagnoseNode,
  diagnosisText,
  hasFailedCheck,
  type Jumper,
  readDoctorFlags,
  testPins,
} from "@pi-controller/machine/contract";
import { errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { parseWords } from "./command-line.ts";
import { withMesh } from "./connection/connect.ts";
import { exitCodes } from "./exit-codes.ts";
import { MeshNames } from "./mesh-names.ts";
import { plainText } from "./output/plain-text.ts";
import type { Environment } from "./terminal.ts";
import { UsageError } from "./usage-error.ts";

export const DOCTOR_HELP = `Check a node's hardware and system, and show how to fix each problem. Exits with 1 if a check fails.

Usage: pictl doctor NODE [--FLAG VALUE ...]

${DOCTOR_FLAGS_HELP}
  --context NAME    another mesh than the current one
`;

/** `pictl doctor`: the same as `pi-controller doctor`, for any node. */
export function doctorCommand(args: readonly string[], { env, terminal }: Environment): Promise<number> {
  const { jumper, reportFile, rest } = readDoctorFlags(args);
  const { positionals, values } = parseWords(rest, { context: { type: "string" } });
  const [name] = positionals;
  if (name === undefined || positionals.length > 1) {
    throw new UsageError("Name one node: pictl doctor NODE [--jumper PIN,PIN] [--report [FILE]]");
  }
  return withMesh(env, values.context, async (client) => {
    const id = await new MeshNames(async () => ({ client, userName: "" }), terminal).node(name);
    const diagnosis = await client.call(diagnoseNode, { id });
    const checks = [
      ...diagnosis.checks,
      ...(jumper === undefined ? [] : await testJumper(client, id, jumper)),
    ];
    const text = diagnosisText({ ...diagnosis, checks })
      .split("\n")
      .map(plainText)
      .join("\n");
    terminal.print(text);
    if (reportFile !== undefined) {
      await writeFile(reportFile, text).catch((error: unknown) => {
        throw new UsageError(`Cannot write the report: ${errorMessage(error)}`, { cause: error });
      });
      terminal.note(`Wrote the report to ${reportFile}\n`);
    }
    return hasFailedCheck(checks) ? exitCodes.failed : exitCodes.done;
  });
}

/** A test that cannot start is a failed check, so that the report shows why. */
async function testJumper(client: Client, id: string, jumper: Jumper): Promise<readonly Check[]> {
  try {
    return (await client.call(testPins, { id, ...jumper })).checks;
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    return [{ name: "Jumper", status: "failed", detail: error.message }];
  }
}
