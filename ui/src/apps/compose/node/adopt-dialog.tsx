import type { OperationView } from "@pi-controller/operations/contract";
import { slugOf } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Field } from "../../../forms/fields.tsx";
import { PlanDialog } from "../plan-dialog.tsx";

interface Properties {
  readonly node: string;
  readonly project: string;
  readonly onStarted: (operation: OperationView) => void;
  readonly onClose: () => void;
}

export function AdoptDialog({ node, project, ...dialog }: Properties) {
  const [name, setName] = useState(slugOf(project));
  const [profiles, setProfiles] = useState("");
  const request = { name, node, adopt: project, profiles: profiles.split(/[\s,]+/).filter(Boolean) };
  return (
    <PlanDialog {...dialog} title={`Turn ${project} into an app`} request={request}>
      <p>
        It keeps its folder, data and images. If the app does not become healthy, the project runs as before.
      </p>
      <Field label="Name of the app" name="name" value={name} onInput={setName} />
      <Field
        label="Profiles"
        name="profiles"
        hint="Only if you started it with --profile."
        value={profiles}
        onInput={setProfiles}
      />
    </PlanDialog>
  );
}
