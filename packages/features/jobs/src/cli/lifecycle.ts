// `jobs stop` and `jobs restart`: the verbs known from systemctl and docker, implemented by pausing and cancelling.
import {
  type Caller,
  type CustomCommand,
  contextFlag,
  exitCodes,
  plainText,
  readArguments,
  UsageError,
} from "@pi-controller/cli-kit";
import { cancelJob, getJob, type Job, pauseJob, resumeJob, type Unreachable } from "../contract/index.ts";

const flags = { context: contextFlag } as const;

interface Outcome {
  readonly text: string;
  readonly unreachable: Unreachable;
}

/** Ends a job's runs, and keeps it from starting new ones. */
export async function stopJob(mesh: Caller, { id, kind, name }: Job): Promise<Outcome> {
  if (kind !== "once") await mesh.call(pauseJob, { id });
  // A paused schedule would let its runs finish.
  const { unreachable } = await mesh.call(cancelJob, { id });
  const advice = kind === "once" ? "" : ` To start it again: pictl jobs resume ${name}`;
  return { text: `Stopping ${name}.${advice}`, unreachable };
}

/** @throws UsageError unless the job is a service */
export async function restartJob(mesh: Caller, { id, kind, name, state }: Job): Promise<Outcome> {
  if (kind !== "service") {
    const advice =
      kind === "schedule" ? `To run it now: pictl jobs trigger ${name}` : "Submit it again with pictl run";
    throw new UsageError(`${name} is not a service. ${advice}`);
  }
  if (state !== "paused") return { text: `Restarting ${name}.`, ...(await mesh.call(cancelJob, { id })) };
  await mesh.call(resumeJob, { id });
  return { text: `Starting ${name}.`, unreachable: [] };
}

export const stopCommand = jobCommand(
  "stop",
  "Stop a job's runs, and pause it if it is a schedule or service",
  stopJob,
);
export const restartCommand = jobCommand("restart", "Restart a service now", restartJob);

export function unconfirmedTexts({ unreachable }: Pick<Outcome, "unreachable">): string[] {
  return unreachable.map(({ name }) => `${name} did not respond, and may still be running the job`);
}

function jobCommand(
  verb: string,
  summary: string,
  act: (mesh: Caller, job: Job) => Promise<Outcome>,
): CustomCommand {
  return {
    summary,
    usage: "JOB",
    flags,
    example: "pump",
    complete: (values) => values.names("job"),
    run(args, { terminal, withMesh }) {
      const { values, words } = readArguments(args, flags);
      const [id] = words;
      if (id === undefined) throw new UsageError(`Specify a job: pictl jobs ${verb} JOB`);
      return withMesh(values.context, async (mesh) => {
        const outcome = await act(mesh, await mesh.call(getJob, { id }));
        for (const line of [outcome.text, ...unconfirmedTexts(outcome)])
          terminal.note(`${plainText(line)}\n`);
        return outcome.unreachable.length === 0 ? exitCodes.done : exitCodes.failed;
      });
    },
  };
}
