import { ManualLink } from "../../components/help-link.tsx";

/** Says that an output can be on while its Pi boots or is shut down. Renders nothing without a text. */
export function BootWarning({ text }: { readonly text: string | undefined }) {
  if (text === undefined) return null;
  return (
    <p class="warning" role="status">
      {text} <ManualLink manual="guides/boot">Outputs at boot</ManualLink>
    </p>
  );
}
