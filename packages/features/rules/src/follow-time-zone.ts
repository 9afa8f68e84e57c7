import type { TimeZoneChange } from "@pi-controller/feature";
import { NamedZones } from "@pi-controller/feature/named-zones";
import type { CallContext } from "@pi-controller/procedures";
import { ruleInTimeZone, timeZoneOfRule } from "./contract/index.ts";
import type { RulesComponents } from "./ports.ts";
import { type Copies, groupCopies, isComplete, publishedRules, withoutPlacement } from "./published.ts";
import { Registry } from "./registry.ts";
import { type VerifierComponents, verifiedSpec } from "./verified-spec.ts";

type Components = RulesComponents & VerifierComponents;

/** Saves the time rules that follow the mesh's zone again, with the new zone and as the caller. */
export function followTimeZone(
  components: Components,
  change: TimeZoneChange,
  call: CallContext,
): Promise<void> {
  const rules = groupCopies(publishedRules(components));
  const isOnlyOne = (name: string): boolean => rules.filter(([{ spec }]) => spec.name === name).length === 1;
  const schedules = rules
    .filter((copies) => isComplete(copies) && isOnlyOne(copies[0].spec.name))
    .map((copies) => ({
      name: copies[0].spec.name,
      timeZone: timeZoneOfRule(copies[0].spec),
      move: () => move(components, copies, change.to, call),
    }));
  return new NamedZones(components, "rule").moveFollowers(schedules, change);
}

/** The caller has not reviewed the rule, so their signature must not start one that is forged or suspended. */
async function move(
  components: Components,
  copies: Copies,
  timeZone: string,
  call: CallContext,
): Promise<void> {
  const [latest] = copies;
  const spec = latest.spec.enabled ? await verifiedSpec(components, latest) : latest.spec;
  if (spec === undefined || !copies.every(({ node }) => components.nodes.isAlive(node))) return;
  const registry = new Registry(components);
  const { status } = await registry.get(spec.name, call);
  if (status === "suspended" || status === "unknown") return;
  await registry.update(ruleInTimeZone(withoutPlacement(spec), timeZone), call);
}
