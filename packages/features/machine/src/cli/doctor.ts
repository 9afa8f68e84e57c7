import { writeFile } from "node:fs/promises";
import {
  type Caller,
  type CommandEnvironment,
  type CustomCommand,
  contextFlag,
  exitCodes,
  parseWords,
  plainText,
  UsageError,
} from "@pi-controller/cli-kit";
import { errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { diagnosisText, hasFailedCheck, type Jumper, readDoctorFlags } from "../contract/doctor-report.ts";
import { type Check, diagnoseNode, testPins } from "../contract/index.ts";

/** The same as `pi-controller doctor`, for any node. */
export const doctorCommand: CustomCommand = {
  summary: "Check a node's hardware and system, and show how to fix each problem",
  description: "Exits with 1 if a check fails.",
  usage: "NODE",
  flags: {
    jumper: {
      value: "PIN,PIN",
      help: "Also test two pins joined by a jumper wire. Both are driven: disconnect everything else",
    },
    report: { value: "[FILE]", help: "Also write the results to a file for a bug report" },
    context: contextFlag,
  },
  example: "kitchen --jumper GPIO23,GPIO24",
  complete: (values) => values.names("node"),
  run: doctor,
};

function doctor(args: readonly string[], { terminal, withMesh }: CommandEnvironment): Promise<number> {
  const { jumper, reportFile, rest } = readDoctorFlags(args);
  const { positionals, values } = parseWords(rest, { context: { type: "string" } });
  const [name] = positionals;
  if (name === undefined || positionals.length > 1) {
    throw new UsageError("Name one node: pictl doctor NODE [--jumper PIN,PIN] [--report [FILE]]");
  }
  return withMesh(values.context, async (mesh) => {
    const id = await mesh.names.id("node", name);
    const diagnosis = await mesh.call(diagnoseNode, { id });
    const checks = [...diagnosis.checks, ...(jumper === undefined ? [] : await testJumper(mesh, id, jumper))];
    const text = (peerUrl?: string) =>
      diagnosisText({ ...diagnosis, checks }, peerUrl)
        .split("\n")
        .map(plainText)
        .join("\n");
    terminal.print(text(await mesh.peerUrl()));
    if (reportFile !== undefined) {
      await writeFile(reportFile, text()).catch((error: unknown) => {
        throw new UsageError(`Cannot write the report: ${errorMessage(error)}`, { cause: error });
      });
      terminal.note(`Wrote the report to ${reportFile}\n`);
    }
    return hasFailedCheck(checks) ? exitCodes.failed : exitCodes.done;
  });
}

/** A test that cannot start is a failed check, so that the report shows why. */
async function testJumper(client: Caller, id: string, jumper: Jumper): Promise<readonly Check[]> {
  try {
    return (await client.call(testPins, { id, ...jumper })).checks;
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    return [{ name: "Jumper", status: "failed", detail: error.message, manual: "guides/doctor#jumper-test" }];
  }
}
