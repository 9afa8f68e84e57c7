// Rollout state that is written to and read from a ClassRuntime.
import { isDeepStrictEqual } from "node:util";
import { parseJson } from "@pi-controller/schema";
import { worst } from "../operator/workload-health.ts";
import type { StoredDeployment } from "../registry/revisions.ts";
import { type ClassRuntime, currentStatus } from "../runtime/class-runtime.ts";
import type { WantedRuntime } from "../runtime/leader-term.ts";
import { GROUP, NAMESPACE } from "../runtime/names.ts";
import { MAX_SCALING_STEPS, type WorkloadStatus } from "../runtime/status.ts";
import { NO_PROGRESS, newestKnown, type RunStep } from "./next-step.ts";
import { fallbackOf, unitIn } from "./revision-facts.ts";
import { runtimeSpec } from "./runtime-spec.ts";
import {
  compareRevisions,
  type Health,
  isSameRevision,
  MAX_MESSAGE_LENGTH,
  MAX_NODES,
  MAX_REASON_LENGTH,
  type Progress,
  progressSchema,
} from "./unit-status.ts";

/**
 * The cluster's progress, written together with the spec. It tells a new leader of a rollback that the previous one had no
 * time to publish. It leaves out `hasPassed`, which would cost every deployment another request.
 */
const PROGRESS_ANNOTATION = `${GROUP}/rollout`;
const annotationSchema = progressSchema.omit({ hasPassed: true });

export function wantedRuntime({ progress, revision, unit }: RunStep): WantedRuntime {
  return {
    namespace: NAMESPACE,
    name: revision.name,
    annotations: { [PROGRESS_ANNOTATION]: JSON.stringify(annotationSchema.parse(progress)) },
    spec: runtimeSpec(revision, unit),
  };
}

export function isAsWanted(runtime: ClassRuntime, { annotations, spec }: WantedRuntime): boolean {
  const annotation = runtime.metadata.annotations?.[PROGRESS_ANNOTATION];
  return annotation === annotations?.[PROGRESS_ANNOTATION] && isDeepStrictEqual(runtime.spec, spec);
}

/** Combines the annotation with the published status. The more advanced one wins. */
export function progressOf(runtime: ClassRuntime | undefined, published: Progress | undefined): Progress {
  const { failure, hasPassed, revision } = published ?? NO_PROGRESS;
  const fromStatus = { revision, hasPassed, failure };
  const annotated = annotationSchema.safeParse(
    parseJson(runtime?.metadata.annotations?.[PROGRESS_ANNOTATION] ?? ""),
  ).data;
  const fromRuntime = annotated && { ...annotated, hasPassed: false };
  return fromRuntime !== undefined && isFurther(fromRuntime, fromStatus) ? fromRuntime : fromStatus;
}

function isFurther(a: Progress, b: Progress): boolean {
  const [newestOfA, newestOfB] = [newestKnown(a), newestKnown(b)];
  if (newestOfA === null || newestOfB === null) return newestOfA !== null;
  const hasFailed = ({ failure }: Progress): number => Number(isSameRevision(failure?.revision, newestOfA));
  return (compareRevisions(newestOfA, newestOfB) || hasFailed(a) - hasFailed(b)) > 0;
}

export function healthOf(runtime: ClassRuntime, { revisions }: StoredDeployment): Health {
  const { functions = [], message = "", reason = "", state, store } = currentStatus(runtime);
  const declared = revisions.toReversed().flatMap(({ request }) => request.functions);
  const counts = ({ readyReplicas, replicas }: WorkloadStatus) => ({
    // During an update, old and new pods are ready at the same time.
    ready: Math.min(readyReplicas, replicas),
    desired: replicas,
  });
  const nodes = [...new Set(functions.flatMap((status) => status.nodes ?? []))].sort().slice(0, MAX_NODES);
  return {
    state,
    reason: reason.slice(0, MAX_REASON_LENGTH),
    message: shortened(message),
    functions: functions.flatMap((status) => {
      const name = declared.find(({ key }) => key === status.key)?.name;
      const { volumeNode } = status;
      return name === undefined ? [] : [{ name, ...counts(status), ...(volumeNode && { volumeNode }) }];
    }),
    ...(nodes.length > 0 && { nodes }),
    store: store === undefined ? null : counts(store),
    ...scalingOf(runtime),
  };
}

/**
 * The state by which the health gate judges a revision. A revision is not blamed for a store that it did not change, and a
 * rollback would not bring back a replica whose node is down.
 */
export function gateHealthOf(runtime: ClassRuntime, deployment: StoredDeployment, { unit }: RunStep): Health {
  const health = healthOf(runtime, deployment);
  const { functions = [], message, store } = currentStatus(runtime);
  const fallback = fallbackOf(deployment);
  const before = fallback && unitIn(fallback, unit.cluster)?.store;
  const isStoreToBlame = store !== undefined && store.state !== "Available" && store.message === message;
  if (!isStoreToBlame || before?.image !== unit.store?.image) return health;
  const ofFunctions = worst(functions);
  return {
    ...health,
    state: ofFunctions.state,
    reason: ofFunctions.reason ?? "",
    message: ofFunctions.message ?? "",
  };
}

function scalingOf({ status }: ClassRuntime): Pick<Health, "scaling"> {
  const steps = Object.entries(status?.scaling ?? {}).flatMap(([key, { history = [] }]) =>
    history.map(({ decidedAt, from, isApplied, reason, to }) => ({
      function: key,
      decidedAt,
      from,
      to,
      isApplied,
      reason: shortened(reason),
    })),
  );
  const newestFirst = steps.toSorted((a, b) => Date.parse(b.decidedAt) - Date.parse(a.decidedAt));
  return steps.length === 0 ? {} : { scaling: newestFirst.slice(0, MAX_SCALING_STEPS) };
}

/** Cuts a message to the length that a status allows. */
export function shortened(message: string): string {
  return message.length > MAX_MESSAGE_LENGTH ? `${message.slice(0, MAX_MESSAGE_LENGTH - 1)}…` : message;
}
