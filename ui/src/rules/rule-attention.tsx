import { conditionDevicesOf, type Rule } from "@pi-controller/rules/contract";
import { Ago } from "../components/time.tsx";
import { useMay } from "../context.ts";
import { AttentionItem } from "../overview/attention-item.tsx";
import { useRules } from "./use-rules.ts";

const link = { href: "rules", text: "Show rules" };

/** The rules that do not work, and the alarms that are on none of the user's devices. */
export function RuleAttention() {
  const may = useMay();
  const rules = useRules().value?.items ?? [];
  const isOnDevice = (rule: Rule) => conditionDevicesOf(rule).some((name) => may("watch", "devices", name));
  return (
    <>
      {rules
        .filter((rule) => !isOnDevice(rule))
        .map(
          ({ alarm, alert, name }) =>
            alarm &&
            alert && (
              <AttentionItem key={name} severity={alert.severity} title={alert.title} link={link}>
                Raised <Ago timestamp={alarm.since} />
              </AttentionItem>
            ),
        )}
      <BrokenRules rules={rules} />
    </>
  );
}

/** One entry for all of them. A node that is down has its own entry. */
function BrokenRules({ rules }: { readonly rules: readonly Rule[] }) {
  const broken = rules.filter(({ status }) => status === "failing" || status === "suspended");
  const [first] = broken;
  if (first === undefined) return null;
  const name = first.displayName ?? first.name;
  return (
    <AttentionItem
      severity="warning"
      title={broken.length === 1 ? `The rule ${name} has a problem` : `${broken.length} rules have problems`}
      link={link}
    >
      {broken.length === 1 ? first.problem : `${name}: ${first.problem}`}
    </AttentionItem>
  );
}
