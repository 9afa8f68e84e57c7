import { signRecord } from "@pi-controller/feature/signing";
import { type CallContext, demand } from "@pi-controller/procedures";
import { errorMessage, sleepUntilWoken } from "@pi-controller/runtime";
import { type ErrorCode, fieldError, MeshError, type NodeId, problemText } from "@pi-controller/schema";
import { placeProblems } from "./check-condition.ts";
import { checkRule } from "./check-rule.ts";
import {
  devicesOf,
  type Explanation,
  isBasicRule,
  type Rule,
  type RuleRequest,
  type RuleSpec,
  ruleWithTimeZone,
  specOf,
  timeZoneOfRule,
} from "./contract/index.ts";
import * as messages from "./messages.ts";
import type { RulesComponents } from "./ports.ts";
import { type PlacedRule, publishedRules, rulesCollection, viewOf } from "./published.ts";
import { rightsOf } from "./rights.ts";
import { digestOf } from "./signature.ts";

const NO_ANSWER: readonly ErrorCode[] = ["UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"];

const ANSWER_WITHIN_MS = 3_000;
const SYNC_WITHIN_MS = 2_000;

/** Serves users' requests at the node that they are connected to: only that node can sign for them. */
export class Registry {
  readonly #components: RulesComponents;

  constructor(components: RulesComponents) {
    this.#components = components;
  }

