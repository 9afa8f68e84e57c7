// The scheduler's dependencies on the peer and on other features. `peer/src/wiring` connects them.
import type { MeshContext } from "@pi-controller/feature";
import type { CallContext, Requester } from "@pi-controller/procedures";
import type { NodeClock } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { SecretsBinding, SecretValues } from "./contract/attachments.ts";
import type { JobSpec } from "./contract/spec.ts";
import type { manifest } from "./manifest.ts";
import type { JobPins } from "./runner/job-pins.ts";
import type { InputFile } from "./runner/runner.ts";
import type { SecretsToDistribute } from "./secrets/job-secrets.ts";

type Context = MeshContext<typeof manifest>;

export interface SchedulerContext
  extends Pick<
    Context,
    | "calls"
    | "caughtUp"
    | "clock"
    | "events"
    | "logger"
    | "membership"
    | "network"
    | "newId"
    | "nodes"
    | "now"
    | "random"
    | "signer"
    | "timeZone"
  > {
  readonly documents: Pick<Context["documents"], "node"> & {
    readonly mesh: Pick<Context["documents"]["mesh"], "collection">;
  };
  readonly evidence: Pick<Context["evidence"], "recallIntent" | "verifyIntent">;
  readonly roster: Pick<Context["roster"], "all" | "get">;
  readonly trust: {
    readonly clock: Pick<NodeClock, "isKnown" | "status">;
    readonly view: {
      readonly members: ReadonlyMap<NodeId, { readonly issuedAt: string }>;
      readonly roles: ReadonlyMap<string, unknown>;
    };
  };
}

/** One grant of a lock. Plain JSON. */
export interface Lease {
  readonly name: string;
  readonly id: string;
  readonly token: number;
  readonly ttlMs: number;
  /** On `clock.monotonic()` of the process that obtained or renewed it. */
  readonly validUntilMs: number;
  readonly note?: string | undefined;
}

/** Mesh-wide locks. Each method throws MeshError UNAVAILABLE without a majority of voters. */
export interface LocksPort {
  /** @returns undefined if another holds the lock */
  acquire(request: {
    name: string;
    ttlMs: number;
    holder: string;
    waitMs: number;
  }): Promise<Lease | undefined>;
  /** @returns undefined if the lease has ended */
  renew(lease: Lease): Promise<Lease | undefined>;
  release(lease: Lease): Promise<void>;
  /** Leaves a note for later holders. If it throws, they may or may not see it. */
  setNote(lease: Lease, note: string, keepMs: number): Promise<void>;
  /** When an admin last reset the voters, or 0. Earlier notes may be lost. */
  resetAtMs(): number;
  inspect(
    name: string,
  ): Promise<{ readonly holder?: string | undefined; readonly note?: string | undefined }>;
}

/** The secrets and input files of jobs; see `attachments.ts`. */
export interface AttachmentsPort {
  readonly secrets: {
    distribute(secrets: SecretsToDistribute, call: CallContext): Promise<SecretsBinding>;
    /** Lets the holder of one more lock obtain them. */
    admit(binding: SecretsBinding, lock: string, call: CallContext): Promise<void>;
    obtain(jobId: string, binding: SecretsBinding, lock?: string): Promise<SecretValues>;
    /** Called when a schedule or service has changed. */
    update?(): void;
  };
  readonly inputs: {
    fetch(files: JobSpec["inputs"], signal: AbortSignal): Promise<readonly InputFile[]>;
  };
}

/** This node's pins, and its devices on buses. */
export type PinsPort = Pick<JobPins, "hold" | "release" | "resume" | "taken">;

/** A run that needs its job's directory. */
export interface DirectoryUse {
  /** The job's name. */
  readonly name: string;
  readonly signer: Pick<Requester, "refusal" | "userId">;
  readonly asRoot: boolean;
  /** Whether the run belongs to a one-off job, rather than to a schedule or service. */
  readonly isOneOff: boolean;
  /** Whether the mesh has chosen its node, rather than the user. */
  readonly runsAnywhere: boolean;
  /** Whether an earlier peer process has started it. */
  readonly hasStarted: boolean;
  /** Called if the run is filling the disk. */
  readonly stopRun: (reason: string) => void;
}

/** The directories that named jobs keep between their runs; see `directories/job-directories.ts`. */
export interface DirectoriesPort {
  /** Chooses and prepares a run's directory, and watches it until `close`. */
  open(run: string, use: DirectoryUse): Promise<{ readonly key: string; readonly path: string }>;
  /** Does nothing for a run without a directory. */
  close(run: string): Promise<void>;
}

/** This node's copies of the long programs that schedules and services name, by digest. */
export interface TextsPort {
  /** @returns undefined if it is missing or unreadable. The caller checks it against the digest */
  read(digest: string): Promise<string | undefined>;
  /** Does nothing if it exists. Resolves once it is durable. */
  add(digest: string, text: string): Promise<void>;
  /** @param needed called once no `add` is under way */
  removeExcept(needed: () => ReadonlySet<string | undefined>): Promise<void>;
}

/**
 * Tells whether a signature is that of a node template, which lets the nodes that it names trigger the schedules that its rules run.
 *
 * @returns the digest that the signature must cover; undefined if it is not a template's
 * @throws MeshError PERMISSION_DENIED if the template does not cover this job and node
 */
export type TemplateGrants = (claim: {
  readonly signature: string;
  readonly job: string;
  readonly node: NodeId;
}) => string | undefined;

/** @throws MeshError if a schedule or service may not have this name */
export type NameCheck = (name: string, call: CallContext) => Promise<void>;
