import { canonicalJson } from "@pi-controller/document";
import { signRecord } from "@pi-controller/feature/signing";
import { followsAfterSave } from "@pi-controller/feature/zone-followers";
import { type CallContext, demand, hasCapability, requireCapability } from "@pi-controller/procedures";
import { errorMessage } from "@pi-controller/runtime";
import { type ErrorCode, fieldError, MeshError, type NodeId, problemText } from "@pi-controller/schema";
import { placeProblems } from "./check-condition.ts";
import { checkFormulas, checkRule } from "./check-rule.ts";
import {
  devicesOf,
  type Explanation,
  type Rule,
  type RuleRequest,
  type RuleSpec,
  type RuleWarning,
  ruleWithTimeZone,
  specOf,
  timeZoneOfRule,
  triggersOf,
  withOnStale,
} from "./contract/index.ts";
import { describeRule, describeUnreachable } from "./describe.ts";
import { mergeOutcomes, mergeViews } from "./merge.ts";
import * as messages from "./messages.ts";
import { awaitDocument, awaitSequence, briefly, hasCode } from "./node-calls.ts";
import type { RulesComponents } from "./ports.ts";
import {
  type Copies,
  currentSpec,
  groupCopies,
  isShared,
  type PlacedRule,
  type PlacedSpec,
  publishedRules,
  rulesCollection,
  viewOf,
} from "./published.ts";
import { demandEffects, deviceOfRule, mayDeleteWithoutGrants } from "./rights.ts";
import { requirePublishable, requireRoom } from "./room.ts";
import { SharedRules } from "./shared-rules.ts";
import { divide, leadOf } from "./shares.ts";
import { digestOf } from "./signature.ts";
import { MeshWarnings } from "./warnings/mesh-warnings.ts";

const NO_ANSWER: readonly ErrorCode[] = ["UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"];

/** One for each node of a rule, beginning with its lead. */
type Submissions = readonly [messages.Submission, ...messages.Submission[]];

/** Serves users' requests at the node that they are connected to: only that node can sign for them. */
export class Registry {
  readonly #components: RulesComponents;
  readonly #shared: SharedRules;
  readonly #warnings: MeshWarnings;

  constructor(components: RulesComponents) {
    this.#components = components;
    this.#shared = new SharedRules(components);
    this.#warnings = new MeshWarnings(components);
  }

