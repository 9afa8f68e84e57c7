import type { ProblemSource } from "@pi-controller/feature/problems";
import type { State } from "@pi-controller/feature/state";
import type { LocalRules } from "../node/local-rules.ts";
import type { LostRules } from "../node/lost-rules.ts";
import type { RulesComponents } from "../ports.ts";
import { publishedRules } from "../published.ts";
import type { RuleChanges } from "../rule-changes.ts";

interface Components extends Pick<RulesComponents, "devices" | "documents" | "nodes"> {
  readonly state: Pick<State<"rules">, "damageKeys">;
  readonly local: () => Pick<LocalRules, "problems"> | undefined;
  readonly lostRules: Pick<LostRules, "all">;
  /** True until the first attempt to load this node's rules has ended. */
  readonly isLoading: () => boolean;
  readonly changes: Pick<RuleChanges, "onNodes" | "states">;
}

/** The code that judges rules is loaded only if the mesh has any. */
export function ruleProblems(components: Components): ProblemSource {
  const { changes, isLoading, local, lostRules } = components;
  const hasUnloadedRules = (): boolean => isLoading() || lostRules.all().length > 0;
  return {
    current: () => local()?.problems.inputs() ?? (hasUnloadedRules() ? [{ undecided: "rule input *" }] : []),
    async onRequest() {
      const own = [...(local()?.problems.others() ?? []), ...changes.onNodes.problems()];
      const published = publishedRules(components);
      if (published.length === 0) return own;
      const pending = changes.states().flatMap(({ name, waiting }) => (waiting.length > 0 ? name : []));
      const { publishedProblems } = await import("./published-rules.ts");
      const lost = isLoading() ? [] : lostRules.all();
      return [...own, ...publishedProblems(components, { published, pending, lost })];
    },
  };
}