  async list(device: string | undefined, call: CallContext): Promise<Rule[]> {
    const isWanted = (spec: RuleSpec): boolean => device === undefined || devicesOf(spec).includes(device);
    const wanted = publishedRules(this.#components).filter(({ spec }) => isWanted(spec));
    const rules = await Promise.all(
      [...Map.groupBy(wanted, ({ node }) => node)].map(([node, published]) =>
        this.#withStatus(node, published, () => this.#listAt(node, briefly(call))),
      ),
    );
    return rules.flat().sort((one, other) => one.name.localeCompare(other.name));
  }

  async get(name: string, call: CallContext): Promise<Rule> {
    const published = this.#find(name);
    const { node } = published;
    const [rule] = await this.#withStatus(node, [published], async () => [
      await this.#components.calls.call(messages.getAtNode, { node, name }, briefly(call)),
    ]);
    if (rule === undefined) throw notFound(name);
    return rule;
  }

  async explain(name: string, call: CallContext): Promise<Explanation> {
    const { node } = this.#find(name);
    return this.#components.calls
      .call(messages.explainAtNode, { node, name }, call)
      .catch((error: unknown) => {
        throw hasCode(error, "UNIMPLEMENTED") ? this.#tooOld(node, "explain its rules") : error;
      });
  }

  /** @throws MeshError as saving the rule would, except about its name and its jobs */
  async preview(request: RuleRequest, call: CallContext): Promise<Explanation> {
    const spec = ruleWithTimeZone(request, () => this.#meshTimeZone());
    this.#check(spec, this.#nodeFor(spec, this.#components.nodes.self), call);
    return (await import("./explain.ts")).explain(this.#components, spec);
  }

  async create(request: RuleRequest, call: CallContext): Promise<Rule> {
    call.tell?.({ target: request.name });
    const spec = ruleWithTimeZone(request, () => this.#meshTimeZone());
    if (publishedRules(this.#components).some((rule) => rule.spec.name === spec.name))
      throw new MeshError("ALREADY_EXISTS", `There is already a rule named ${spec.name}`);
    const node = this.#nodeFor(spec, this.#components.nodes.self);
    const submission = await this.#checkAndSign(spec, node, call);
    return this.#synced(await this.#components.calls.call(messages.addAtNode, submission, call));
  }

  /** A rule whose outputs are now on another node moves there. */
  async update(request: RuleRequest, call: CallContext): Promise<Rule> {
    const { calls } = this.#components;
    const { name } = request;
    const { node: from, spec: before } = this.#find(name);
    const spec = ruleWithTimeZone(request, () => timeZoneOfRule(before) ?? this.#meshTimeZone());
    const node = this.#nodeFor(spec, from);
    const submission = await this.#checkAndSign(spec, node, call);
    const saved = await calls.call(messages.replaceAtNode, submission, call);
    if (node === from) return this.#synced(saved);
    try {
      await calls.call(messages.releaseAtNode, { node: from, name }, call);
    } catch (error) {
      // After a timeout the old copy may be gone, and two copies are better than none.
      if (!(error instanceof MeshError && error.code === "DEADLINE_EXCEEDED"))
        await calls.call(messages.releaseAtNode, { node, name }, call);
      throw error;
    }
    await this.#awaitDocument(from, name, undefined);
    return this.#synced(saved);
  }

  /** Signs the copy that the rule's own node holds, because any member could have written the one in the document. */
  async enable(name: string, call: CallContext): Promise<Rule> {
    const { node } = this.#find(name);
    const rule = await this.#components.calls.call(messages.definitionAtNode, { node, name }, call);
    return this.update({ ...specOf(rule), name, enabled: true }, call);
  }

  /** Signs a rule again as the caller. Its node ignores that unless it has exactly this rule. */
  async renew(spec: RuleSpec, node: NodeId, call: CallContext): Promise<void> {
    const submission = await this.#sign(spec, node, call);
    await this.#synced(await this.#components.calls.call(messages.renewAtNode, submission, call));
  }

  async disable(name: string, call: CallContext): Promise<Rule> {
    const { node } = this.#find(name);
    return this.#synced(await this.#components.calls.call(messages.disableAtNode, { node, name }, call));
  }

  async delete(name: string, call: CallContext, node: NodeId = this.#find(name).node): Promise<void> {
    await this.#components.calls.call(messages.deleteAtNode, { node, name }, call);
    await this.#awaitDocument(node, name, undefined);
  }

  /** Both sides of a split mesh may have used the name. A node that answers is preferred. */
  #find(name: string): PlacedRule {
    const found = publishedRules(this.#components).filter(({ spec }) => spec.name === name);
    const rule = found.find(({ node }) => this.#components.nodes.isAlive(node)) ?? found[0];
    if (rule === undefined) throw notFound(name);
    return rule;
  }

  #meshTimeZone(): string {
    const timeZone = this.#components.timeZone();
    if (timeZone !== undefined) return timeZone;
    throw fieldError(
      "Invalid rule: when.timeZone",
      "when.timeZone",
      "is required, because the mesh has no time zone",
    );
  }

  #nodeFor(spec: RuleSpec, fallback: NodeId): NodeId {
    const [device] = devicesOf(spec);
    return (
      spec.node ?? (device === undefined ? undefined : this.#components.devices.get(device)?.node) ?? fallback
    );
  }

  #listAt(node: NodeId, call: CallContext): Promise<Rule[]> {
    const { calls } = this.#components;
    return calls.call(messages.listAtNode, { node }, call).catch((error: unknown) => {
      if (!hasCode(error, "UNIMPLEMENTED")) throw error;
      return calls.call(messages.listBasicAtNode, { node }, call);
    });
  }

  #tooOld(node: NodeId, what: string): MeshError {
    return new MeshError(
      "FAILED_PRECONDITION",
      `${this.#components.nodes.nameOf(node)} runs an older version, which cannot ${what}. Update it first`,
    );
  }

  async #checkAndSign(spec: RuleSpec, node: NodeId, call: CallContext): Promise<messages.Submission> {
    this.#check(spec, node, call);
    if (!isBasicRule(spec) && node !== this.#components.nodes.self) {
      // An older node would only complain about unknown fields. Any other error shows when the rule is sent.
      await this.#components.calls
        .call(messages.listAtNode, { node }, briefly(call))
        .catch((error: unknown) => {
          if (hasCode(error, "UNIMPLEMENTED")) throw this.#tooOld(node, "run conditions, waits or sun times");
        });
    }
    return this.#sign(spec, node, call);
  }

  #check(spec: RuleSpec, node: NodeId, call: CallContext): void {
    // Rights come first, so that the other errors tell nothing about devices that the user may not see.
    for (const access of rightsOf(spec, this.#components.rights)) demand(call.requester, access);
    checkRule(
      this.#components,
      spec,
      node,
      publishedRules(this.#components).map((rule) => rule.spec),
    );
    const { location, timeZone } = this.#components;
    const fields = [
      ...placeProblems(spec, { location: location() !== undefined, timeZone: timeZone() !== undefined }),
    ];
    if (fields.length > 0)
      throw new MeshError("INVALID_ARGUMENT", `Invalid rule: ${problemText(fields)}`, { fields });
  }

  async #sign(spec: RuleSpec, node: NodeId, call: CallContext): Promise<messages.Submission> {
    const text = JSON.stringify(spec);
    const jobGrants = await this.#jobGrants(spec, node, call);
    return {
      node,
      name: spec.name,
      text,
      jobGrants,
      signature: await signRecord(call, digestOf(node, text)),
    };
  }

  async #jobGrants(
    { actions = [] }: RuleSpec,
    node: NodeId,
    call: CallContext,
  ): Promise<Record<string, string>> {
    const grants: Record<string, string> = {};
    for (const [index, action] of actions.entries()) {
      if (action.type !== "job") continue;
      grants[action.job] = await this.#components.jobs
        .grant(action.job, node, call)
        .catch((error: unknown) => {
          const isAboutJob =
            error instanceof MeshError && ["NOT_FOUND", "FAILED_PRECONDITION"].includes(error.code);
          throw isAboutJob ? fieldError("Invalid rule", `actions[${index}].job`, error.message) : error;
        });
    }
    return grants;
  }

  async #withStatus(
    node: NodeId,
    published: readonly PlacedRule[],
    ask: () => Promise<readonly (Rule | null)[]>,
  ): Promise<Rule[]> {
    const name = this.#components.nodes.nameOf(node);
    const unknown = (rule: PlacedRule, problem: string): Rule =>
      viewOf(rule, {
        status: "unknown",
        problem: problem.slice(0, 1_000),
        activity: null,
        lastFiredAt: null,
      });
    try {
      const answered = new Map((await ask()).map((rule) => [rule?.name, rule]));
      return published.map((rule) => {
        const lost = `${name} does not have this rule. Save it again, or delete it`;
        return answered.get(rule.spec.name) ?? { ...unknown(rule, lost), status: "suspended" };
      });
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      const what = NO_ANSWER.includes(error.code) ? `${name} is not responding` : `Could not ask ${name}`;
      return published.map((rule) => unknown(rule, `${what}: ${errorMessage(error)}`));
    }
  }

  async #synced({ revision, rule }: messages.Saved): Promise<Rule> {
    await this.#awaitDocument(rule.runsOn, rule.name, revision);
    return rule;
  }

  /** Gives a change a moment to arrive here, so that the user's next request sees it. */
  async #awaitDocument(node: NodeId, name: string, revision: string | undefined): Promise<void> {
    const { clock, documents } = this.#components;
    const records = documents.node(node).collection(rulesCollection);
    const hasArrived = (): boolean => records.get(name)?.revision === revision;
    if (hasArrived()) return;
    await sleepUntilWoken(clock, SYNC_WITHIN_MS, (wake) =>
      records.observe(() => void (hasArrived() && wake())),
    );
  }
}

function hasCode(error: unknown, code: ErrorCode): boolean {
  return error instanceof MeshError && error.code === code;
}

function briefly(call: CallContext): CallContext {
  return { ...call, timeoutMs: Math.min(call.timeoutMs, ANSWER_WITHIN_MS) };
}

function notFound(name: string): MeshError {
  return new MeshError("NOT_FOUND", `There is no rule named ${name}`);
}
