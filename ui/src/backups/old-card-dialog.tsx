import { type OldCardChange, restoreOldCard } from "@pi-controller/backups/contract";
import { useState } from "preact/hooks";
import { Problem } from "../components/loaded-content.tsx";
import { useClient } from "../context.ts";
import { Checkbox, toggledIn } from "../forms/fields.tsx";
import { FormDialog } from "../forms/form.tsx";
import { useLoaded, useNameOf } from "../session/session-context.ts";

/** Each device and rule is a write to the node's card. */
const WITHIN_MS = 120_000;

const keyOf = ({ name, part }: OldCardChange): string => `${part}/${name}`;

/** Lists the newer devices and rules of a node that has started from an old card, and restores the chosen ones. */
export function OldCardDialog({ node, onClose }: { readonly node: string; readonly onClose: () => void }) {
  const client = useClient();
  const nodeName = useNameOf()(node);
  const plan = useLoaded((caller, call) => caller.call(restoreOldCard, { node, dryRun: true }, call), [node]);
  const [results, setResults] = useState<readonly OldCardChange[]>([]);
  const [excluded, setExcluded] = useState<readonly string[]>([]);
  const changes = (plan.value?.changes ?? []).map(
    (planned) => results.find((result) => keyOf(result) === keyOf(planned)) ?? planned,
  );
  const chosen = changes.filter((each) => each.state === "planned" && !excluded.includes(keyOf(each)));
  const restore = async () => {
    // Devices come before the rules that need them.
    for (const part of new Set(chosen.map((each) => each.part))) {
      const names = chosen.filter((each) => each.part === part).map(({ name }) => name);
      const done = await client.call(restoreOldCard, { node, part, names }, { timeoutMs: WITHIN_MS });
      setResults((earlier) => [...earlier, ...done.changes]);
    }
  };
  return (
    <FormDialog
      title={`Restore the newer devices and rules of ${nodeName}`}
      manual="guides/cards#old-cards"
      action="Restore"
      busyText="Restoring…"
      cancel="Close"
      wide
      disabled={chosen.length === 0}
      onSubmit={restore}
      onClose={onClose}
    >
      <p>
        The other nodes last saw them like this. Outputs start switched off. Enabled rules run at once, with
        your rights.
      </p>
      <Problem text={plan.error?.message ?? null} />
      <div role="status">
        {plan.value?.changes.length === 0 && <p>There is nothing to restore.</p>}
        {changes.map((each) =>
          each.state === "planned" ? (
            <Checkbox
              key={keyOf(each)}
              value={!excluded.includes(keyOf(each))}
              onChange={() => setExcluded(toggledIn(excluded, keyOf(each)))}
            >
              <b>{each.name}</b> <small>{each.change}</small>
            </Checkbox>
          ) : (
            <p key={keyOf(each)} class={each.problem === null ? "" : "problem"}>
              <b>{each.name}</b>: {each.problem ?? "restored"}
            </p>
          ),
        )}
      </div>
    </FormDialog>
  );
}
