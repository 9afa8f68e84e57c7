import { Icon, type IconName } from "./icon.tsx";

interface Properties {
  readonly text: string;
  /** The row that the button applies to. Screen readers read it after the text. */
  readonly of?: string | undefined;
  readonly icon?: IconName;
  /** `danger` is for destructive actions. `inline` looks like a link. */
  readonly look?: "primary" | "danger" | "danger solid" | "quiet" | "inline" | undefined;
  readonly title?: string;
  readonly disabled?: boolean;
  readonly autoFocus?: boolean;
  readonly "aria-pressed"?: boolean;
  readonly onClick: () => void;
}

/** A button that does not submit the form around it. */
export function Button({ text, of, icon, look, ...attributes }: Properties) {
  return (
    <button
      type="button"
      class={look}
      aria-label={of === undefined ? undefined : `${text} ${of}`}
      {...attributes}
    >
      {icon !== undefined && <Icon name={icon} />}
      {text}
    </button>
  );
}
