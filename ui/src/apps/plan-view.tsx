import type { CallOptions } from "@pi-controller/client";
import type { Plan } from "@pi-controller/deployments/contract";
import { ListTable } from "../components/list-table.tsx";
import { List } from "../components/panel.tsx";
import { Warnings } from "./parts.tsx";
import { formatPercent } from "./texts.ts";

/** For calls that plan, which may have to wait for offline nodes. */
export const PLANNING: CallOptions = { timeoutMs: 60_000 };

/** Where a deployment runs, with how many replicas, and the arithmetic behind that. */
export function PlanView({ plan }: { readonly plan: Plan }) {
  return (
    <div class="stack app-plan">
      {plan.obstacles.length > 0 && (
        <div class="problem" role="alert">
          <List look="plain" items={plan.obstacles} />
        </div>
      )}
      {plan.summary !== "" && <p>{plan.summary}</p>}
      <Warnings texts={plan.warnings} />
      {plan.units.length > 0 && <Replicas plan={plan} />}
      {plan.calculations.map(({ availability, explanation, subject }) => (
        <div key={subject} class="rows">
          <b>
            {subject}: {formatPercent(availability)} available
          </b>
          <List look="bullets" items={explanation} />
        </div>
      ))}
      {plan.nodes.length > 0 && <Uptimes plan={plan} />}
    </div>
  );
}

function Replicas({ plan }: { readonly plan: Plan }) {
  const rows = plan.units.flatMap(({ cluster, functions, store }) => [
    ...functions.map(({ maxReplicas, name, replicas }) => ({
      cluster,
      part: `Function ${name}`,
      replicas: maxReplicas > replicas ? `${replicas}, up to ${maxReplicas} under load` : replicas,
    })),
    ...(store === null
      ? []
      : [{ cluster, part: `Object store (${store.engine})`, replicas: store.replicas }]),
  ]);
  return (
    <ListTable
      label="Planned replicas"
      rows={rows}
      keyOf={({ cluster, part }) => `${cluster} ${part}`}
      columns={[
        { label: "Cluster", cell: ({ cluster }) => cluster },
        { label: "Runs", cell: ({ part }) => part },
        { label: "Replicas", cell: ({ replicas }) => replicas },
      ]}
    />
  );
}

function Uptimes({ plan }: { readonly plan: Plan }) {
  return (
    <details>
      <summary>Uptime of the nodes</summary>
      <ListTable
        label="Uptime of the nodes"
        rows={plan.nodes}
        keyOf={({ cluster, name }) => `${cluster} ${name}`}
        columns={[
          { label: "Node", cell: ({ name }) => name },
          { label: "Cluster", cell: ({ cluster }) => cluster },
          { label: "Uptime", cell: ({ basis, uptime }) => `${formatPercent(uptime)} (${basis})` },
        ]}
      />
    </details>
  );
}
