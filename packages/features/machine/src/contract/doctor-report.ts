// Code shared by `pi-controller doctor`, `pictl doctor` and the node's page.

import { pinTextSchema } from "@pi-controller/hardware/schemas";
import { MeshError, manualUrl } from "@pi-controller/schema";
import type { Check, Diagnosis } from "./doctor.ts";

export const REPORT_FILE = "pi-controller-report.txt";

/** For the help of both commands. */
export const DOCTOR_FLAGS_HELP = `  --jumper PIN,PIN  also test two pins that are connected by a jumper wire, such as GPIO23,GPIO24.
                    Both are driven, so disconnect everything else from them
  --report [FILE]   also write the results to a file for a bug report (default ${REPORT_FILE})`;

export interface Jumper {
  readonly from: string;
  readonly to: string;
}

export interface DoctorFlags {
  readonly jumper: Jumper | undefined;
  readonly reportFile: string | undefined;
  /** All other arguments. */
  readonly rest: readonly string[];
}

/** Takes `--jumper` and `--report` out of a command line. @throws MeshError INVALID_ARGUMENT unless `--jumper` names two pins */
export function readDoctorFlags(args: readonly string[]): DoctorFlags {
  const words = args.flatMap((word) => /^(--jumper|--report)=(.*)$/.exec(word)?.slice(1) ?? [word]);
  const rest: string[] = [];
  let jumper: Jumper | undefined;
  let reportFile: string | undefined;
  const value = () => (words[0]?.startsWith("-") ? undefined : words.shift());
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (word === "--report") reportFile = value() || REPORT_FILE;
    else if (word === "--jumper") {
      const pins = (value() ?? "").split(",").filter((pin) => pin !== "");
      jumper = jumperOf(pins.length === 1 ? [...pins, value() ?? ""] : pins);
    } else rest.push(word);
  }
  return { jumper, reportFile, rest };
}

function jumperOf(pins: readonly string[]): Jumper {
  const [from = "", to = ""] = pins;
  if (pins.length === 2 && pins.every((pin) => pinTextSchema.safeParse(pin).success)) return { from, to };
  throw new MeshError("INVALID_ARGUMENT", "--jumper must be two pins, such as GPIO23,GPIO24");
}

export function hasFailedCheck(checks: readonly Check[]): boolean {
  return checks.some(({ status }) => status === "failed");
}

/** One sentence, such as `1 check failed, 2 warnings.` */
export function checksSummary(checks: readonly Check[]): string {
  const counted = (status: Check["status"], one: string, many: string) => {
    const { length } = checks.filter((check) => check.status === status);
    return length === 0 ? [] : [`${length} ${length === 1 ? one : many}`];
  };
  const parts = [
    ...counted("failed", "check failed", "checks failed"),
    ...counted("warning", "warning", "warnings"),
  ];
  return parts.length === 0 ? "No problems found." : `${parts.join(", ")}.`;
}

/**
 * The results as plain text, for a terminal or a bug report.
 *
 * @param peerUrl the base of links to the manual. Omit it for a bug report, which must not contain addresses
 */
export function diagnosisText(
  { checks, kernel, model, operatingSystem, simulated, version }: Diagnosis,
  peerUrl = "",
): string {
  const width = Math.max(...checks.map(({ name }) => name.length)) + 2;
  const line = (status: string, name: string, text: string) => status.padEnd(9) + name.padEnd(width) + text;
  return [
    `Pi-Controller ${version} on ${model}${simulated ? " (simulated)" : ""}`,
    `${operatingSystem}, kernel ${kernel}`,
    "",
    ...checks.flatMap(({ detail, fix, manual, name, status }) => [
      line(status === "failed" ? "FAILED" : status, name, detail),
      ...(fix === undefined ? [] : [line("", "", `Fix: ${fix}`)]),
      ...(manual === undefined ? [] : [line("", "", `Help: ${manualUrl(peerUrl, manual)}`)]),
    ]),
    "",
    checksSummary(checks),
    "",
  ].join("\n");
}
