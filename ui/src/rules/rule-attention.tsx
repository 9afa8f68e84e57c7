import { AttentionItem } from "../overview/attention-item.tsx";
import { useRules } from "./use-rules.ts";

/** One entry for all rules that do not work. A node that is down has its own entry. */
export function RuleAttention() {
  const broken =
    useRules().value?.items.filter(({ status }) => status === "failing" || status === "suspended") ?? [];
  const [first] = broken;
  if (first === undefined) return null;
  const name = first.displayName ?? first.name;
  return (
    <AttentionItem
      severity="warning"
      title={
        broken.length === 1 ? `The rule ${name} is not working` : `${broken.length} rules are not working`
      }
      link={{ href: "rules", text: "Show rules" }}
    >
      {broken.length === 1 ? first.problem : `${name}: ${first.problem}`}
    </AttentionItem>
  );
}
