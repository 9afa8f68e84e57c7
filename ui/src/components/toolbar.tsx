import { Button } from "./button.tsx";

interface Properties {
  readonly all: boolean;
  readonly onChange: (all: boolean) => void;
}

/** Switches a list between the user's own items and those of all users. */
export function OwnOrAllChoice({ all, onChange }: Properties) {
  return (
    <div class="button-group" role="group" aria-label="Owner">
      <Button text="Mine" aria-pressed={!all} onClick={() => onChange(false)} />
      <Button text="All" aria-pressed={all} onClick={() => onChange(true)} />
    </div>
  );
}

/** Shows that a list is filtered by one request. Renders nothing for an empty id. */
export function RequestFilter({ id, onClear }: { readonly id: string; readonly onClear: () => void }) {
  if (id === "") return null;
  return (
    <span class="filter-chip">
      Request <code>{id}</code>
      <Button text="Show all" look="quiet" onClick={onClear} />
    </span>
  );
}