  async list(device: string | undefined, call: CallContext): Promise<Rule[]> {
    const isWanted = (spec: RuleSpec): boolean =>
      device === undefined ||
      (spec.kind === "sequence" && spec.name === device) ||
      devicesOf(spec).includes(device);
    const wanted = this.#all().filter((copies) => copies.some(({ spec }) => isWanted(spec)));
    const rules = await this.#viewsOf(wanted, (node) =>
      this.#components.calls.call(messages.listAtNode, { node }, briefly(call)),
    );
    return rules.sort((one, other) => one.name.localeCompare(other.name));
  }

  async get(name: string, call: CallContext): Promise<Rule> {
    const [rule] = await this.#viewsOf([this.#find(name)], async (node) => [
      await this.#components.calls.call(messages.getAtNode, { node, name }, briefly(call)),
    ]);
    if (rule === undefined) throw notFound(name);
    return rule;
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
    const { calls, nodes } = this.#components;
    const copies = this.#find(name);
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
    const spec = ruleWithTimeZone(request, () => this.#meshTimeZone());
    await this.#check(spec, call);
    const explanation = await (await import("./explain.ts")).explain(this.#components, spec);
    return { ...explanation, ...warningsField(await this.#warnings.ofDraft(spec, call.requester)) };
  }

  async create(request: RuleRequest, call: CallContext): Promise<Rule> {
    call.tell?.({ target: request.name });
    const spec = ruleWithTimeZone(request, () => this.#meshTimeZone());
    if (publishedRules(this.#components).some((rule) => rule.spec.name === spec.name))
      throw new MeshError("ALREADY_EXISTS", `There is already a rule named ${spec.name}`);
    const signed = await this.#checkAndSign(spec, this.#components.nodes.self, call);
    const submissions = this.#withZoneChoice(signed, request);
    const rule =
      submissions.length > 1
        ? await this.#shared.save(submissions, [], call)
        : await this.#synced(await this.#components.calls.call(messages.addAtNode, submissions[0], call));
    await awaitSequence(this.#components, rule);
    return rule;
  }

  /** A rule whose outputs are now on other nodes moves there. */
  async update(request: RuleRequest, call: CallContext): Promise<Rule> {
    const device = deviceOfRule(this.#components, request.name);
    const rule = await this.#replace(request, call);
    const keepsDevice = (device === rule.name ? rule.kind : rule.thermostat) !== undefined;
    if (device !== undefined && !keepsDevice) await this.#components.endGrants?.("devices", device);
    await awaitSequence(this.#components, rule);
    return rule;
  }

  async #replace(request: RuleRequest, call: CallContext): Promise<Rule> {
    const { calls } = this.#components;
    const { name } = request;
    const copies = this.#find(name);
    const [{ node: from }] = copies;
    const before = currentSpec(copies[0], this.#components.timeZone());
    if (call.isFromOlderClient === true) checkNothingDropped(before, request);
    const spec = ruleWithTimeZone(request, () => timeZoneOfRule(before) ?? this.#meshTimeZone());
    this.#demandControl(copies, call, spec);
    const submissions = this.#withZoneChoice(await this.#checkAndSign(spec, from, call), request, copies[0]);
    if (submissions.length > 1 || isShared(copies)) return this.#shared.save(submissions, copies, call);
    const [{ node }] = submissions;
    const saved = await calls.call(messages.replaceAtNode, submissions[0], call);
    if (node === from) return this.#synced(saved);
    try {
      await calls.call(messages.releaseAtNode, { node: from, name }, call);
    } catch (error) {
      // After a timeout the old copy may be gone, and two copies are better than none.
      if (!hasCode(error, "DEADLINE_EXCEEDED"))
        await calls.call(messages.releaseAtNode, { node, name }, call);
      throw error;
    }
    await awaitDocument(this.#components, { node: from, name }, undefined);
    return this.#synced(saved);
  }

  /**
   * Signs the copy that the rule's own node holds, because any member could have written the one in the document. Any other
   * node that it would run on must hold the same, so that no node can choose what another runs.
   */
  async enable(name: string, call: CallContext): Promise<Rule> {
    const { calls, devices, nodes } = this.#components;
    const definitionAt = async (node: NodeId): Promise<RuleSpec> => ({
      ...specOf(await calls.call(messages.definitionAtNode, { node, name }, call)),
      name,
      enabled: true,
    });
    const [{ node: source }] = this.#find(name);
    const spec = await definitionAt(source);
    const others = divide(spec, devices, source).filter(({ node }) => node !== source);
    for (const { node } of others) {
      const theirs = await definitionAt(node).catch((error: unknown) => {
        if (!hasCode(error, "NOT_FOUND")) throw error;
      });
      if (theirs === undefined || canonicalJson(withOnStale(theirs)) !== canonicalJson(withOnStale(spec)))
        throw new MeshError(
          "FAILED_PRECONDITION",
          `${nodes.nameOf(node)} does not have this version of the rule. Check the rule, and save it as enabled`,
        );
    }
    return this.update(spec, call);
  }

  /** Signs a rule again as the caller. A node ignores that unless it has exactly this rule. */
  async renew(spec: PlacedSpec, holders: readonly NodeId[], call: CallContext): Promise<void> {
    if (holders[0] === undefined) return;
    const submissions = await this.#sign(spec, holders[0], call);
    const results = await Promise.allSettled(
      submissions
        .filter(({ node }) => holders.includes(node))
        .map(async (submission) => {
          const { revision } = await this.#components.calls.call(messages.renewAtNode, submission, call);
          await awaitDocument(this.#components, submission, revision);
        }),
    );
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }

  async disable(name: string, call: CallContext): Promise<Rule> {
    const copies = this.#find(name);
    const [{ node }] = copies;
    this.#demandControl(copies, call);
    if (!isShared(copies))
      return this.#synced(await this.#components.calls.call(messages.disableAtNode, { node, name }, call));
    await this.#shared.withdraw("disable", copies, call);
    // Not `get`, because the user may lack the right to that.
    const [latest] = this.#find(name);
    const { nodes } = this.#components;
    const down = copies.filter((copy) => !nodes.isAlive(copy.node)).map((copy) => nodes.nameOf(copy.node));
    return viewOf(latest, this.#components.timeZone(), {
      status: "disabled",
      problem: describeUnreachable(down),
      activity: null,
      lastFiredAt: null,
    });
  }

  async delete(name: string, call: CallContext): Promise<void> {
    const { endGrants, nodes } = this.#components;
    const copies = this.#find(name);
    const device = deviceOfRule(this.#components, name);
    // A node that is down checks the deletion when it is back, and by then a right for this name alone has ended.
    if (isShared(copies) && copies.some(({ node }) => !nodes.isAlive(node)))
      demand(call.requester, { verb: "delete", resource: "rules" });
    this.#demandControl(copies, call);
    const end = async (): Promise<void> => {
      await endGrants?.("rules", name);
      if (device !== undefined) await endGrants?.("devices", device);
    };
    // Grants end first, so that a crash cannot leave them behind, unless the deletion would then fail.
    const endsFirst =
      (isShared(copies) || nodes.isAlive(copies[0].node)) &&
      copies.every(({ spec }) => mayDeleteWithoutGrants(this.#components, call.requester, spec));
    if (endsFirst) await end();
    await this.#delete(copies, call);
    if (!endsFirst) await end();
  }

  /** Deletes only these nodes' copies, so that removing a forged copy leaves the genuine rule alone. */
  async deleteAt(name: string, holders: readonly NodeId[], call: CallContext): Promise<void> {
    const [first, ...others] = publishedRules(this.#components).filter(
      ({ node, spec }) => spec.name === name && holders.includes(node),
    );
    if (first !== undefined) await this.#delete([first, ...others], call, (node) => holders.includes(node));
  }

  async #delete(copies: Copies, call: CallContext, isAffected?: (node: NodeId) => boolean): Promise<void> {
    this.#demandControl(copies, call);
    if (isShared(copies)) return this.#shared.withdraw("delete", copies, call, isAffected);
    const target = { node: copies[0].node, name: copies[0].spec.name };
    await this.#components.calls.call(messages.deleteAtNode, target, call);
    await awaitDocument(this.#components, target, undefined);
  }

  #demandControl(copies: Copies, { requester }: CallContext, after?: RuleSpec): void {
    for (const { signed, spec: before } of copies)
      demandEffects(this.#components, requester, { before, after, signature: signed?.signature });
  }

  #all(): Copies[] {
    return groupCopies(publishedRules(this.#components));
  }

  /** Both sides of a split mesh may have used the name. A node that answers is preferred. */
  #find(name: string): Copies {
    const found = this.#all().filter(([{ spec }]) => spec.name === name);
    const copies = found.find(([{ node }]) => this.#components.nodes.isAlive(node)) ?? found[0];
    if (copies === undefined) throw notFound(name);
    return copies;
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

  /** Marks a rule that follows the mesh's zone. All its nodes must be able to, or their shares would run hours apart. */
  #withZoneChoice(submissions: Submissions, request: RuleRequest, earlier?: PlacedRule): Submissions {
    const { membership, timeZone } = this.#components;
    if (triggersOf(request).every(({ type }) => type !== "time")) return submissions;
    if (submissions.some(({ node }) => !hasCapability(membership, node, "rules-follow-zone")))
      return submissions;
    const zones = {
      named: timeZoneOfRule(request),
      before: earlier && timeZoneOfRule(currentSpec(earlier, timeZone())),
      wasFollowing: earlier?.followsZone === true,
    };
    if (!followsAfterSave(zones, timeZone())) return submissions;
    const [lead, ...others] = submissions;
    const mark = (submission: messages.Submission): messages.Submission => ({
      ...submission,
      followsZone: true,
    });
    return [mark(lead), ...others.map(mark)];
  }

  /** @param fallback the node for a rule that names neither a node nor a device */
  async #checkAndSign(spec: RuleSpec, fallback: NodeId, call: CallContext): Promise<Submissions> {
    const { devices, membership, newId } = this.#components;
    await this.#check(spec, call);
    const shares = divide(spec, devices, fallback);
    const [{ node }] = shares;
    for (const when of triggersOf(spec)) {
      const button = when.type === "change" && when.press !== undefined && devices.get(when.device);
      if (button)
        requireCapability(membership, button.node, {
          capability: "features-0.3",
          to: "tell short, long and double presses apart",
        });
    }
    if (shares.length > 1)
      return this.#sign({ ...spec, placement: { version: newId(), shares } }, node, call);
    return this.#sign(spec, node, call);
  }

  async #check(spec: RuleSpec, call: CallContext): Promise<void> {
    // Rights come first, so that the other errors tell nothing about devices that the user may not see.
    demandEffects(this.#components, call.requester, { after: spec });
    await checkFormulas(this.#components.devices, spec);
    checkRule(
      this.#components,
      spec,
      publishedRules(this.#components).map((rule) => rule.spec),
    );
    const { location, timeZone } = this.#components;
    const fields = [
      ...placeProblems(spec, { location: location() !== undefined, timeZone: timeZone() !== undefined }),
    ];
    if (fields.length > 0)
      throw new MeshError("INVALID_ARGUMENT", `Invalid rule: ${problemText(fields)}`, { fields });
  }

  /** All nodes of a rule get the same signature, and only its lead gets the grants. @param holder one of its nodes */
  async #sign(spec: PlacedSpec, holder: NodeId, call: CallContext): Promise<Submissions> {
    const lead = leadOf(spec, holder);
    for (const { node } of spec.placement?.shares ?? [{ node: holder }])
      requireRoom(this.#components.documents.node(node).collection(rulesCollection).all(), spec);
    const text = JSON.stringify(spec);
    const jobGrants = await this.#jobGrants(spec, lead, call);
    const signed = { name: spec.name, text, signature: await signRecord(call, digestOf(lead, text)) };
    requirePublishable({ ...signed, jobGrants });
    const others = spec.placement?.shares.slice(1) ?? [];
    return [
      { ...signed, node: lead, jobGrants },
      ...others.map(({ node }) => ({ ...signed, node, jobGrants: {} })),
    ];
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

  /** @param ask is called once for each node */
  async #viewsOf(
    rules: readonly Copies[],
    ask: (node: NodeId) => Promise<readonly (Rule | null)[]>,
  ): Promise<Rule[]> {
    const answers = new Map<NodeId, Promise<readonly (Rule | null)[]>>();
    const shareView = async (copy: PlacedRule) => {
      const answer = answers.get(copy.node) ?? ask(copy.node);
      answers.set(copy.node, answer);
      return { node: copy.node, rule: await this.#withStatus(copy, answer) };
    };
    return Promise.all(
      rules.map(async (copies) => {
        const [latest, ...others] = copies;
        const views = await Promise.all([shareView(latest), ...others.map(shareView)]);
        if (!isShared(copies)) return views[0].rule;
        const rule = mergeViews(views, this.#components.nodes);
        return this.#hasMoved(latest) ? { ...rule, needsSaving: true } : rule;
      }),
    );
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
    const published = (status: Rule["status"], problem: string): Rule =>
      viewOf(copy, this.#components.timeZone(), {
        status,
        problem: problem.slice(0, 1_000),
        activity: null,
        lastFiredAt: null,
      });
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
      const what = NO_ANSWER.includes(error.code) ? `${name} is not responding` : `Could not ask ${name}`;
      return published("unknown", `${what}: ${errorMessage(error)}`);
    }
  }

  async #synced({ revision, rule }: messages.Saved): Promise<Rule> {
    await awaitDocument(this.#components, { node: rule.runsOn, name: rule.name }, revision);
    return rule;
  }
}

function warningsField(warnings: RuleWarning[] = []): Pick<Rule, "warnings"> {
  return warnings.length === 0 ? {} : { warnings };
}

/** A client of 0.2.0 drops these fields from a rule that it reads. @throws MeshError FAILED_PRECONDITION */
function checkNothingDropped(before: RuleSpec, request: RuleRequest): void {
  const dropped = (["block", "orWhen", "remindEverySeconds"] as const).find(
    (field) => before[field] !== undefined && request[field] === undefined,
  );
  if (dropped === undefined) return;
  const message = `Saving ${before.name} with an older client would remove its ${dropped}. Upgrade the client, or use the page`;
  throw new MeshError("FAILED_PRECONDITION", message, { manual: "reference/mixed-versions#earlier-clients" });
}

function notFound(name: string): MeshError {
  return new MeshError("NOT_FOUND", `There is no rule named ${name}`);
}
