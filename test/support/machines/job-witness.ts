// Jobs that keep their own record on test machines, so that tests need not take the product's word for what ran and when.
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import type { Machine } from "./machine.ts";

const DIRECTORY = "/var/lib/witness";
const LOG = `${DIRECTORY}/log`;
const HOLD = `${DIRECTORY}/hold`;

/** Opens the directory to sandboxed jobs and to containers. */
const SET_UP = `
  install -d ${DIRECTORY} /etc/systemd/system/pi-controller-job-.service.d /etc/containers/containers.conf.d
  install -m 666 /dev/null ${LOG}
  printf '[Service]\\nReadWritePaths=${DIRECTORY}\\n' > /etc/systemd/system/pi-controller-job-.service.d/witness.conf
  printf '[containers]\\nvolumes = ["${DIRECTORY}:${DIRECTORY}"]\\n' > /etc/containers/containers.conf.d/witness.conf
  systemctl daemon-reload
`;

/** The machines share one kernel, so /proc/uptime is the same clock on all. The job ignores requests to stop. */
const JOB = `
  trap '' TERM
  name=$1
  record() {
    read -r uptime idle < /proc/uptime
    echo "$name $PI_CONTROLLER_RUN_ID \${PI_CONTROLLER_FENCING_TOKEN:-0} $uptime $1" >> ${LOG}
  }
  echo "$name started"
  record start
  while [ -e ${HOLD} ]; do sleep 0.5; record alive; done
  echo "$name ended"
  record end
  exit $2
`;

/** One run, according to its own records. */
export interface WitnessedRun {
  readonly name: string;
  readonly id: string;
  readonly machine: Machine;
  /** 0 without a lock. */
  readonly token: number;
  /** When it made its first and its latest record, in seconds since this computer started. */
  readonly firstS: number;
  readonly lastS: number;
  /** Its latest record. `alive` means that it has been held for a while. */
  readonly state: "start" | "alive" | "end";
}

export function installWitness(machine: Machine): Promise<string> {
  return machine.run(["sh", "-ec", SET_UP]);
}

/** A command that prints `NAME started`, waits while its machine holds jobs, prints `NAME ended` and exits. */
export function witnessedCommand(name: string, exitCode = 0): string[] {
  return ["sh", "-c", JOB, "witness", name, String(exitCode)];
}

/** Keeps witnessed jobs from ending on these machines. */
export function holdJobs(machines: readonly Machine[]): void {
  for (const machine of machines) writeFileSync(machine.path(HOLD), "");
}

export function releaseJobs(machines: readonly Machine[]): void {
  for (const machine of machines) rmSync(machine.path(HOLD), { force: true });
}

/** The runs on these machines, in the order in which they started. */
export function witnessedRuns(machines: readonly Machine[]): WitnessedRun[] {
  return machines.flatMap(runsOn).toSorted((one, other) => one.firstS - other.firstS);
}

/** Describes each run that started before an earlier run of its job had stopped, or without a higher fencing token. */
export function exclusionViolations(runs: readonly WitnessedRun[]): string[] {
  const describe = ({ firstS, lastS, machine, token }: WitnessedRun) =>
    `${machine.name} from ${firstS} to ${lastS} with token ${token}`;
  return runs.flatMap((run, index) => {
    const previous = runs.slice(0, index).findLast(({ name }) => name === run.name);
    if (previous === undefined || (previous.lastS < run.firstS && previous.token < run.token)) return [];
    return [`${run.name} ran on ${describe(previous)}, and on ${describe(run)}`];
  });
}

function runsOn(machine: Machine): WitnessedRun[] {
  const runs: WitnessedRun[] = [];
  const latest = new Map<string, number>();
  // The last line is empty, or is still being written.
  for (const line of readFileSync(machine.path(LOG), "utf8").split("\n").slice(0, -1)) {
    const [name = "", id = "", token, uptime, state] = line.split(" ");
    // A second start under the same id is a second run.
    if (state === "start") latest.set(id, runs.length);
    const index = latest.get(id) ?? runs.length;
    const lastS = Number(uptime);
    const firstS = runs[index]?.firstS ?? lastS;
    runs[index] = {
      name,
      id,
      machine,
      token: Number(token),
      firstS,
      lastS,
      state: state as WitnessedRun["state"],
    };
  }
  return runs;
}
