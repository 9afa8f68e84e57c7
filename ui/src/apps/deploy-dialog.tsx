import {
  type AppliedFile,
  applyDeployments,
  type Change,
  exportDeployment,
  NO_FILE,
} from "@pi-controller/deployments/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Dialog } from "../components/dialog.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { useClient } from "../context.ts";
import { Form } from "../forms/form.tsx";
import { useSubmission } from "../forms/submission.tsx";
import { navigate } from "../route/location.ts";
import { useLoaded } from "../session/session-context.ts";
import { Warnings } from "./parts.tsx";
import { deploymentPath } from "./paths.ts";
import { PLANNING, PlanView } from "./plan-view.tsx";
import { SourceField, sourceErrorFields } from "./source-field.tsx";

const EXAMPLE = "name: hello\nimage: hello:1.0\nport: 8080\navailability: 99.9%\nthroughput: 200\n";
const NEW_HINT =
  "A web container as in the example, or an oaas-rs package or deployment. An existing name is updated.";
const UPDATE_HINT = "The settings of the latest revision. Those that you remove go back to their defaults.";

interface Properties {
  readonly initialSource?: string;
  /** The name of the deployment that the user wants to update. */
  readonly updates?: string;
  readonly onClose: () => void;
}

/** Takes a file, shows its dry run, and applies it once the user confirms. */
export function DeployDialog({ initialSource = "", onClose, updates }: Properties) {
  const client = useClient();
  const submission = useSubmission();
  const [source, setSource] = useState(initialSource);
  // The text is kept with its plan, so that exactly what was shown is applied.
  const [planned, setPlanned] = useState<{ readonly source: string; readonly file: AppliedFile } | null>(
    null,
  );
  const showPlan = async () =>
    setPlanned({
      source,
      file: await client.call(applyDeployments, { source, origin: NO_FILE, dryRun: true }, PLANNING),
    });
  const deploy = async (text: string) => {
    const [first, second] = (await client.call(applyDeployments, { source: text, origin: NO_FILE }, PLANNING))
      .deployments;
    onClose();
    navigate(first === undefined || second !== undefined ? "apps" : deploymentPath(first.id));
  };
  const cancel = <Button text="Cancel" onClick={onClose} />;
  return (
    <Dialog
      title={updates === undefined ? "Deploy" : `Update ${updates}`}
      manual="guides/apps#deploy"
      wide
      onClose={onClose}
    >
      {planned === null ? (
        <Form
          key="file"
          action="Show plan"
          busyText="Planning…"
          submission={submission}
          shownFields={sourceErrorFields(submission)}
          disabled={source.trim() === ""}
          secondary={cancel}
          onSubmit={showPlan}
        >
          <SourceField
            value={source}
            onInput={setSource}
            placeholder={updates === undefined ? EXAMPLE : ""}
            hint={updates === undefined ? NEW_HINT : UPDATE_HINT}
            submission={submission}
          />
          {source === "" && updates === undefined && (
            <p>
              <Button text="Start from the example" onClick={() => setSource(EXAMPLE)} />
            </p>
          )}
        </Form>
      ) : (
        <Form
          key="plan"
          action="Deploy"
          busyText="Deploying…"
          disabled={planned.file.deployments.some(({ plan }) => plan.obstacles.length > 0)}
          secondary={
            <>
              <Button text="Back" icon="back" autoFocus onClick={() => setPlanned(null)} />
              {cancel}
            </>
          }
          onSubmit={() => deploy(planned.source)}
        >
          <DryRun file={planned.file} />
        </Form>
      )}
    </Dialog>
  );
}

/** A `DeployDialog` that starts from a deployment's current settings. */
export function UpdateDialog({ id, onClose }: { readonly id: string; readonly onClose: () => void }) {
  const loaded = useLoaded((client, call) => client.call(exportDeployment, { id }, call), [id]);
  if (loaded.value !== null)
    return <DeployDialog initialSource={loaded.value.source} updates={id} onClose={onClose} />;
  // Until the settings arrive there is no dialog, so that the focus moves only once.
  if (loaded.error === null) return null;
  return (
    <Dialog title={`Update ${id}`} onClose={onClose}>
      <div class="stack">
        <LoadedContent loaded={loaded}>{() => null}</LoadedContent>
        <div class="actions">
          <Button text="Close" onClick={onClose} />
        </div>
      </div>
    </Dialog>
  );
}

const changeTexts: Readonly<Record<Change, string>> = {
  created: "will be created",
  updated: "will be updated",
  unchanged: "is unchanged",
};

function DryRun({ file: { deployments, package: stored, warnings } }: { readonly file: AppliedFile }) {
  return (
    <>
      <p role="status">
        Nothing has been changed yet.
        {stored !== null && ` Package ${stored.id}@${stored.version} ${changeTexts[stored.change]}.`}
      </p>
      <Warnings texts={warnings} />
      {deployments.map(({ change, id, plan }) => (
        <div key={id} class="stack">
          <h3>
            {id} {plan.obstacles.length > 0 ? "cannot be deployed" : changeTexts[change]}
          </h3>
          <PlanView plan={plan} />
        </div>
      ))}
    </>
  );
}
