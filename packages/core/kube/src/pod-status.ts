// The fields that features read from a pod's status.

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
  /** Can be the end of the log, and so hold secrets. See `describeExit`. */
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

export interface PodStatus {
  readonly phase?: string;
  readonly reason?: string;
  readonly message?: string;
  readonly podIP?: string;
  readonly conditions?: readonly Condition[];
  readonly initContainerStatuses?: readonly ContainerStatus[];
  readonly containerStatuses?: readonly ContainerStatus[];
}

/** A Kubernetes event of type `Warning` about a pod. */
export interface PodWarning {
  readonly reason?: string;
  /** Can be the output of a probe or hook, and so hold secrets. See `diagnosePod`. */
  readonly message?: string;
}

/** On a pod: how many seconds it may run without being ready. */
export const STARTUP_ANNOTATION = "apps.pi-controller.io/startup-seconds";
