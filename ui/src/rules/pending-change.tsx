import { cancelRuleChange, type Rule } from "@pi-controller/rules/contract";
import { describePending } from "@pi-controller/rules/describe";
import { Button } from "../components/button.tsx";
import { Ago } from "../components/time.tsx";
import { useClient, useMay } from "../context.ts";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";

interface Properties {
  readonly rule: Rule;
  readonly onChange: () => void;
}

/** Says which nodes have not applied a rule's latest change, and offers to cancel it. */
export function PendingChange({ onChange, rule: { displayName, name, pending } }: Properties) {
  const client = useClient();
  const may = useMay();
  const submission = useSubmission(onChange);
  if (pending === undefined) return null;
  const cancel = () => void submission.run(() => client.call(cancelRuleChange, { name }));
  return (
    <>
      <p class="warning">
        {describePending(pending)} The change was made <Ago timestamp={pending.since} />.{" "}
        {may("update", "rules", name) && (
          <Button text="Cancel change" of={displayName ?? name} onClick={cancel} />
        )}
      </p>
      <SubmissionError of={submission} />
    </>
  );
}

/** A deleted rule that a node still has. */
export function PendingDeletion({ onChange, rule }: Properties) {
  return (
    <li class="rule">
      <div class="rule-text">
        <p>
          <strong>{rule.displayName ?? rule.name}</strong> <span class="badge badge-unknown">deleting</span>
        </p>
        <PendingChange rule={rule} onChange={onChange} />
      </div>
    </li>
  );
}
