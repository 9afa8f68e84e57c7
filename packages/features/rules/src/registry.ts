import { briefly, isUnanswered } from "@pi-controller/feature/resources";
import type { CallContext } from "@pi-controller/procedures";
import { errorMessage } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { NODE_DOWN } from "@pi-controller/schema/save-pending";
import { digestOfSpec } from "./change.ts";
import {
  devicesOf,
  type Explanation,
  type Rule,
  type RuleRequest,
  type RuleSpec,
  type RuleWarning,
  specOf,
} from "./contract/index.ts";
import { describePending, describeRule, describeUnreachable } from "./describe.ts";
import { type Answers, Editor, type EditorComponents } from "./editor.ts";
import { mergeOutcomes, mergeViews } from "./merge.ts";
import * as messages from "./messages.ts";
import { copiesOf, pendingOf, type RuleState, revisionOf, verifiedSpecOf } from "./progress.ts";
import { type Copies, groupCopies, isShared, type PlacedRule, publishedAt, viewOf } from "./published.ts";
import { divide, leadOf } from "./shares.ts";
import { MeshWarnings } from "./warnings/mesh-warnings.ts";

/** Asks a node for the status of its rules. */
type Ask = (node: NodeId) => Promise<readonly (Rule | null)[]>;

/** Shows the rules of all nodes, as their latest changes will leave them. */
export class Registry {
  readonly editor: Editor;
  readonly #components: EditorComponents;
  readonly #warnings: MeshWarnings;

  constructor(components: EditorComponents) {
    this.editor = new Editor(components);
    this.#components = components;
    this.#warnings = new MeshWarnings(components);
  }

  async list(device: string | undefined, call: CallContext): Promise<{ items: Rule[]; deleting: Rule[] }> {
    const { calls, changes } = this.#components;
    const isWanted = ({ spec }: { readonly spec: RuleSpec }): boolean =>
      device === undefined ||
      (spec.kind === "sequence" && spec.name === device) ||
      devicesOf(spec).includes(device);
    const answers = new Map<NodeId, ReturnType<Ask>>();
    const ask: Ask = (node) => {
      const answer = answers.get(node) ?? calls.call(messages.listAtNode, { node }, briefly(call));
      answers.set(node, answer);
      return answer;
    };
    const states = changes.states().sort((one, other) => one.name.localeCompare(other.name));
    const items = states.flatMap((state) =>
      groupCopies(state.intended)
        .filter((copies) => copies.some(isWanted))
        .map((copies) => this.#viewOf(state, copies, ask)),
    );
    const deleting = states
      .filter(({ intended }) => intended.length === 0)
      .flatMap((state) => this.#deletionOf(state) ?? []);
    return { items: await Promise.all(items), deleting: deleting.filter((spec) => isWanted({ spec })) };
  }

  async get(name: string, call: CallContext): Promise<Rule> {
    const { calls, changes } = this.#components;
    const state = changes.stateOf(name);
    call.tell?.({ revision: revisionOf(state) });
    const copies = this.#find(state);
    const rule = await this.#viewOf(state, copies, async (node) => [
      await calls.call(messages.getAtNode, { node, name }, briefly(call)),
    ]);
    const patchRefusal = this.#patchRefusalOf(rule, state, copies);
    if (patchRefusal !== undefined) call.tell?.({ patchRefusal });
    return rule;
  }

