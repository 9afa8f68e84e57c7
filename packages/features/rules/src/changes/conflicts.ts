import type { ConflictOptions } from "@pi-controller/feature/lost-records";
import { alertPage } from "../alert-page.ts";
import { createRule, disableRule, ruleInTimeZone, updateRule } from "../contract/index.ts";
import type { RulesContext } from "../ports.ts";
import { type Change, withoutPlacement } from "../published.ts";
import { specOfChange } from "./change.ts";

/** A lost change is restored as an ordinary edit, so that it is checked and placed again. */
export function conflictOptions(
  calls: RulesContext["calls"],
  exists: (name: string) => boolean,
): ConflictOptions<Change> {
  return {
    contentOf(change) {
      const spec = specOfChange(change);
      if (spec !== undefined) return withoutPlacement(spec);
      return { name: change.name, ...(change.action === "disable" && { enabled: false }) };
    },
    pageOf: ({ name }) => alertPage(name),
    restorerOf(lost) {
      const { action, name, rule } = lost;
      const spec = specOfChange(lost);
      if (action === "delete") return undefined;
      if (spec === undefined)
        return action === "disable"
          ? (call) => calls.call(disableRule, { name }, call)
          : "Check the rule, and edit it if necessary.";
      const whole = withoutPlacement(spec);
      const request = {
        ...(rule?.followsZone ? ruleInTimeZone(whole, undefined) : whole),
        allowPending: true,
      };
      return (call) => calls.call(exists(name) ? updateRule : createRule, request, call);
    },
  };
}
