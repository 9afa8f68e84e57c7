import type { HostFacts } from "@pi-controller/hosts";
import { type StepContext, StepFailure } from "@pi-controller/operations";
import { sleep } from "@pi-controller/runtime";
import { diskNames, type NodeId } from "@pi-controller/schema";
import type { NodeFinding } from "../contract/index.ts";
import type { KubeNodeRecord } from "../records.ts";
import {
  CLOCK_TOLERANCE_MS,
  finding,
  findObstacles,
  type Intention,
  K3S_PORTS,
} from "../survey/find-obstacles.ts";
import { askFirst, questions } from "./questions.ts";
import type { StepComponents } from "./run-k3s.ts";

/** After a reboot, the peer may be up before a second network or a USB disk is. systemd waits this long for a device. */
const SETTLE_WITHIN_MS = 90_000;
const RECHECK_MS = 3_000;

interface MachineCheck extends Omit<Intention, "nowMs"> {
  /** Nodes whose clocks are right. */
  readonly timeFrom: readonly NodeId[];
  /** The node's record, if this operation has rebooted it. */
  readonly beforeReboot: KubeNodeRecord | undefined;
}

interface CheckedMachine {
  readonly facts: HostFacts;
  /** The mesh's time, in ms since 1970. */
  readonly nowMs: number;
  readonly isClockBehind: boolean;
}

/** Repeats the plan's checks on this machine. @throws StepFailure if a user has to fix something that has changed since */
export async function checkMachine(
  { clock, host }: Pick<StepComponents, "clock" | "host">,
  { beforeReboot, timeFrom, ...intention }: MachineCheck,
  context: StepContext,
): Promise<CheckedMachine> {
  for (let waitedMs = 0; ; waitedMs += RECHECK_MS) {
    const nowMs = (await askFirst(context, timeFrom, questions.time, {}))?.nowMs ?? clock.now();
    const facts = await host.facts(K3S_PORTS);
    const findings = [...findObstacles(facts, { ...intention, nowMs }), ...lostDisk(facts, beforeReboot)];
    const problems = findings.filter(({ kind }) => kind === "problem");
    if (problems.length === 0)
      return { facts, nowMs, isClockBehind: nowMs - facts.nowMs > CLOCK_TOLERANCE_MS };
    if (beforeReboot === undefined || waitedMs >= SETTLE_WITHIN_MS) {
      const advice = problems.flatMap((problem) => problem.advice ?? []).join(" ");
      throw new StepFailure(problems.map(({ message }) => message).join(". "), { advice });
    }
    context.report("Waiting for the node to finish starting");
    await sleep(clock, RECHECK_MS, context.signal);
  }
}

function lostDisk({ disk }: HostFacts, beforeReboot: KubeNodeRecord | undefined): readonly NodeFinding[] {
  const planned = beforeReboot?.dataDisk?.type ?? disk.type;
  if (planned === disk.type) return [];
  const message = `Since the restart, K3s' data would be on its ${diskNames[disk.type]} instead of its ${diskNames[planned]}`;
  return [finding("problem", message, "Check that the disk is connected, and listed in /etc/fstab.")];
}
