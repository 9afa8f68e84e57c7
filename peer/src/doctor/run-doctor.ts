// `pi-controller doctor`: checks this machine, whether or not its peer is running or set up.

import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { readMachineNames } from "@pi-controller/hardware/names";
import { localAccess } from "@pi-controller/hosts";
import { HELPER_SOCKET, helperClient } from "@pi-controller/hosts/helper";
import { type Check, diagnoseNode } from "@pi-controller/machine/contract";
import {
  type DoctorFlags,
  diagnosisText,
  hasFailedCheck,
  type Jumper,
} from "@pi-controller/machine/contract/doctor-report";
import {
  checkGuardWithoutPeer,
  diagnose,
  examineMachine,
  GUARD_CHECK,
  MESH_CERTIFICATE_CHECK,
} from "@pi-controller/machine/doctor";
import { machineActions } from "@pi-controller/machine/root";
import { errorMessage, silentLogger, systemClock, systemRandom } from "@pi-controller/runtime";
import { type Board, MeshError, type SessionStatus } from "@pi-controller/schema";
import type { Config } from "../config/config.ts";
import { createMachine } from "../machine/board.ts";
import { pageUrls } from "../network/reachable-names.ts";
import { askSession } from "../status/print-status.ts";
import { askLocalPeer } from "./ask-local-peer.ts";
import { checkLocalCertificates } from "./local-certificates.ts";
import { testDirectly, testThroughPeer } from "./local-jumper-test.ts";
import { peerSetup } from "./peer-setup.ts";

const PACKAGE_USER = "pi-controller";

/** Prints the results, and writes the report if one was asked for. @returns the exit code: 1 if a check failed */
export async function runDoctor(config: Config, { jumper, reportFile }: DoctorFlags): Promise<number> {
  const clock = systemClock();
  const { machine } = createMachine({ clock, random: systemRandom(), logger: silentLogger }, config);
  const [board, session] = await Promise.all([machine.detect(), askSession(config)]);
  const diagnosis = await diagnose(
    await examineMachine(peerSetup(config), {
      board,
      sample: await machine.sample(),
      nowMs: clock.now(),
      host: helperClient(machineActions),
      hasRootHelper: existsSync(HELPER_SOCKET),
      isCopied: undefined,
      isRunning: session !== undefined,
      ports: [config.port, config.meshPort].filter((port) => port !== 0),
      user: (await localAccess().run("id", [PACKAGE_USER])).exitCode === 0 ? PACKAGE_USER : undefined,
    }),
  );
  const pinChecks = jumper === undefined ? [] : await testJumper(jumper, { board, config, session });
  const checks = [
    ...diagnosis.checks,
    ...(await checkLocalCertificates(config, session)),
    ...(await checkLocalGuard(session)),
    ...pinChecks,
  ];
  const results = { ...diagnosis, checks };
  const [peerUrl] = pageUrls(config, await readMachineNames());
  process.stdout.write(diagnosisText(results, peerUrl));
  const isSaved = reportFile === undefined || (await saveReport(reportFile, diagnosisText(results)));
  return isSaved && !hasFailedCheck(checks) ? 0 : 1;
}

interface LocalNode {
  readonly board: Board;
  readonly config: Config;
  /** Undefined if no peer answers. */
  readonly session: SessionStatus | undefined;
}

/** A test that cannot start is a failed check, so that the report shows why. */
async function testJumper(jumper: Jumper, { board, config, session }: LocalNode): Promise<readonly Check[]> {
  try {
    return session?.state === "member"
      ? await testThroughPeer(session.node, jumper)
      : await testDirectly(config, board, jumper);
  } catch (error) {
    const check: Check = {
      name: "Jumper",
      status: "failed",
      detail: errorMessage(error),
      manual: "guides/doctor#jumper-test",
    };
    const isReserved = error instanceof MeshError && error.code === "ALREADY_EXISTS";
    return [isReserved ? { ...check, fix: "Release the pin, or put the jumper on two free pins." } : check];
  }
}

async function saveReport(file: string, text: string): Promise<boolean> {
  try {
    await writeFile(file, text);
    process.stderr.write(`Wrote the report to ${file}\n`);
    return true;
  } catch (error) {
    process.stderr.write(`Cannot write the report: ${errorMessage(error)}\n`);
    return false;
  }
}

/** Has the running member test its output guard, which accepts only one connection, and judge its certificate. Never rejects. */
async function checkLocalGuard(session: SessionStatus | undefined): Promise<readonly Check[]> {
  const skipped = (detail: string) => [{ name: GUARD_CHECK, status: "skipped", detail } as const];
  try {
    if (session === undefined) return [await checkGuardWithoutPeer(localAccess())];
    if (session.state !== "member") return skipped("This node is not set up yet.");
    const answer = await askLocalPeer({
      path: `/api/v2/nodes/${session.node}/doctor`,
      unreachable: (reason) => `Could not ask the running peer (${reason}). Use sudo, or: pictl doctor NODE`,
    });
    return diagnoseNode.output
      .parse(answer)
      .checks.filter(({ name }) => name === GUARD_CHECK || name === MESH_CERTIFICATE_CHECK);
  } catch (error) {
    return skipped(errorMessage(error));
  }
}
