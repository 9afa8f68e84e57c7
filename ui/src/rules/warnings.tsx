// What a valid rule may fail to do, and what a change to it would leave unprotected.
import type { RuleWarning } from "@pi-controller/rules/contract";
import type { Names } from "@pi-controller/rules/describe";
import { Button } from "../components/button.tsx";

interface Properties {
  readonly warnings: readonly RuleWarning[] | undefined;
  /** The rule's title, in a list of rules. */
  readonly of?: string;
  /** Changes the rule into a block. Undefined if the user cannot do that. */
  readonly onBlock: (() => void) | undefined;
}

export function RuleWarnings({ of, onBlock, warnings = [] }: Properties) {
  const offer = warnings.findLast(({ kind }) => kind === "could-block");
  return (
    <>
      {warnings.map((warning) => (
        <div
          key={warning.text}
          class={`rule-warning ${warning.kind === "could-block" ? "notice" : "warning"}`}
        >
          <p>{warning.text}</p>
          {warning === offer && onBlock !== undefined && (
            <Button text="Change to a block" of={of} onClick={onBlock} />
          )}
        </div>
      ))}
    </>
  );
}

interface LossProperties {
  /** The blocks that would go. Renders nothing without any. */
  readonly blocks: readonly { readonly device: string }[];
  readonly names: Names;
}

export function LostProtection({ blocks, names }: LossProperties) {
  if (blocks.length === 0) return null;
  const labels = blocks.map(({ device }) => names.device?.(device)?.displayName ?? device);
  return (
    <p class="warning" role="status">
      <strong>{new Intl.ListFormat("en-GB").format(labels)} will lose this protection.</strong> People, rules
      and thermostats can then operate {labels.length === 1 ? "it" : "them"} even while the condition holds.
    </p>
  );
}
