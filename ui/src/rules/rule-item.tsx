import {
  asBlock,
  blocksOf,
  deleteRule,
  disableRule,
  enableRule,
  powerActionsOf,
  type Rule,
  specOf,
  updateRule,
} from "@pi-controller/rules/contract";
import {
  describeFallback,
  describeRule,
  describeUnreachable,
  type Names,
} from "@pi-controller/rules/describe";
import { savePending } from "@pi-controller/schema/save-pending";
import { useEffect, useRef, useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Ago } from "../components/time.tsx";
import { UserName } from "../components/user-name.tsx";
import { useClient, useMay, usePrincipal } from "../context.ts";
import { CONFIRMED, type DialogCallbacks, FormDialog, PasswordDialog } from "../forms/form.tsx";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { query } from "../route/location.ts";
import { Alarms } from "./alarms.tsx";
import { RuleExplanation } from "./explanation.tsx";
import { PendingChange } from "./pending-change.tsx";
import { LostProtection, RuleWarnings } from "./warnings.tsx";

const badges: Readonly<Record<Rule["status"], string>> = {
  active: "alive",
  disabled: "left",
  failing: "suspect",
  suspended: "dead",
  unknown: "unknown",
};

function afterDeletion({ actions = [], alert, block, keep, kind, thermostat }: Rule): string {
  if (kind === "sequence") return "Its tile goes too, and the rules that use it stop working.";
  if (thermostat !== undefined) return "Its output is switched off.";
  if (keep !== undefined) return "What it keeps on is switched off.";
  if (alert !== undefined) return "It no longer raises its alarm.";
  if (block !== undefined) return "A device that has tripped still needs a reset.";
  return actions.some(({ type }) => type === "wait")
    ? "What it is waiting to switch off goes off at once."
    : "Its devices stay as they are.";
}

interface Properties {
  readonly rule: Rule;
  readonly names: Names;
  readonly onEdit: () => void;
  readonly onChange: () => void;
}

export function RuleItem({ names, onChange, onEdit, rule }: Properties) {
  const client = useClient();
  const may = useMay();
  const submission = useSubmission(onChange);
  const [asking, setAsking] = useState<Ending | "Enable" | null>(null);
  const { activity, name, problem, status } = rule;
  const title = rule.displayName ?? name;
  const isRunning = rule.enabled && status !== "suspended";
  const takesNodesDown = powerActionsOf(rule).length > 0;
  const toggle = () => {
    if (isRunning && rule.block !== undefined) setAsking("Disable");
    else if (isRunning) void submission.run(() => client.call(disableRule, { name }));
    else if (takesNodesDown) setAsking("Enable");
    else void submission.run(() => savePending((field) => client.call(enableRule, { name, ...field })));
  };
  const isAuthor = usePrincipal().userName === rule.author;
  const mayEndBlocks =
    !rule.enabled || isAuthor || blocksOf(rule).every(({ device }) => may("update", "device-blocks", device));
  const mayChange = mayEndBlocks && (!takesNodesDown || may("create", "power"));
  const mayUpdate = mayChange && may("update", "rules", name);
  const blocking =
    rule.warnings && mayUpdate ? asBlock(specOf(rule), (device) => names.device?.(device)) : undefined;
  const toBlock =
    blocking &&
    (() =>
      void submission.run(() => savePending((field) => client.call(updateRule, { ...blocking, ...field }))));
  // The problem of a failed change would repeat its notice.
  const hasFailed = rule.pending?.nodes.some(({ state }) => state === "failed") === true;
  const link = useLinkTarget(name);
  return (
    <li class="rule" {...link}>
      <div class="rule-text">
        <p>
          <strong>{title}</strong> <span class={`badge badge-${badges[status]}`}>{status}</span>
        </p>
        <p>
          {describeRule(rule, names)} <span class="muted">{describeFallback(specOf(rule), names)}</span>
        </p>
        {rule.alarm && rule.alert && <Alarms alarms={[{ ...rule.alert, ...rule.alarm }]} />}
        {problem !== null && !hasFailed && <p class="problem">{problem}</p>}
        <PendingChange rule={rule} onChange={onChange} />
        <RuleWarnings warnings={rule.warnings} of={title} onBlock={toBlock} />
        <p class="muted">
          {activity !== null && `${activity} · `}
          {status !== "unknown" && (
            <>
              Last fired: <Ago timestamp={rule.lastFiredAt} /> ·{" "}
            </>
          )}
          Runs on {(rule.nodes ?? [rule.runsOn]).map((node) => names.node?.(node)).join(", ")} as{" "}
          <UserName name={rule.author} />
        </p>
        {rule.thermostat === undefined && may("get", "rules", name) && (
          <RuleExplanation name={name} title={title} />
        )}
        <SubmissionError of={submission} />
      </div>
      <div class="rule-actions">
        {mayUpdate && (
          <>
            <Button text={isRunning ? "Disable" : "Enable"} of={title} onClick={toggle} />
            <Button text="Edit" of={title} onClick={onEdit} />
          </>
        )}
        {mayChange && may("delete", "rules", name) && (
          <Button text="Delete" of={title} look="danger" onClick={() => setAsking("Delete")} />
        )}
      </div>
      {asking === "Enable" && (
        <EnableDialog rule={rule} names={names} onDone={onChange} onClose={() => setAsking(null)} />
      )}
      {asking !== null && asking !== "Enable" && (
        <EndDialog
          action={asking}
          rule={rule}
          names={names}
          onDone={onChange}
          onClose={() => setAsking(null)}
        />
      )}
    </li>
  );
}

