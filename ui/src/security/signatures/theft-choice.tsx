import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Checkbox } from "../../forms/fields.tsx";
import { ConfirmDialog, type DialogCallbacks } from "../../forms/form.tsx";

/** The part of a request that says whether the access was stolen. */
export interface Theft {
  readonly stolen?: true;
}

/** For a dialog that withdraws access. @param isAsked false while its choices withdraw none */
export function useTheftChoice(isAsked: boolean): {
  readonly field: ComponentChildren;
  readonly theft: Theft;
} {
  const [stolen, setStolen] = useState(false);
  return {
    field: isAsked && (
      <Checkbox value={stolen} onChange={setStolen}>
        <b>This access was stolen.</b>{" "}
        <span class="muted">
          Put the rules, jobs and settings that it made up for review. Otherwise they keep running.
        </span>
      </Checkbox>
    ),
    theft: isAsked && stolen ? { stolen } : {},
  };
}

interface RemovalDialogProperties extends DialogCallbacks {
  readonly title: string;
  readonly action: string;
  readonly busyText: string;
  readonly onSubmit: (request: Theft & { readonly password: string }) => Promise<unknown>;
  readonly children: ComponentChildren;
}

/** Confirms the removal of a user or a credential. */
export function RemovalDialog({ children, onSubmit, ...dialog }: RemovalDialogProperties) {
  const { field, theft } = useTheftChoice(true);
  return (
    <ConfirmDialog {...dialog} onSubmit={(password) => onSubmit({ ...theft, password })}>
      {children}
      {field}
    </ConfirmDialog>
  );
}
