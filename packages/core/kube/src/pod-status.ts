// Reading the status of pods, for the features that explain why one is not ready.

export interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
  readonly message?: string;
  readonly lastTransitionTime?: string;
}

export interface Termination {
  readonly exitCode: number;
  readonly startedAt?: string | null;
  readonly finishedAt?: string | null;
  readonly reason?: string;
  /** Can be the end of the log, and so hold secrets. See {@link startErrorOf}. */
  readonly message?: string;
}

export interface ContainerStatus {
  readonly name: string;
  readonly restartCount: number;
  /** Also true for an init container that has succeeded. */
  readonly ready?: boolean;
  /** False until its startup probe has passed. */
  readonly started?: boolean;
  readonly state?: {
    readonly running?: { readonly startedAt?: string };
    readonly waiting?: { readonly reason?: string; readonly message?: string };
    readonly terminated?: Termination;
  };
  readonly lastState?: { readonly terminated?: Termination };
}

/** On a pod: how many seconds it may run without being ready. */
export const STARTUP_ANNOTATION = "apps.pi-controller.io/startup-seconds";

/** A container waits for these reasons during every normal start. */
const ORDINARY_WAITS: ReadonlySet<string> = new Set(["ContainerCreating", "PodInitializing"]);
/** A longer run was not ended by a failure to start, but by something like a reboot. */
const SHORT_RUN_MS = 60_000;

/** Why a container is waiting, unless that is part of a normal start. */
export function blockingWaitOf({ state }: ContainerStatus): { reason: string; message?: string } | undefined {
  const reason = state?.waiting?.reason;
  return reason === undefined || ORDINARY_WAITS.has(reason) ? undefined : { ...state?.waiting, reason };
}

export function lastExitOf({ lastState, state }: ContainerStatus): Termination | undefined {
  return state?.terminated ?? lastState?.terminated;
}

/** The kubelet reports a crash loop only between attempts, so its word alone would make a state flap. */
export function isCrashLooping(container: ContainerStatus): boolean {
  const wait = blockingWaitOf(container);
  if (wait !== undefined) return wait.reason === "CrashLoopBackOff";
  const exit = lastExitOf(container);
  const runMs = Date.parse(exit?.finishedAt ?? "") - Date.parse(exit?.startedAt ?? "");
  const exits = container.restartCount + (container.state?.terminated === undefined ? 0 : 1);
  return !container.ready && exits > 1 && runMs < SHORT_RUN_MS;
}

/** Why the runtime could not start a container. No other termination message is shown, because reading logs needs its own right. */
export function startErrorOf({ message, reason }: Termination): string | undefined {
  return reason === "StartError" ? (message?.trim() ?? "unknown reason") : undefined;
}
