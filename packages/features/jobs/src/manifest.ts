import {
  adminOnly,
  defineManifest,
  eventText,
  formatDiskBytes,
  integerSetting,
  meshEvent,
} from "@pi-controller/schema";
import * as z from "zod";

const { bad, good, info, warning } = eventText;

const job = { job: z.string(), name: z.string() };
/** The device whose script the job runs. */
const device = z.string().optional();
const run = { ...job, run: z.string(), attempt: z.int() };
const terminal = { terminal: z.string(), by: z.string() };

/** Lets all events of a short job share one message. */
function batched<Definition extends object>(definition: Definition): Definition {
  return { ...definition, isBatched: true };
}

export const manifest = defineManifest({
  name: "jobs",
  // Core declares `jobs`, and released roles grant it to operators. It therefore covers only the names and states of jobs.
  resources: { "job-execution": adminOnly, "job-directories": adminOnly, terminals: adminOnly },
  events: {
    "jobs.job.submitted": batched(
      meshEvent({ ...job, by: z.string() }, ({ by, name }) => info(`accepted job ${name} from ${by}`)),
    ),
    "jobs.job.changed": meshEvent({ ...job, by: z.string(), change: z.string() }, ({ by, change, name }) =>
      info(`${change} job ${name} for ${by}`),
    ),
    "jobs.job.expired": meshEvent({ ...job, reason: z.string() }, ({ name, reason }) =>
      bad(`gave up on job ${name}: ${reason}`),
    ),
    "jobs.job.suspended": meshEvent({ ...job, reason: z.string() }, ({ name, reason }) =>
      bad(`suspended job ${name}: ${reason}`),
    ),
    "jobs.job.clock-corrected": meshEvent(job, ({ name }) =>
      warning(
        `detected that the clock jumped back, and resumed the schedule of job ${name} from the current time`,
      ),
    ),
    "jobs.run.started": batched(
      meshEvent(run, ({ attempt, name }) =>
        info(`started job ${name}${attempt > 1 ? ` (attempt ${attempt})` : ""}`),
      ),
    ),
    "jobs.run.succeeded": batched(meshEvent(run, ({ name }) => good(`finished job ${name}`))),
    "jobs.run.failed": meshEvent(
      { ...run, reason: z.string(), suspended: z.boolean().optional(), device },
      ({ name, reason }) => bad(`failed to run job ${name}: ${reason}`),
    ),
    "jobs.run.cancelled": meshEvent(run, ({ name }) => info(`stopped job ${name}`)),
    "jobs.run.lost": meshEvent({ ...run, reason: z.string(), device }, ({ name, reason }) =>
      warning(`lost its run of job ${name}: ${reason}`),
    ),
    "jobs.run.skipped": meshEvent({ ...run, reason: z.string() }, ({ name, reason }) =>
      warning(`skipped job ${name}: ${reason}`),
    ),
    "jobs.directory.growing": meshEvent(
      { name: z.string(), bytes: z.int(), freeBytes: z.int() },
      ({ bytes, freeBytes, name }) =>
        warning(
          `has only ${formatDiskBytes(freeBytes)} free, and the directory of job ${name} has grown to ${formatDiskBytes(bytes)}`,
        ),
    ),
    "jobs.terminal.opened": meshEvent(
      { ...terminal, asRoot: z.boolean(), app: z.string().optional(), service: z.string().optional() },
      ({ app, asRoot, by, service }) =>
        info(
          app === undefined
            ? `opened a ${asRoot ? "root " : ""}terminal for ${by}`
            : `opened a shell in service ${service} of app ${app} for ${by}`,
        ),
    ),
    "jobs.terminal.closed": meshEvent({ ...terminal, reason: z.string() }, ({ by, reason }) =>
      info(`closed ${by}’s terminal (${reason})`),
    ),
  },
  settings: [
    {
      key: "terminal-idle-minutes",
      placeholder: "MINUTES",
      help: "close a terminal on this node when nothing has been typed for this long",
      schema: integerSetting("must be a number of minutes from 1 to 720", 1, 720),
      defaultValue: 30,
    },
  ],
  stateFiles: {
    /** The jobs that this node knows, its runs, and their files. Runs are not saved, and the part `job-directories` saves their directories. */
    directory: { name: "jobs", backup: { part: "jobs" }, kind: "directory" },
    /** The secrets of the jobs that this node runs or stands by for, encrypted. */
    secrets: {
      name: "job-secrets",
      backup: { part: "jobs" },
      ifLost: "jobs get their secrets from other nodes, or have to be submitted again",
      whenFull: "refuse",
      isSealed: true,
    },
  },
  vaultSubject: "job secrets",
});
