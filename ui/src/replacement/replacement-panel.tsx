import "../operations/operations.css";
import { deleteReplacement, type Replacement, type ReplacementStep } from "@pi-controller/nodes/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Icon, type IconLook } from "../components/icon.tsx";
import { List, Panel } from "../components/panel.tsx";
import { useClient } from "../context.ts";
import { FormDialog } from "../forms/form.tsx";

const stateTexts: Readonly<Record<Replacement["state"], string>> = {
  waiting: "It was revoked. Its settings are kept for a new node.",
  planned: "Its replacement is planned.",
  running: "It is being replaced. You can close this page.",
  interrupted: "Its replacement was interrupted. Nothing is lost. Continue it to do the remaining steps.",
  incomplete: "Some steps need your help. Continue once you have dealt with them.",
  done: "It was replaced.",
};

const stepIcons: Readonly<Record<ReplacementStep["state"], IconLook>> = {
  waiting: { name: "pause", tone: "muted" },
  running: { name: "play", tone: "accent" },
  done: { name: "alive", tone: "alive" },
  failed: { name: "dead", tone: "dead" },
};

interface Properties {
  readonly replacement: Replacement;
  readonly onReplace: () => void;
  readonly onChange: () => void;
}

export function ReplacementPanel({ onChange, onReplace, replacement }: Properties) {
  const client = useClient();
  const [isForgetting, setIsForgetting] = useState(false);
  const { name, node, state } = replacement;
  return (
    <Panel title={name}>
      <p role="status">{stateTexts[state]}</p>
      {state !== "waiting" && <ReplacementSteps replacement={replacement} />}
      {state !== "running" && (
        <div class="actions">
          <Button text="Forget" onClick={() => setIsForgetting(true)} />
          {state !== "done" && (
            <Button text={state === "waiting" ? "Replace" : "Continue"} look="primary" onClick={onReplace} />
          )}
        </div>
      )}
      {isForgetting && (
        <FormDialog
          title={`Forget the old ${name}?`}
          action="Forget node"
          busyText="Deleting…"
          danger
          onSubmit={() => client.call(deleteReplacement, { oldNode: node })}
          onDone={onChange}
          onClose={() => setIsForgetting(false)}
        >
          <p>Its devices and rules are deleted, unless a new node has taken them over.</p>
        </FormDialog>
      )}
    </Panel>
  );
}

export function ReplacementSteps({ replacement: { remarks, steps } }: Pick<Properties, "replacement">) {
  return (
    <div class="stack">
      <ol class="operation-steps" aria-label="Steps">
        {steps.map(({ id, problem, state, title }) => (
          <li key={id}>
            <Icon {...stepIcons[problem === null ? state : "failed"]} />
            <span>
              {title}
              <span class="visually-hidden"> ({state})</span>
              {problem !== null && <div class="problem">{problem}</div>}
            </span>
          </li>
        ))}
      </ol>
      <List look="bullets" items={remarks} />
    </div>
  );
}
