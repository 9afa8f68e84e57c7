import type { Collection } from "@pi-controller/document";
import type { Clock } from "@pi-controller/runtime";
import { MINUTE_MS } from "@pi-controller/schema";
import {
  type Failure,
  type FailureReport,
  MAX_CAUSES,
  MAX_FAILURES,
  MAX_REASON_LENGTH,
  objectLabel,
} from "./failures.ts";

/** A reason may differ at every check, and each change is written to the card of every node. */
const KEEP_REASONS_MS = 10 * MINUTE_MS;

export interface FailureReporterComponents {
  readonly clock: Pick<Clock, "monotonic">;
  readonly reports: Collection<FailureReport>;
}

/** Keeps one cluster's report current. An object enters it when a second check confirms its failure. */
export class FailureReporter {
  readonly #components: FailureReporterComponents;
  readonly #cluster: FailureReport["cluster"];
  /** The failures as of the last check, by `objectLabel`. */
  #suspects: ReadonlyMap<string, Failure> = new Map();
  #writtenMs = Number.NEGATIVE_INFINITY;

  constructor(components: FailureReporterComponents, cluster: FailureReport["cluster"]) {
    this.#components = components;
    this.#cluster = cluster;
  }

  /**
   * Takes the result of a check.
   *
   * @param isUnsettled whether the object with this label, which is not failing now, has yet to show that it works
   * @throws MeshError if the report cannot be saved
   */
  async update(
    failing: readonly Failure[],
    isUnsettled: (label: string) => boolean = () => false,
  ): Promise<void> {
    const stored = this.#components.reports.get(this.#cluster.id);
    const previous = stored?.cluster.uid === this.#cluster.uid ? stored : undefined;
    const listed = byLabel(previous?.failures ?? []);
    const current = byLabel(failing.map(shortened));
    // Listed objects come first, so that a new failure never pushes one out and ends its alert.
    const remaining = [...new Map([...listed, ...this.#suspects])].filter(
      ([label]) => current.has(label) || isUnsettled(label),
    );
    const confirmed = remaining.flatMap(([label]) => current.get(label) ?? listed.get(label) ?? []);
    this.#suspects = new Map([...remaining, ...current]);
    const failures = confirmed.slice(0, MAX_FAILURES);
    const hasMore = failures.length === MAX_FAILURES && this.#suspects.size > MAX_FAILURES;
    await this.#write({ cluster: this.#cluster, failures, hasMore }, previous);
  }

  async #write(report: FailureReport, previous: FailureReport | undefined): Promise<void> {
    const { clock, reports } = this.#components;
    if (report.failures.length === 0) return reports.delete(report.cluster.id);
    const isSame = previous !== undefined && withoutReasons(previous) === withoutReasons(report);
    if (isSame && clock.monotonic() - this.#writtenMs < KEEP_REASONS_MS) return;
    await reports.put(report.cluster.id, report);
    this.#writtenMs = clock.monotonic();
  }
}

function byLabel(failures: readonly Failure[]): Map<string, Failure> {
  return new Map(failures.map((failure) => [objectLabel(failure), failure]));
}

/** Kubernetes does not limit the kind and name in an owner reference, and one long name must not invalidate the report. */
function shortened({ causes, kind, name, namespace, reason }: Failure): Failure {
  return {
    kind: kind.slice(0, 63),
    namespace,
    name: name.slice(0, 253),
    reason: reason.slice(0, MAX_REASON_LENGTH).toWellFormed(),
    causes: causes.slice(0, MAX_CAUSES),
  };
}

function withoutReasons({ failures, hasMore }: FailureReport): string {
  return JSON.stringify([hasMore, failures.map((failure) => [objectLabel(failure), failure.causes])]);
}