  /** A PATCH signs a text that the user has not seen. Any member can make one up, so every node that would run it must show it. */
  #patchRefusalOf(rule: Rule, state: RuleState, copies: Copies): MeshError | undefined {
    const { devices, timeZone } = this.#components;
    const { needsSaving, problem, status, unreachableNodes } = rule;
    const isUnasked = status === "unknown" || unreachableNodes !== undefined;
    const isAtItsNodes = divide(rule, devices, copies[0].node).every((share) =>
      copies.some(({ node }) => node === share.node),
    );
    if (!isUnasked && needsSaving !== true && isAtItsNodes) return undefined;
    const verified = verifiedSpecOf(state, timeZone());
    if (verified !== undefined && digestOfSpec(verified) === digestOfSpec(specOf(rule))) return undefined;
    return new MeshError(
      "FAILED_PRECONDITION",
      `This node cannot verify the rule's text, so it cannot be patched${problem === null ? "" : ` (${problem})`}. Check the whole rule, and save it with PUT`,
      isUnasked ? NODE_DOWN : {},
    );
  }

  /** The rule after a change. It asks no node, because the user may lack the right to `get`. */
  async changed(name: string, answers: Answers, call: CallContext): Promise<Rule> {
    const { changes, nodes } = this.#components;
    const known = changes.stateOf(name);
    // A node's answer can arrive before its report.
    const state = { ...known, waiting: known.waiting.filter(({ node }) => !answers.get(node)) };
    const answered = [...answers.values()].find((rule) => rule !== null);
    if (state.intended.length === 0 && answered !== undefined) return answered;
    call.tell?.({ revision: revisionOf(state) });
    const rule = await this.#viewOf(state, this.#find(state), async (node) => {
      if (answers.has(node)) return [answers.get(node) ?? null];
      throw new MeshError("UNAVAILABLE", "it has not confirmed the change");
    });
    call.tell?.({ isPending: rule.pending !== undefined });
    const absent = rule.pending?.nodes.filter(({ node }) => !nodes.isAlive(node)).map((each) => each.name);
    return rule.pending?.change === "disable"
      ? { ...rule, problem: describeUnreachable(absent) ?? rule.problem }
      : rule;
  }

  /** Adds each rule's sentence and warnings. They draw only on the devices and rules that the user may see. */
  async described(rules: readonly Rule[], { requester }: CallContext): Promise<Rule[]> {
    const { devices, nodes, rights } = this.#components;
    const device = (name: string) =>
      requester.refusal(rights.seeing(name)) === undefined ? devices.get(name) : undefined;
    const warnings = await this.#warnings.ofSaved(
      rules.map(({ name }) => name),
      requester,
    );
    return rules.map((rule, index) => ({
      ...rule,
      ...warningsField(warnings[index]),
      text: describeRule(rule, { device, node: (id) => nodes.nameOf(id) }),
    }));
  }

  /** Of a rule with several nodes, it leaves out those that do not answer. */
  async explain(name: string, call: CallContext): Promise<Explanation> {
    const { calls, changes, nodes } = this.#components;
    const state = changes.stateOf(name);
    const copies = this.#find(state);
    const lead = leadOf(copies[0].spec, copies[0].node);
    const results = await Promise.allSettled(
      copies
        .toSorted((one, other) => Number(other.node === lead) - Number(one.node === lead))
        .map(async ({ node }) => {
          const nodeName = nodes.nameOf(node);
          const explanation = await calls.call(
            messages.explainAtNode,
            { node, name },
            copies.length > 1 ? briefly(call) : call,
          );
          return { explanation, nodeName, outcomes: explanation.outcomes };
        }),
    );
    const answers = results.flatMap((result) => (result.status === "fulfilled" ? result.value : []));
    if (answers[0] === undefined) throw results.find((result) => result.status === "rejected")?.reason;
    const [warnings] = await this.#warnings.ofSaved([name], call.requester);
    const explanation = { ...answers[0].explanation, ...warningsField(warnings) };
    return answers.length === 1 ? explanation : { ...explanation, outcomes: mergeOutcomes(answers) };
  }

  /** @throws MeshError as saving the rule would, except about its name and its jobs */
  async preview(request: RuleRequest, call: CallContext): Promise<Explanation> {
    const spec = await this.editor.checked(request, call);
    const explanation = await (await import("./explain.ts")).explain(this.#components, spec);
    return { ...explanation, ...warningsField(await this.#warnings.ofDraft(spec, call.requester)) };
  }

  /** Of two rules with the same name, one whose node answers is preferred. */
  #find(state: RuleState): Copies {
    const found = groupCopies(copiesOf(state));
    return found.find(([{ node }]) => this.#components.nodes.isAlive(node)) ?? found[0] ?? copiesOf(state);
  }

  /** A node with a full card disables a rule, but cannot report that in its document. So it is asked. */
  async #withUnreportedDisabling(state: RuleState, ask: Ask): Promise<RuleState> {
    if (state.change?.action !== "disable") return state;
    const hasDisabled = await Promise.all(
      state.waiting.map(async ({ node, state: status }) => {
        if (status !== "pending" || !this.#components.nodes.isAlive(node)) return false;
        const rules = await ask(node).catch(() => []);
        return rules.some((rule) => rule?.name === state.name && !rule.enabled);
      }),
    );
    return { ...state, waiting: state.waiting.filter((_each, index) => !hasDisabled[index]) };
  }

  async #viewOf(reported: RuleState, copies: Copies, ask: Ask): Promise<Rule> {
    const { nodes } = this.#components;
    const state = await this.#withUnreportedDisabling(reported, ask);
    const pending = pendingOf(nodes, state);
    const shareView = async (copy: PlacedRule) => ({
      node: copy.node,
      followsZone: copy.followsZone === true,
      rule: this.#whileWaiting(state, copy) ?? (await this.#withStatus(copy, ask(copy.node))),
    });
    const [latest, ...others] = copies;
    const views = await Promise.all([shareView(latest), ...others.map(shareView)]);
    const rule = isShared(copies) ? mergeViews(views, nodes) : views[0].rule;
    const hasFailed = state.waiting.some((each) => each.state === "failed");
    return {
      ...rule,
      ...((hasFailed || this.#hasMoved(latest)) && { needsSaving: true }),
      ...(hasFailed && pending && { status: "failing", problem: describePending(pending).slice(0, 1_000) }),
      ...(pending && { pending }),
    };
  }

  /** Undefined if the copy's node has applied the latest change. */
  #whileWaiting({ waiting }: RuleState, copy: PlacedRule): Rule | undefined {
    const { nodes } = this.#components;
    const status = waiting.find(({ node }) => node === copy.node);
    if (status === undefined) return undefined;
    if (status.state === "failed") return this.#unasked(copy, "failing", status.problem);
    const why = nodes.isAlive(copy.node) ? "has not applied the change yet" : "is down";
    return this.#unasked(copy, "unknown", `${nodes.nameOf(copy.node)} ${why}`);
  }

  #deletionOf(state: RuleState): Rule | undefined {
    const pending = pendingOf(this.#components.nodes, state);
    for (const { node } of state.waiting) {
      const copy = publishedAt(this.#components, node, state.name);
      if (copy === undefined || pending === undefined) continue;
      return { ...this.#unasked({ ...copy, node }, "unknown", describePending(pending)), pending };
    }
    return undefined;
  }

  #unasked(copy: PlacedRule, status: Rule["status"], problem: string): Rule {
    return viewOf(copy, this.#components.timeZone(), {
      status,
      problem: problem.slice(0, 1_000),
      activity: null,
      lastFiredAt: null,
    });
  }

  #hasMoved({ spec }: PlacedRule): boolean {
    const { devices } = this.#components;
    return (spec.placement?.shares ?? []).some(({ node, outputs }) =>
      outputs.some((output) => (devices.get(output)?.node ?? node) !== node),
    );
  }

  async #withStatus(copy: PlacedRule, answer: Promise<readonly (Rule | null)[]>): Promise<Rule> {
    const { nodes } = this.#components;
    const name = nodes.nameOf(copy.node);
    const published = (status: Rule["status"], problem: string) => this.#unasked(copy, status, problem);
    try {
      const rule = (await answer).find((each) => each?.name === copy.spec.name);
      const lost = `${name} does not have this rule. Save it again, or delete it`;
      return rule ?? { ...published("suspended", lost), needsSaving: true };
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      if (copy.spec.placement !== undefined && !nodes.isAlive(copy.node))
        return published(
          "unknown",
          `${name} is down${copy.spec.enabled ? "" : ", and may run its share until it is back"}`,
        );
      const what = isUnanswered(error) ? `${name} is not responding` : `Could not ask ${name}`;
      return published("unknown", `${what}: ${errorMessage(error)}`);
    }
  }
}

function warningsField(warnings: RuleWarning[] = []): Pick<Rule, "warnings"> {
  return warnings.length === 0 ? {} : { warnings };
}
