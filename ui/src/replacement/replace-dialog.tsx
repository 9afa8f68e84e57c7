import { planReplacement, type Replacement, replaceNode } from "@pi-controller/nodes/contract";
import { useState } from "preact/hooks";
import { useClient } from "../context.ts";
import { shownName } from "../format/names.ts";
import { Checkbox, SelectField } from "../forms/fields.tsx";
import { CONFIRMED_AT_OTHER_NODE, type DialogCallbacks, FormDialog, PasswordDialog } from "../forms/form.tsx";
import { useNodes } from "../session/session-context.ts";
import { ReplacementSteps } from "./replacement-panel.tsx";

interface Properties extends DialogCallbacks {
  readonly oldNode: string;
  readonly name: string;
  /** The replacement to continue. */
  readonly earlier: Replacement | undefined;
}

/** Asks for the new node, shows the plan, and starts it. */
export function ReplaceDialog({ earlier, name, oldNode, onClose, onDone }: Properties) {
  const client = useClient();
  const candidates = useNodes().filter(
    ({ id, kind, membership }) => kind === "peer" && id !== oldNode && membership.state === "alive",
  );
  const [newNode, setNewNode] = useState(earlier?.newNode ?? "");
  const [stolen, setStolen] = useState(earlier?.stolen ?? false);
  const [keepName, setKeepName] = useState(earlier?.keepName ?? false);
  const [plan, setPlan] = useState<Replacement | null>(null);
  const request = { oldNode, newNode, stolen, keepName };
  if (plan !== null) {
    return (
      <PasswordDialog
        title={`Replace ${name}?`}
        action="Replace node"
        busyText="Starting…"
        danger
        wide
        onSubmit={(password) => client.call(replaceNode, { ...request, password }, CONFIRMED_AT_OTHER_NODE)}
        onDone={onDone}
        onClose={onClose}
      >
        <ReplacementSteps replacement={plan} />
        <p>This cannot be undone.</p>
      </PasswordDialog>
    );
  }
  return (
    <FormDialog
      title={`Replace ${name}`}
      manual="recipes/replace-a-card"
      action="Show plan"
      busyText="Planning…"
      disabled={newNode === ""}
      onSubmit={async () => setPlan(await client.call(planReplacement, request, CONFIRMED_AT_OTHER_NODE))}
      onClose={onClose}
    >
      <SelectField
        label="New node"
        name="newNode"
        hint="Add the Pi with the new card to the mesh first."
        value={newNode}
        onChange={setNewNode}
        choices={[["", "Choose a node"], ...candidates.map((each) => [each.id, shownName(each)] as const)]}
      />
      <Checkbox
        value={stolen}
        onChange={(value) => {
          setStolen(value);
          setKeepName(value);
        }}
      >
        The old card was stolen, or somebody else may have it
      </Checkbox>
      <Checkbox value={keepName} onChange={setKeepName}>
        The new node keeps its own name
      </Checkbox>
    </FormDialog>
  );
}
