import type { Removal, Takeover } from "@pi-controller/access/contract";
import type { CallOptions } from "@pi-controller/client";
import { planRemoval, type RemovalPlan, TAKEOVER_TIMEOUT_MS } from "@pi-controller/signatures/contract";
import { planSections } from "@pi-controller/signatures/contract/texts";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Checkbox } from "../../forms/fields.tsx";
import { ConfirmDialog, type DialogCallbacks } from "../../forms/form.tsx";
import { type Loaded, useLoaded } from "../../session/session-context.ts";

export const WITH_TAKEOVER: CallOptions = { timeoutMs: TAKEOVER_TIMEOUT_MS };

/** Loads what depends on access that is about to end. @param removal null while nothing is being removed */
export function useRemovalPlan(removal: Removal | null): Loaded<RemovalPlan | null> {
  return useLoaded(
    async (peer, call) => (removal === null ? null : peer.call(planRemoval, removal, call)),
    [JSON.stringify(removal)],
  );
}

interface PlanProperties {
  readonly plan: Loaded<RemovalPlan | null>;
  readonly takesOver: boolean;
}

/** Says what a removal stops, and what goes on. */
export function PlanLists({ plan: { error, value }, takesOver }: PlanProperties) {
  if (error !== null) return <p class="problem">Could not list what depends on it: {error.message}</p>;
  if (value === null) return <p class="muted">Looking for what depends on it…</p>;
  const sections = planSections(value, takesOver);
  if (sections.length === 0) return <p class="muted">No rule, job or setting depends on it.</p>;
  return (
    <>
      {sections.map(({ heading, lines }) => (
        <div key={heading}>
          <b>{heading}:</b>
          <ul class="bullets" aria-label={heading}>
            {lines.map((line) => (
              <li key={line}>{line}</li>
            ))}
          </ul>
        </div>
      ))}
    </>
  );
}

interface TakeoverChoice {
  /** The plan, and the question about a theft. */
  readonly fields: ComponentChildren;
  /** Sends the removal with the user's choice. */
  readonly submit: (send: (takeover: Takeover) => Promise<unknown>) => Promise<unknown>;
}

/** For a dialog that withdraws access. It never keeps the dialog from being submitted. */
export function useTakeover(removal: Removal | null): TakeoverChoice {
  const [stolen, setStolen] = useState(false);
  const plan = useRemovalPlan(removal !== null && stolen ? { ...removal, stolen } : removal);
  // Most changes of a role take nothing from anybody.
  const isShown = removal !== null && (removal.kind !== "role" || (plan.value?.items.length ?? 0) > 0);
  const planned = isShown && plan.value !== null ? { planId: plan.value.id } : {};
  const takeover = isShown && stolen ? { stolen } : planned;
  return {
    fields: isShown && (
      <>
        <Checkbox value={stolen} onChange={setStolen}>
          <b>This access was stolen.</b>{" "}
          <span class="muted">Take nothing over, because a thief may have set it up.</span>
        </Checkbox>
        <PlanLists plan={plan} takesOver={!stolen} />
      </>
    ),
    submit: (send) =>
      send(takeover).catch((error: unknown) => {
        // A part may have been taken over, and a second attempt needs the new plan.
        plan.reload();
        throw error;
      }),
  };
}

interface RemovalDialogProperties extends DialogCallbacks {
  readonly removal: Removal;
  readonly title: string;
  readonly action: string;
  readonly busyText: string;
  readonly onSubmit: (request: Takeover & { readonly password: string }) => Promise<unknown>;
  readonly children: ComponentChildren;
}

/** Confirms the removal of a user or a credential. */
export function RemovalDialog({ children, onSubmit, removal, ...dialog }: RemovalDialogProperties) {
  const { fields, submit } = useTakeover(removal);
  return (
    <ConfirmDialog
      {...dialog}
      onSubmit={(password) => submit((takeover) => onSubmit({ ...takeover, password }))}
    >
      {children}
      {fields}
    </ConfirmDialog>
  );
}
