// What follows the form: the accepted plan, then the progress.
import { type AppPlan, type AppRequest, deployApp, getApp } from "@pi-controller/apps/contract";
import type { OperationView } from "@pi-controller/operations/contract";
import { useState } from "preact/hooks";
import { Button } from "../../../components/button.tsx";
import { Panel } from "../../../components/panel.tsx";
import { useClient, usePrincipal } from "../../../context.ts";
import { ConfirmPassword } from "../../../forms/fields.tsx";
import { filledIn } from "../../../forms/filled-in.ts";
import { Form } from "../../../forms/form.tsx";
import type { useRevisedSave } from "../../../forms/revision.tsx";
import { StartedOperation } from "../../../operations/operation-panel.tsx";
import { usePolled } from "../../../session/use-polled.ts";
import { SaveDataChoice } from "../confirmations.tsx";
import type { ChooseMounts } from "../mounts-table.tsx";
import { AppLinks, useComposeChanges, WAITS_FOR_DOCKER } from "../parts.tsx";
import { composeAppPath } from "../paths.ts";
import { PlanView } from "./plan-view.tsx";

interface ReviewProperties {
  readonly request: AppRequest;
  readonly plan: AppPlan;
  readonly isNew: boolean;
  readonly revised: ReturnType<typeof useRevisedSave>;
  readonly onChoose: ChooseMounts;
  readonly onStarted: (operation: OperationView) => void;
  readonly onBack: () => void;
}

export function Review({ request, plan, isNew, revised, onChoose, onStarted, onBack }: ReviewProperties) {
  const client = useClient();
  const { canUnseal } = usePrincipal();
  const [password, setPassword] = useState("");
  const [saveData, setSaveData] = useState(true);
  // Free memory changes, and the app must not go to another node than the plan has shown.
  const node = isNew && request.labels === undefined ? plan.nodes[0]?.node : undefined;
  const deploy = async () =>
    onStarted(
      await revised((options) =>
        client.call(
          deployApp,
          { ...request, saveData, ...filledIn({ node, password }) },
          { ...WAITS_FOR_DOCKER, ...options },
        ),
      ),
    );
  return (
    <Panel title={`Plan for ${plan.name}`} label="Plan">
      <PlanView plan={plan} onChoose={onChoose} />
      <div class="app-editor">
        <Form
          action="Deploy"
          busyText="Starting…"
          onSubmit={deploy}
          secondary={<Button text="Back" onClick={onBack} />}
        >
          {!isNew && (
            <>
              <p>The app stops briefly. If it does not become healthy, the change is rolled back.</p>
              <SaveDataChoice value={saveData} onChange={setSaveData} />
            </>
          )}
          {plan.needsPassword && (
            <p>
              With {canUnseal ? "your" : "an admin’s"} password, the mesh issues a certificate for {plan.name}
              .local. Without it, browsers warn about the app until it gets one on its page.
            </p>
          )}
          {plan.needsPassword && canUnseal && <ConfirmPassword value={password} onInput={setPassword} />}
        </Form>
      </div>
    </Panel>
  );
}

interface ProgressProperties {
  readonly name: string;
  readonly started: OperationView;
  readonly onDeployed: () => void;
  readonly onBack: () => void;
}

export function Progress({ name, started, onDeployed, onBack }: ProgressProperties) {
  const [state, setState] = useState<OperationView["state"]>("running");
  const onEnd = (ended: OperationView) => {
    setState(ended.state);
    if (ended.state === "done") onDeployed();
  };
  const hasFailed = state === "failed" || state === "cancelled";
  return (
    <>
      {state === "done" && <Deployed name={name} />}
      <StartedOperation started={started} onEnd={onEnd} />
      <div class="actions actions-left">
        {hasFailed && <Button text="Back to the files" look="primary" onClick={onBack} />}
        <a class="button" href={composeAppPath(name)}>
          Manage {name}
        </a>
      </div>
    </>
  );
}

/** The plan's address may lack the port that the node has chosen since, so this asks for the app. */
function Deployed({ name }: { readonly name: string }) {
  const app = usePolled((client, call) => client.call(getApp, { name }, call), useComposeChanges(2)).value;
  return (
    <Panel title={`${name} is deployed`}>
      <div class="app-address">
        <AppLinks urls={app?.urls ?? []} />
      </div>
    </Panel>
  );
}
