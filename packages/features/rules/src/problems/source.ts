import type { ProblemSource } from "@pi-controller/feature/problems";
import type { State } from "@pi-controller/feature/state";
import type { RuleState } from "../changes/progress.ts";
import type { LocalRules } from "../node/local-rules.ts";
import type { LostRules } from "../node/lost-rules.ts";
import type { RulesComponents } from "../ports.ts";
import { publishedRules } from "../published.ts";

interface Components extends Pick<RulesComponents, "devices" | "documents" | "nodes"> {
  readonly state: Pick<State<"rules">, "damageKeys">;
  readonly local: () => Pick<LocalRules, "held" | "problems"> | undefined;
  readonly lostRules: Pick<LostRules, "all">;
  /** True until the first attempt to load this node's rules has ended. */
  readonly isLoading: () => boolean;
  readonly states: () => readonly RuleState[];
}

/** The code that judges rules is loaded only if the mesh has any. */
export function ruleProblems(components: Components): ProblemSource {
  const { isLoading, local, lostRules } = components;
  const hasUnloadedRules = (): boolean => isLoading() || lostRules.all().length > 0;
  return {
    current: () => local()?.problems.inputs() ?? (hasUnloadedRules() ? [{ undecided: "rule input *" }] : []),
    async onRequest() {
      const own = local()?.problems.others() ?? [];
      const published = publishedRules(components);
      const pending = components
        .states()
        .map((state) => withoutUnreported(components, state))
        .filter(({ waiting }) => waiting.length > 0);
      if (published.length + pending.length === 0) return own;
      const { publishedProblems } = await import("./published-rules.ts");
      const lost = isLoading() ? [] : lostRules.all();
      return [...own, ...publishedProblems(components, { published, pending, lost })];
    },
  };
}

/** A node with a full card disables a rule, but cannot report that in its document. So a node that is up judges itself. */
function withoutUnreported({ local, nodes }: Components, state: RuleState): RuleState {
  const { change, name } = state;
  if (change?.action !== "disable") return state;
  const waiting = state.waiting.filter(({ node, state: status }) => {
    if (status !== "pending" || !nodes.isAlive(node)) return true;
    return node === nodes.self && local()?.held(name)?.spec.enabled !== false;
  });
  return { ...state, waiting };
}
