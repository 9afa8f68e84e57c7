// A run's resources besides its program: input files, secrets, a token for its role, pins and device files.
import { HEADER_CHIP, SCRIPT_PURPOSE } from "@pi-controller/hardware/schemas";
import { demand } from "@pi-controller/procedures";
import { abortable, sleep } from "@pi-controller/runtime";
import { type ErrorCode, MeshError } from "@pi-controller/schema";
import { isSensorJob, SENSOR_VARIABLE } from "../contract/sensor-jobs.ts";
import { type AcceptedJob, lockNameOf, runsAnywhere } from "../model/definition.ts";
import { deviceFilesOf, resourcesOf } from "../model/placement.ts";
import { RESERVE_PINS } from "../model/rights.ts";
import type { AttachmentsPort, PinsPort, SchedulerContext } from "../ports.ts";
import { runToken } from "../roles/credentials.ts";
import type { RunRequest } from "../runner/runner.ts";

const RETRY_MS = 3_000;
/** The nodes that have a file or a secret may be away, and a pin may just have been taken. */
const PASSING: readonly ErrorCode[] = ["UNAVAILABLE", "NOT_FOUND", "ALREADY_EXISTS"];

export interface SupplyComponents extends Pick<SchedulerContext, "clock" | "evidence" | "signer"> {
  readonly apiUrl?: (() => string) | undefined;
  readonly attachments?: AttachmentsPort | undefined;
  readonly pins?: PinsPort | undefined;
}

export type Supplies = Pick<
  RunRequest,
  "deviceFiles" | "directory" | "env" | "hasPins" | "inputs" | "secrets"
>;

export interface SupplyRequest {
  readonly job: AcceptedJob;
  readonly runId: string;
  readonly onBlocked: (reason: string) => void;
}

/**
 * Fetches a run's files, secrets and pins, and waits for those that are not available yet. An "anywhere" job needs its lock
 * for this.
 *
 * @throws MeshError if one fails permanently; the signal's reason
 */
export async function gatherSupplies(
  components: SupplyComponents,
  request: SupplyRequest,
  signal: AbortSignal,
): Promise<Supplies> {
  for (;;) {
    try {
      const attachments = await fetchAttachments(components, request.job, signal);
      const role = roleAccess(components, request);
      const files = deviceAccess(components, request.job);
      return combineSupplies([attachments, role, files, await holdPins(components, request)]);
    } catch (error) {
      if (!(error instanceof MeshError && PASSING.includes(error.code)) || signal.aborted) throw error;
      request.onBlocked(error.message);
      await sleep(components.clock, RETRY_MS, signal);
    }
  }
}

/** @returns the port if the job has pins or devices, so that other jobs never touch their owner */
export function pinsFor({ pins }: SupplyComponents, { spec }: AcceptedJob): PinsPort | undefined {
  return resourcesOf(spec).length > 0 ? pins : undefined;
}

/** Merges supplies, including their variables. */
export function combineSupplies(parts: readonly Supplies[]): Supplies {
  return parts.reduce((all, part) => ({
    ...all,
    ...part,
    ...(part.env && { env: { ...all.env, ...part.env } }),
    ...(part.secrets && { secrets: { ...all.secrets, ...part.secrets } }),
  }));
}

/** The variables that `pictl` reads in place of a login. */
function roleAccess({ apiUrl, signer }: SupplyComponents, { job, runId }: SupplyRequest): Supplies {
  if (job.spec.role === undefined) return {};
  if (apiUrl === undefined) throw new MeshError("UNIMPLEMENTED", "This node does not support job roles");
  const secrets = { PICTL_TOKEN: runToken(signer, runId, job.revision) };
  try {
    return { env: { PICTL_URL: apiUrl() }, secrets };
  } catch (cause) {
    throw new MeshError("UNAVAILABLE", "waiting for this node's API to start", { cause });
  }
}

/** A device's script claims its pins itself. It gets the header's chip for that, unless it lists a chip. */
function needsOf({ spec }: AcceptedJob): AcceptedJob["spec"]["needs"] {
  const { deviceFiles = [], pins = [] } = spec.needs;
  const needsChip =
    isSensorJob(spec) && pins.length > 0 && !deviceFiles.some((path) => path.includes("gpiochip"));
  return needsChip ? { ...spec.needs, deviceFiles: [...deviceFiles, HEADER_CHIP] } : spec.needs;
}

/** The right is checked before each run, as for pins. */
function deviceAccess({ evidence }: SupplyComponents, job: AcceptedJob): Supplies {
  const deviceFiles = deviceFilesOf({ needs: needsOf(job) });
  if (deviceFiles.length === 0) return {};
  const { signer } = evidence.recallIntent(job.signed.signature);
  if (signer === undefined) {
    const problem = `its device files are opened on behalf of ${job.submittedBy}, who has been disabled or removed`;
    throw new MeshError("UNAUTHENTICATED", problem);
  }
  demand(signer, RESERVE_PINS);
  return { deviceFiles };
}

async function fetchAttachments(
  { attachments }: SupplyComponents,
  job: AcceptedJob,
  signal: AbortSignal,
): Promise<Supplies> {
  const { copyOf, id, secrets, spec } = job;
  if (secrets === undefined && spec.inputs.length === 0) return {};
  if (attachments === undefined)
    throw new MeshError("UNIMPLEMENTED", "This node does not support job secrets or input files");
  const inputs = await attachments.inputs.fetch(spec.inputs, signal);
  if (secrets === undefined) return { inputs };
  const lock = runsAnywhere(job) ? lockNameOf(job) : undefined;
  return {
    inputs,
    secrets: await abortable(attachments.secrets.obtain(copyOf ?? id, secrets, lock), signal),
  };
}

async function holdPins(components: SupplyComponents, { job, runId }: SupplyRequest): Promise<Supplies> {
  const pins = pinsFor(components, job);
  if (pins === undefined) return {};
  const { spec } = job;
  const { signer } = components.evidence.recallIntent(job.signed.signature);
  if (signer === undefined) {
    const problem = `its pins are reserved on behalf of ${job.submittedBy}, who has been disabled or removed`;
    throw new MeshError("UNAUTHENTICATED", problem);
  }
  const purpose = isSensorJob(spec) ? `${SCRIPT_PURPOSE}${spec.env[SENSOR_VARIABLE]}` : `job ${spec.name}`;
  const env = await pins.hold({ id: runId, purpose, needs: needsOf(job) }, signer);
  // Lent pins and whole buses have no sockets, and without any there is no directory to mount.
  return { env, hasPins: Object.keys(env).length > 0 };
}
