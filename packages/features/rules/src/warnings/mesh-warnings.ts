import type { Requester } from "@pi-controller/procedures";
import { mapInTurns } from "@pi-controller/runtime/turns";
import type { Access } from "@pi-controller/schema";
import type { RuleSpec, RuleWarning } from "../contract/index.ts";
import type { RulesComponents } from "../ports.ts";
import { currentSpec, groupCopies, publishedRules } from "../published.ts";
import { Analysis } from "./analysis.ts";

const RULES_PER_TURN = 20;

type Components = Pick<RulesComponents, "devices" | "documents" | "nodes" | "rights" | "timeZone">;

/** The warnings of the mesh's rules. They are worked out only from the rules and devices that the user may see. */
export class MeshWarnings {
  readonly #components: Components;

  constructor(components: Components) {
    this.#components = components;
  }

  /** @param names of rules that the user is being shown @returns the warnings of each */
  async ofSaved(names: readonly string[], requester: Requester): Promise<RuleWarning[][]> {
    if (names.length === 0) return [];
    const rules = this.#visibleRules(requester, names);
    const analysis = this.#analysisOf(rules, requester);
    const warningsOf = (name: string): RuleWarning[] => {
      const rule = rules.find((each) => each.name === name);
      return rule === undefined ? [] : analysis.warningsOf(rule);
    };
    return mapInTurns(names, warningsOf, RULES_PER_TURN);
  }

  /** The warnings that a rule would have once saved. */
  async ofDraft(draft: RuleSpec, requester: Requester): Promise<RuleWarning[]> {
    return this.#analysisOf(this.#visibleRules(requester, []), requester).warningsOf(draft);
  }

  #visibleRules(requester: Requester, shown: readonly string[]): RuleSpec[] {
    const may = (access: Access): boolean => requester.refusal(access) === undefined;
    const seesAll = may({ verb: "list", resource: "rules" });
    return groupCopies(publishedRules(this.#components))
      .map(([latest]) => currentSpec(latest, this.#components.timeZone()))
      .filter(({ name }) => seesAll || shown.includes(name) || may({ verb: "get", resource: "rules", name }));
  }

  #analysisOf(rules: readonly RuleSpec[], requester: Requester): Analysis {
    const { devices, rights } = this.#components;
    const visible = devices.list().filter(({ name }) => requester.refusal(rights.seeing(name)) === undefined);
    const byName = new Map(visible.map((device) => [device.name, device]));
    return new Analysis((name) => byName.get(name), rules);
  }
}
