import type { CoreClient } from "@pi-controller/client/core";
import type { OperationView } from "@pi-controller/operations/contract";
import { planUpgrade, startUpgrade } from "@pi-controller/upgrades/contract";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { LoadedContent } from "../components/loaded-content.tsx";
import { Remarks } from "../components/remarks.tsx";
import { useClient } from "../context.ts";
import { asChoices, SelectField } from "../forms/fields.tsx";
import { CONFIRMED, PasswordDialog } from "../forms/form.tsx";
import { StepList } from "../operations/operation-panel.tsx";
import { useLoaded } from "../session/session-context.ts";
import { useRollout } from "./rollout-fields.tsx";

export interface UpgradeCallbacks {
  readonly onStarted: (operation: OperationView) => void;
  readonly onClose: () => void;
}

interface Properties extends UpgradeCallbacks {
  readonly title: string;
  /** The text of the submit button; Upgrade by default. */
  readonly action?: string;
  /** The plan is reloaded when this changes. */
  readonly chosen: string;
  readonly plan: (client: CoreClient, call: Parameters<CoreClient["call"]>[2]) => Promise<OperationView>;
  readonly start: (client: CoreClient, password: string) => Promise<OperationView>;
  /** Shown above the plan. */
  readonly children: ComponentChildren;
}

/** Shows what an upgrade will do, and starts it. */
export function PlannedUpgradeDialog(properties: Properties) {
  const { action = "Upgrade", children, chosen, onClose, onStarted, start, title } = properties;
  const client = useClient();
  const plan = useLoaded(properties.plan, [chosen]);
  return (
    <PasswordDialog
      title={title}
      action={action}
      busyText="Starting…"
      wide
      disabled={plan.value === null || plan.error !== null}
      onSubmit={(password) => start(client, password)}
      onDone={onStarted}
      onClose={onClose}
    >
      {children}
      <LoadedContent loaded={plan}>
        {({ remarks, steps }) => (
          <div class="stack">
            <Remarks remarks={remarks} />
            <StepList steps={steps} />
          </div>
        )}
      </LoadedContent>
    </PasswordDialog>
  );
}

interface UpgradeProperties extends UpgradeCallbacks {
  /** Newest first. */
  readonly versions: readonly string[];
}

/** Upgrades Pi-Controller itself. */
export function UpgradeDialog({ versions, ...dialog }: UpgradeProperties) {
  const [version, setVersion] = useState(versions[0] ?? "");
  const { fields, rollout } = useRollout();
  const wanted = { version, ...rollout };
  return (
    <PlannedUpgradeDialog
      title="Upgrade Pi-Controller"
      chosen={JSON.stringify(wanted)}
      plan={(client, call) => client.call(planUpgrade, wanted, call)}
      start={(client, password) => client.call(startUpgrade, { ...wanted, password }, CONFIRMED)}
      {...dialog}
    >
      <p>The nodes take turns. One on which the new version fails rolls back to its current version.</p>
      {versions.length > 1 && (
        <SelectField label="Version" value={version} onChange={setVersion} choices={asChoices(versions)} />
      )}
      {fields}
    </PlannedUpgradeDialog>
  );
}
