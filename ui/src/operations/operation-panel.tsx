import { cancelOperation, getOperation, rollbackResults } from "@pi-controller/operations/contract";
import { UserName } from "../components/user-name.tsx";
import "./operations.css";
import type { OperationStepView, OperationView } from "@pi-controller/operations/contract";
import { useEffect, useRef, useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Icon, type IconLook } from "../components/icon.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { NodeName } from "../components/node-name.tsx";
import { Ago } from "../components/time.tsx";
import { useClient, useMay } from "../context.ts";
import { FormDialog } from "../forms/form.tsx";
import { type Loaded, useAge, useNameOf } from "../session/session-context.ts";
import { usePolled } from "../session/use-polled.ts";
import { isWorthShowing, type NodeProgress, progressOfNodes, stateTexts } from "./progress.ts";
import { useChangeKey } from "./use-operation.ts";

const stepIcons: Readonly<Record<OperationStepView["state"], IconLook>> = {
  waiting: { name: "pause", tone: "muted" },
  running: { name: "play", tone: "accent" },
  done: { name: "alive", tone: "alive" },
  failed: { name: "dead", tone: "dead" },
  undoing: { name: "back", tone: "accent" },
  undone: { name: "left", tone: "muted" },
};

interface Properties {
  readonly operation: OperationView;
  readonly onChange: (operation: OperationView) => void;
}

/** An operation's overall progress, each node's current step, and any error. */
export function OperationPanel({ operation, onChange }: Properties) {
  const client = useClient();
  const [cancelling, setCancelling] = useState(false);
  const mayCancel = useMay()("update", "operations") && operation.cancellable;
  const nameOf = useNameOf();
  const { coordinator, problem, state, title } = operation;
  const percent = Math.floor(operation.progress * 100);
  const results = problem !== null || state === "cancelled" ? rollbackResults(operation) : [];
  return (
    <section class={`panel operation operation-${state}`} aria-label={title}>
      <div class="section-head">
        <div>
          <h2>{title}</h2>
          <p class="muted">
            <span role="status">{stateTexts[state]}</span>, started by <UserName name={operation.by} />{" "}
            <Ago timestamp={operation.createdAt} />
            {coordinator !== null && operation.endedAt === null && `, coordinated by ${nameOf(coordinator)}`}
          </p>
        </div>
        {mayCancel && <Button text="Cancel" onClick={() => setCancelling(true)} />}
      </div>
      <div class="operation-bar">
        <progress max={100} value={percent} aria-label={title} />
        <span>{percent} %</span>
      </div>
      {(problem !== null || results.length > 0) && (
        <div class="warning" role="alert">
          {problem !== null && (
            <p>
              <b>{problem.message}</b>
            </p>
          )}
          {problem?.advice && <p>{problem.advice}</p>}
          {results.map((result) => (
            <p key={result}>{result}</p>
          ))}
        </div>
      )}
      <ul class="operation-nodes">
        {progressOfNodes(operation).map((progress) => (
          <NodeLine key={progress.node} progress={progress} />
        ))}
      </ul>
      <StepList steps={operation.steps} />
      {cancelling && (
        <FormDialog
          title={`Cancel “${operation.title}”?`}
          action="Cancel operation"
          cancel="Keep running"
          busyText="Cancelling…"
          danger
          onSubmit={() => client.call(cancelOperation, { id: operation.id })}
          onDone={onChange}
          onClose={() => setCancelling(false)}
        >
          <p>
            No further step begins, and what can be rolled back is rolled back. This can take a few minutes.
          </p>
        </FormDialog>
      )}
    </section>
  );
}

function NodeLine({ progress }: { readonly progress: NodeProgress }) {
  const { current, done, isUndone, name, node, total } = progress;
  const ending = isUndone ? "Rolled back" : "Done";
  return (
    <li class="operation-node">
      <Icon {...stepIcons[current?.state ?? (isUndone ? "undone" : "done")]} />
      <b>
        <NodeName id={node} name={name} />
      </b>
      <span>
        {current === null ? ending : current.title}
        {current?.message && <small> {current.message}</small>}
        {typeof current?.progress === "number" && <small> {Math.floor(current.progress * 100)} %</small>}
      </span>
      <small>
        {done} of {total}
      </small>
    </li>
  );
}

/** All steps in the order of the plan, initially collapsed. */
export function StepList({ steps }: { readonly steps: readonly OperationStepView[] }) {
  return (
    <details>
      <summary>{steps.length === 1 ? "1 step" : `All ${steps.length} steps`}</summary>
      <ol class="operation-steps">
        {steps.map((step) => (
          <li key={step.id}>
            <Icon {...stepIcons[step.state]} />
            <span>
              <b>
                <NodeName id={step.node} name={step.nodeName} />
              </b>
              : {step.title}
              {step.problem !== null && <small class="problem"> {step.problem.message}</small>}
            </span>
          </li>
        ))}
      </ol>
    </details>
  );
}

interface LatestOperationProperties {
  /** The result of `useLatestOperation`. */
  readonly latest: Loaded<OperationView | null>;
  /** Called after the user has cancelled the operation. */
  readonly onChange?: () => void;
  /** Whether the subject is unhealthy now. */
  readonly isUnhealthy?: boolean;
}

/** The running or recently ended operation of a subject, if any. */
export function LatestOperation({ latest, onChange, isUnhealthy }: LatestOperationProperties) {
  const endedAgoMs = useAge(latest.value?.endedAt ?? null);
  if (latest.value === null && latest.error === null) return null;
  if (latest.value !== null && !isWorthShowing(latest.value, endedAgoMs, isUnhealthy)) return null;
  return (
    <LoadedContent loaded={latest}>
      {(operation) =>
        operation !== null && (
          <OperationPanel
            operation={operation}
            onChange={(changed) => {
              latest.replace(changed);
              onChange?.();
            }}
          />
        )
      }
    </LoadedContent>
  );
}

interface StartedOperationProperties {
  /** The response to the request that started it. */
  readonly started: OperationView;
  readonly onEnd: (operation: OperationView) => void;
}

/** Follows one operation until it has ended, and keeps showing it. */
export function StartedOperation({ started, onEnd }: StartedOperationProperties) {
  const changeKey = useChangeKey();
  const latest = useRef(started);
  const loaded = usePolled(
    async (client, call) =>
      latest.current.endedAt === null ? client.call(getOperation, { id: started.id }, call) : latest.current,
    changeKey,
  );
  const operation = loaded.value ?? started;
  latest.current = operation;
  useEffect(() => {
    if (operation.endedAt !== null) onEnd(operation);
  }, [operation.endedAt]);
  return (
    <LoadedContent loaded={{ ...loaded, value: operation }}>
      {() => <OperationPanel operation={operation} onChange={loaded.replace} />}
    </LoadedContent>
  );
}
