import type { OperationView } from "@pi-controller/operations/contract";
import { Ago } from "../components/time.tsx";
import { useNameOf } from "../session/session-context.ts";
import { stateTexts } from "./progress.ts";

const tones: Readonly<Record<OperationView["state"], string>> = {
  planned: "unknown",
  running: "unknown",
  undoing: "suspect",
  done: "alive",
  failed: "dead",
  cancelled: "left",
};

/** Operations in brief, each with a link to its steps. */
export function OperationList({ operations }: { readonly operations: readonly OperationView[] }) {
  if (operations.length === 0)
    return <p class="muted">None yet. Creating a cluster, upgrading and restarting nodes are operations.</p>;
  return (
    <ul class="summary-rows">
      {operations.map((operation) => (
        <li key={operation.id}>
          <a href={`operations/${operation.id}`}>{operation.title}</a>
          <span class={`badge badge-${tones[operation.state]}`}>
            {stateTexts[operation.state].toLowerCase()}
          </span>
          {operation.endedAt === null ? (
            <Progress operation={operation} />
          ) : (
            <small>
              Ended <Ago timestamp={operation.endedAt} />
              {operation.problem !== null && `: ${operation.problem.message}`}
            </small>
          )}
        </li>
      ))}
    </ul>
  );
}

function Progress({
  operation: { coordinator, progress, steps, title },
}: {
  readonly operation: OperationView;
}) {
  const nameOf = useNameOf();
  const percent = Math.floor(progress * 100);
  const step = steps.find(({ state }) => state === "running" || state === "undoing");
  return (
    <>
      <progress max={100} value={percent} aria-label={title} />
      <small>
        {percent} %{coordinator !== null && `, coordinated by ${nameOf(coordinator)}`}
      </small>
      {step !== undefined && (
        <small>
          {nameOf(step.node)}: {step.message ?? step.title}
        </small>
      )}
    </>
  );
}