/** Marks the rule that an alert's link names, and scrolls to it. @returns attributes for its list item */
function useLinkTarget(name: string) {
  const ref = useRef<HTMLLIElement>(null);
  const isTarget = query.value.get("rule") === name;
  useEffect(() => {
    if (isTarget) ref.current?.scrollIntoView({ block: "center" });
  }, [isTarget]);
  return { ref, "aria-current": isTarget };
}

type Ending = "Delete" | "Disable";

interface DialogProperties extends DialogCallbacks, Pick<Properties, "names" | "rule"> {
  readonly action: Ending;
}

/** For a rule that restarts or shuts down nodes. */
function EnableDialog({ names, rule, ...callbacks }: Omit<DialogProperties, "action">) {
  const client = useClient();
  const { name, displayName = name } = rule;
  return (
    <PasswordDialog
      {...callbacks}
      title={`Enable ${displayName}?`}
      action="Enable"
      busyText="Enabling…"
      autoFocus
      onSubmit={(password) =>
        savePending((field) => client.call(enableRule, { name, password, ...field }, CONFIRMED))
      }
    >
      <p>{describeRule(rule, names)}</p>
    </PasswordDialog>
  );
}

function EndDialog({ action, names, rule, ...callbacks }: DialogProperties) {
  const client = useClient();
  const { displayName, enabled, name } = rule;
  const isDeleting = action === "Delete";
  const end = (): Promise<unknown> =>
    isDeleting
      ? savePending((field) => client.call(deleteRule, { name, ...field }))
      : client.call(disableRule, { name });
  return (
    <FormDialog
      {...callbacks}
      title={`${action} ${displayName ?? name}?`}
      action={action}
      busyText={isDeleting ? "Deleting…" : "Disabling…"}
      danger
      onSubmit={end}
    >
      <p>{describeRule(rule, names)}</p>
      {rule.unreachableNodes && <p class="warning">{describeUnreachable(rule.unreachableNodes)}</p>}
      {enabled && <LostProtection blocks={blocksOf(rule)} names={names} />}
      <p>
        {isDeleting
          ? afterDeletion(rule)
          : "To pause a block for some minutes instead, an admin can lift it on the device’s page."}
      </p>
    </FormDialog>
  );
}
