import { defineMetrics, family, type MetricFamily, type Scrape } from "@pi-controller/feature/metrics";
import { type Operations, type OperationView, operationStates } from "@pi-controller/operations";

const common = { type: "gauge", isMeshWide: true, right: { verb: "list", resource: "operations" } } as const;

export const operationMetrics = defineMetrics({
  count: {
    ...common,
    name: "picontroller_operations",
    help: "Operations in each state. Those that have ended count for as long as the mesh lists them.",
    labels: ["state"],
  },
  progress: {
    ...common,
    name: "picontroller_operation_progress_ratio",
    help: "The progress of an operation that has not ended.",
    labels: ["kind", "subject"],
  },
  start: {
    ...common,
    name: "picontroller_operation_start_timestamp_seconds",
    help: "When an operation that has not ended was started, as Unix time.",
    labels: ["kind", "subject"],
  },
  lastEnd: {
    ...common,
    name: "picontroller_operation_last_end_timestamp_seconds",
    help: "When an operation of this kind last ended as done, failed or cancelled, as Unix time.",
    labels: ["kind", "state"],
  },
});

export function collectOperationMetrics(
  operations: Pick<Operations, "list">,
  scrape: Scrape,
): MetricFamily[] {
  if (!scrape.wants(operationMetrics.count)) return [];
  const { items } = operations.list({ limit: Number.POSITIVE_INFINITY });
  const counts = operationStates
    .filter((state) => state !== "planned")
    .map((state) => ({ labels: { state }, value: items.filter((each) => each.state === state).length }));
  const open = items.filter(({ endedAt }) => endedAt === null);
  const labelsOf = ({ kind, subject: { id, type } }: OperationView) => ({
    kind,
    subject: type === "node" ? scrape.nodeLabel(id) : id,
  });
  const ends = items.flatMap(({ endedAt, kind, state }) =>
    endedAt === null ? [] : { labels: { kind, state }, value: Date.parse(endedAt) / 1_000 },
  );
  const lastEnds = new Map(
    ends.toSorted((a, b) => a.value - b.value).map((end) => [`${end.labels.kind} ${end.labels.state}`, end]),
  );
  return [
    family(operationMetrics.count, counts),
    family(
      operationMetrics.progress,
      open.map((each) => ({ labels: labelsOf(each), value: each.progress })),
    ),
    family(
      operationMetrics.start,
      open.map((each) => ({ labels: labelsOf(each), value: Date.parse(each.createdAt) / 1_000 })),
    ),
    family(operationMetrics.lastEnd, [...lastEnds.values()]),
  ];
}
