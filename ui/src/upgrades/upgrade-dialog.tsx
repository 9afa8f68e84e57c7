import type { Client } from "@pi-controller/client";
import type { OperationView } from "@pi-controller/operations/contract";
import { planUpgrade, startUpgrade } from "@pi-controller/upgrades/contract";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { LoadedContent } from "../components/loaded-content.tsx";
import { useClient } from "../context.ts";
import { ConfirmPassword, SelectField } from "../forms/fields.tsx";
import { CONFIRMED, FormDialog } from "../forms/form.tsx";
import { useSubmission } from "../forms/submission.tsx";
import { StepList } from "../operations/operation-panel.tsx";
import { useLoaded } from "../session/session-context.ts";

interface Properties {
  readonly title: string;
  /** What the plan depends on. */
  readonly chosen: string;
  readonly plan: (client: Client, call: Parameters<Client["call"]>[2]) => Promise<OperationView>;
  readonly start: (client: Client, password: string) => Promise<OperationView>;
  /** Fields of the form besides the password. */
  readonly fields?: readonly string[];
  readonly onStarted: (operation: OperationView) => void;
  readonly onClose: () => void;
  /** What goes before the plan. */
  readonly children: ComponentChildren;
}

/** Shows what an upgrade will do, and starts it. */
export function PlannedUpgradeDialog(properties: Properties) {
  const { children, chosen, fields = [], onClose, onStarted, start, title } = properties;
  const client = useClient();
  const submission = useSubmission();
  const [password, setPassword] = useState("");
  const plan = useLoaded((asked, call) => properties.plan(asked, call), [chosen]);
  return (
    <FormDialog
      title={title}
      action="Upgrade"
      busyText="Starting…"
      wide
      submission={submission}
      shownFields={["password", ...fields]}
      disabled={plan.value === null || plan.error !== null || password === ""}
      onSubmit={async () => {
        onStarted(await start(client, password));
        onClose();
      }}
      onClose={onClose}
    >
      {children}
      <LoadedContent loaded={plan}>
        {({ remarks, steps }) => (
          <div class="plan">
            <ul class="bullets">
              {remarks.map((remark) => (
                <li key={remark}>{remark}</li>
              ))}
            </ul>
            <details>
              <summary>All {steps.length} steps</summary>
              <StepList steps={steps} />
            </details>
          </div>
        )}
      </LoadedContent>
      <ConfirmPassword value={password} onInput={setPassword} submission={submission} />
    </FormDialog>
  );
}

interface UpgradeProperties {
  /** The newest one first. */
  readonly versions: readonly string[];
  readonly onStarted: (operation: OperationView) => void;
  readonly onClose: () => void;
}

/** Brings Pi-Controller itself to another version. */
export function UpgradeDialog({ versions, onStarted, onClose }: UpgradeProperties) {
  const [version, setVersion] = useState(versions[0] ?? "");
  return (
    <PlannedUpgradeDialog
      title="Upgrade Pi-Controller"
      chosen={version}
      plan={(client, call) => client.call(planUpgrade, { version }, call)}
      start={(client, password) => client.call(startUpgrade, { version, password }, CONFIRMED)}
      onStarted={onStarted}
      onClose={onClose}
    >
      <p>
        Nodes are upgraded one after the other. If the new version does not work on one of them, that node and
        all others go back to the version they have now.
      </p>
      {versions.length > 1 && (
        <SelectField
          label="Version"
          value={version}
          onChange={setVersion}
          choices={versions.map((each) => [each, each] as const)}
        />
      )}
    </PlannedUpgradeDialog>
  );
}
