import { canonicalJson } from "@pi-controller/document";
import { followsAfterSave } from "@pi-controller/feature/zone-followers";
import { type CallContext, demand, endDryRun, requireRevision } from "@pi-controller/procedures";
import { fieldError, MeshError, type NodeId, problemText } from "@pi-controller/schema";
import { NEEDS_PENDING, NODE_DOWN } from "@pi-controller/schema/save-pending";
import { digestOfSpec, fingerprintOf, rightToMake, specOfChange, targetsOf } from "./changes/change.ts";
import { type Answers, Delivery, type Request } from "./changes/delivery.ts";
import { publishedAt, type RuleState } from "./changes/progress.ts";
import type { RuleChanges } from "./changes/rule-changes.ts";
import { placeProblems } from "./check-condition.ts";
import { checkFailsSafe, checkFormulas, checkRule } from "./check-rule.ts";
import {
  devicesOf,
  needsPassword,
  type RuleRequest,
  type RuleSpec,
  rightsToRun,
  ruleWithTimeZone,
  specOf,
  timeZoneOfRule,
  triggersOf,
} from "./contract/index.ts";
import * as messages from "./messages.ts";
import { withOnStale } from "./migrations/old-copies.ts";
import { absentAmong, awaitSequence, briefly, countDown, hasCode, nothingChanged } from "./node-calls.ts";
import type { RulesComponents } from "./ports.ts";
import {
  type ChangedRule,
  type Copies,
  currentSpec,
  isShared,
  latestFirst,
  type PlacedRule,
  type PlacedSpec,
  withoutPlacement,
} from "./published.ts";
import { demandEffects, deviceOfRule, mayDeleteWithoutGrants } from "./rights.ts";
import { divide, nodesWatchedBy } from "./shares.ts";
import { signRule, signText } from "./signing.ts";

export interface EditorComponents extends RulesComponents {
  readonly changes: RuleChanges;
}

interface SaveOptions {
  readonly allowPending?: boolean | undefined;
  readonly password?: string | undefined;
  /** The rule only follows one of its devices, so the password that it was saved with still counts. */
  readonly isConfirmed?: boolean;
  /** The nodes that this request has already found not to answer. */
  readonly absentNodes?: readonly NodeId[];
}

/** Changes rules at the node that the user is connected to: only that node can sign for them. */
export class Editor {
  readonly #components: EditorComponents;

  constructor(components: EditorComponents) {
    this.#components = components;
  }

  /** @throws MeshError as saving the rule would, except about its name and its jobs */
  async checked(request: RuleRequest, call: CallContext, before?: RuleSpec): Promise<RuleSpec> {
    const { changes, devices, location, timeZone } = this.#components;
    const spec = ruleWithTimeZone(request, () => (before && timeZoneOfRule(before)) ?? this.#meshTimeZone());
    // Rights come first, so that the other errors tell nothing about devices that the user may not see.
    demandEffects(this.#components, call.requester, { after: spec });
    await checkFormulas(devices, spec);
    const others = changes.states().flatMap(({ intended }) => intended.map((copy) => copy.spec));
    checkRule(this.#components, spec, others);
    if (call.isCarriedOver !== true) await checkFailsSafe(devices, spec, before);
    const fields = [
      ...placeProblems(spec, { location: location() !== undefined, timeZone: timeZone() !== undefined }),
    ];
    if (fields.length === 0) return spec;
    throw new MeshError("INVALID_ARGUMENT", `Invalid rule: ${problemText(fields)}`, { fields });
  }

  async create(request: RuleRequest, options: SaveOptions, call: CallContext): Promise<Answers> {
    const { name } = request;
    call.tell?.({ target: name });
    const state = this.#components.changes.stateOf(name);
    if (state.intended.length > 0)
      throw new MeshError("ALREADY_EXISTS", `There is already a rule named ${name}`);
    return this.#save(state, request, options, call);
  }

  /** A rule whose outputs are now on other nodes moves there. */
  async update(request: RuleRequest, options: SaveOptions, call: CallContext): Promise<Answers> {
    const device = deviceOfRule(this.#components, request.name);
    const answers = await this.#save(this.#existing(request.name, call), request, options, call);
    const keepsDevice = (device === request.name ? request.kind : request.thermostat) !== undefined;
    if (device !== undefined && !keepsDevice) await this.#components.endGrants?.("devices", device);
    return answers;
  }

  /** Signs only a text that this node has verified, or that the rule's nodes vouch for: any member can write to their documents. */
  async enable(name: string, options: SaveOptions, call: CallContext): Promise<Answers> {
    const { clock, nodes, timeZone } = this.#components;
    const rest = countDown(clock, call);
    const absentNodes = await this.#absentNodesOf(name, call);
    const state = this.#existing(name, call);
    const absent = state.intended.find(({ node }) => absentNodes.includes(node));
    const verified =
      absent !== undefined || state.waiting.length > 0 ? verifiedSpecOf(state, timeZone()) : undefined;
    if (verified === undefined && absent !== undefined) {
      const advice =
        options.allowPending === true ? ". To enable the rule now, check it and save it as enabled" : "";
      throw new MeshError(
        "UNAVAILABLE",
        `${nothingChanged(nodes, absent.node)}${advice}`,
        options.allowPending === true ? NODE_DOWN : NEEDS_PENDING,
      );
    }
    const spec = verified ?? (await this.#definitionOf(copiesOf(state), call));
    return this.update({ ...spec, enabled: true }, { ...options, absentNodes }, rest());
  }

  async disable(name: string, call: CallContext): Promise<Answers> {
    const state = this.#existing(name, call);
    this.#demandControl(state, call);
    const spec = verifiedTextOf(state);
    const { followsZone, nodes: [lead] = [] } = state.change?.rule ?? {};
    // The text is kept, so that the rule can be enabled while its node is off. Without a signature it is still disabled.
    const rule =
      spec && lead !== undefined
        ? await signText({ ...spec, enabled: false }, lead, call).catch(() => undefined)
        : undefined;
    const request = rule && { rule: { ...rule, ...(followsZone && { followsZone }) } };
    return this.#delivery(state, { action: "disable", ...request }, call).withdraw({ allowPending: true });
  }

  async delete(name: string, options: SaveOptions, call: CallContext): Promise<void> {
    const { changes, clock, endGrants, nodes } = this.#components;
    const rest = countDown(clock, call);
    const absentNodes = await this.#absentNodesOf(name, call);
    const isAbsent = ({ node }: PlacedRule): boolean => absentNodes.includes(node);
    const state = this.#toDelete(name, call);
    const device = deviceOfRule(this.#components, name);
    // A node that is down checks the deletion when it is back, and by then a right for this name alone has ended.
    if (state.running.some(isAbsent)) demand(call.requester, { verb: "delete", resource: "rules" });
    this.#demandControl(state, call);
    const copies = [...state.running, ...state.intended];
    // A script takes success to mean that a rule on one node has stopped.
    const allowPending = options.allowPending === true || isShared(copies);
    if (!allowPending && copies[0] !== undefined && copies.every(isAbsent))
      throw new MeshError(
        "UNAVAILABLE",
        `${nothingChanged(nodes, copies[0].node)}. Delete the rule when it is back, or send allowPending`,
        NEEDS_PENDING,
      );
    endDryRun(call);
    const end = async (): Promise<void> => {
      await endGrants?.("rules", name);
      if (device !== undefined) await endGrants?.("devices", device);
    };
    const needsNoGrants = copies.every(({ spec }) =>
      mayDeleteWithoutGrants(this.#components, call.requester, spec),
    );
    const needsRecord = state.waiting.length > 0 || copies.some(isAbsent);
    // Grants end first, so that a crash cannot leave them behind, unless the deletion could then fail.
    const endsFirst = needsNoGrants && !needsRecord && (await this.#wouldBeDeleted(state, call));
    if (endsFirst) await end();
    try {
      await this.#delivery(changes.stateOf(name), { action: "delete" }, rest()).withdraw({
        absentNodes,
        allowPending,
      });
    } catch (error) {
      const isGone = changes.stateOf(name).intended.length === 0;
      if (isGone && needsNoGrants && !endsFirst) await end();
      throw error;
    }
    if (!endsFirst) await end();
    call.tell?.({ isPending: needsRecord && changes.stateOf(name).waiting.length > 0 });
  }

  /** Goes back to what all nodes ran before the pending change. */
  async cancel(name: string, call: CallContext): Promise<void> {
    const state = this.#components.changes.stateOf(name);
    if (state.intended.length + state.waiting.length === 0) throw notFound(name);
    if (state.waiting.length === 0)
      throw new MeshError("FAILED_PRECONDITION", `The rule ${name} has no pending change`);
    const request = await this.#undoing(state, call);
    demand(call.requester, rightToMake({ ...request, name }));
    // No text is signed or checked for `keep`, although it brings a rule back.
    const kept = request.action === "keep" ? this.#awaitedCopies(state) : [];
    for (const { spec } of kept.filter((copy) => copy.spec.enabled))
      for (const access of rightsToRun(spec, this.#components.rights)) demand(call.requester, access);
    // The nodes that have not applied the change keep what they run, so nothing ends there.
    const untouched = state.waiting.map(({ node }) => node);
    const running = state.running.filter(({ node }) => !untouched.includes(node));
    const earlier = specOfChange({ ...request, name });
    this.#demandControl({ running, intended: state.intended }, call, earlier);
    this.#requireDevices(state, earlier === undefined ? kept.map(({ spec }) => spec) : [earlier]);
    await this.#delivery(state, { ...request, isCancellation: true }, call).cancel();
  }

  /** @throws MeshError FAILED_PRECONDITION if going back to the `earlier` texts would bring back the name of a device that is gone */
  #requireDevices({ intended, name }: RuleState, earlier: readonly RuleSpec[]): void {
    const named = intended.flatMap(({ spec }) => devicesOf(spec));
    const missing = earlier
      .flatMap((spec) => devicesOf(spec))
      .find((device) => !named.includes(device) && this.#components.devices.get(device) === undefined);
    if (missing === undefined) return;
    throw new MeshError(
      "FAILED_PRECONDITION",
      `The earlier version of ${name} uses ${missing}, which was renamed or deleted. Undo that change of the device, or save the rule as it should be`,
    );
  }

  #absentNodesOf(name: string, call: CallContext): Promise<NodeId[]> {
    const { running, waiting } = this.#components.changes.stateOf(name);
    const holders = [...running, ...waiting].map(({ node }) => node);
    return absentAmong(this.#components, { name, holders }, call);
  }

  /** False if one of the rule's nodes would refuse its deletion, or cannot tell. */
  async #wouldBeDeleted({ name, running }: RuleState, call: CallContext): Promise<boolean> {
    const checks = running.map(({ node }) =>
      this.#components.calls.call(messages.checkDeleteAtNode, { node, name }, briefly(call)),
    );
    return (await Promise.allSettled(checks)).every(({ status }) => status === "fulfilled");
  }

  async #undoing({ change, name, running, waiting }: RuleState, call: CallContext): Promise<Request> {
    if (change?.earlier === null) return { action: "delete" };
    const { followsZone, nodes: [lead = ""] = [] } = change?.earlierRule ?? {};
    const candidates = [
      { followsZone, node: lead, spec: specOfChange({ name, rule: change?.earlierRule }) },
      ...waiting.map(({ node }) => ({ ...publishedAt(this.#components, node, name), node })),
    ];
    for (const each of candidates) {
      if (each.spec === undefined || digestOfSpec(each.spec) !== change?.earlier) continue;
      const rule = await signRule(this.#components, each.spec, each.node, call);
      return { action: "update", rule: { ...rule, ...(each.followsZone && { followsZone: true }) } };
    }
    const concerned = [...running.map(({ node }) => node), ...Object.keys(change?.replaces ?? {})];
    if (concerned.every((node) => waiting.some((each) => each.node === node))) return { action: "keep" };
    throw new MeshError(
      "FAILED_PRECONDITION",
      "Some of the rule's nodes have applied the change, and its earlier version is not known. Save the rule as it should be",
    );
  }

  async #save(
    state: RuleState,
    request: RuleRequest,
    options: SaveOptions,
    call: CallContext,
  ): Promise<Answers> {
    const { nodes, timeZone } = this.#components;
    const [latest] = latestFirst(state.intended);
    const before = latest && currentSpec(latest, timeZone());
    const spec = await this.checked(request, call, before);
    this.#demandControl(state, call, spec);
    if (needsPassword(spec) && options.isConfirmed !== true) await this.#confirm(options.password, call);
    const signed = await this.#placeAndSign(spec, latest?.node ?? nodes.self, call);
    const rule = this.#followsZone(request, latest) ? { ...signed, followsZone: true as const } : signed;
    const delivery = this.#delivery(
      state,
      { action: latest === undefined ? "create" : "update", rule },
      call,
    );
    const answers = await delivery.save({ ...options, allowPending: options.allowPending === true });
    const atLead = answers.get(rule.nodes[0] ?? "");
    if (atLead) await awaitSequence(this.#components, atLead);
    return answers;
  }

  /** A dry run needs no password, because it changes nothing. */
  async #confirm(password: string | undefined, call: CallContext): Promise<void> {
    const { power } = this.#components;
    if (power === undefined)
      throw new MeshError("UNIMPLEMENTED", "This node cannot restart or shut down nodes");
    if (password !== undefined) await power.confirm(password, call);
    else if (call.isDryRun !== true)
      throw fieldError(
        "Cannot save the rule",
        "password",
        "your password is required, because it restarts or shuts down nodes",
      );
  }

  /** Any other node that the rule would run on must hold the same text, so that no node can choose what another runs. */
  async #definitionOf([{ node: source, spec: published }]: Copies, call: CallContext): Promise<RuleSpec> {
    const { calls, devices, nodes } = this.#components;
    const { name } = published;
    const definitionAt = async (node: NodeId): Promise<RuleSpec> => ({
      ...specOf(await calls.call(messages.definitionAtNode, { node, name }, call)),
      name,
      enabled: true,
    });
    const spec = await definitionAt(source);
    for (const { node } of divide(spec, devices, source).filter((share) => share.node !== source)) {
      const theirs = await definitionAt(node).catch((error: unknown) => {
        if (!hasCode(error, "NOT_FOUND")) throw error;
      });
      if (theirs === undefined || canonicalJson(withOnStale(theirs)) !== canonicalJson(withOnStale(spec)))
        throw new MeshError(
          "FAILED_PRECONDITION",
          `${nodes.nameOf(node)} does not have this version of the rule. Check the rule, and save it as enabled`,
        );
    }
    return spec;
  }

  #delivery(state: RuleState, request: Request, call: CallContext): Delivery {
    return new Delivery(this.#components, state, request, call);
  }

  /** @throws MeshError NOT_FOUND; FAILED_PRECONDITION if the caller has read another revision */
  #existing(name: string, call: CallContext): RuleState {
    const state = this.#components.changes.stateOf(name);
    if (state.intended.length === 0) throw notFound(name);
    requireRevision(revisionOf(state), `The rule ${name}`, call);
    return state;
  }

  /** A pending deletion can be repeated. That takes the same rights, so `running` includes the copies that a withdrawal hides. */
  #toDelete(name: string, call: CallContext): RuleState {
    const state = this.#components.changes.stateOf(name);
    if (state.intended.length > 0 || state.waiting.length === 0) return this.#existing(name, call);
    return { ...state, running: this.#awaitedCopies(state) };
  }

  /** What the nodes that have not applied the latest change have published. */
  #awaitedCopies({ name, waiting }: RuleState): PlacedRule[] {
    return waiting.flatMap(({ node }) => {
      const copy = publishedAt(this.#components, node, name);
      return copy === undefined ? [] : [{ ...copy, node }];
    });
  }

  /** A pending version counts too, so that its block cannot be taken back by somebody who may not end it. */
  #demandControl(
    { intended, running }: Pick<RuleState, "intended" | "running">,
    { requester }: CallContext,
    after?: RuleSpec,
  ): void {
    for (const { signed, spec: before } of new Set([...running, ...intended]))
      demandEffects(this.#components, requester, { before, after, signature: signed?.signature });
    if (after !== undefined) demandEffects(this.#components, requester, { after });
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

  #followsZone(request: RuleRequest, earlier: PlacedRule | undefined): boolean {
    const { timeZone } = this.#components;
    if (triggersOf(request).every(({ type }) => type !== "time")) return false;
    const zones = {
      named: timeZoneOfRule(request),
      before: earlier && timeZoneOfRule(currentSpec(earlier, timeZone())),
      wasFollowing: earlier?.followsZone === true,
    };
    return followsAfterSave(zones, timeZone());
  }

  /** @param fallback the node for a rule that names neither a node nor a device */
  #placeAndSign(spec: RuleSpec, fallback: NodeId, call: CallContext): Promise<ChangedRule> {
    const { devices, newId, nodes } = this.#components;
    const watched = nodesWatchedBy(spec, devices);
    const candidates = [fallback, nodes.self, ...nodes.all().filter((node) => nodes.isAlive(node))];
    const shares = divide(spec, devices, candidates.find((node) => !watched.includes(node)) ?? fallback);
    const placed = shares.length > 1 ? { ...spec, placement: { version: newId(), shares } } : spec;
    return signRule(this.#components, placed, shares[0].node, call);
  }
}

/** For entity tags. It follows the text, so that it also changes with an edit that has left no record, and not when a node applies one. */
export function revisionOf(state: RuleState): string {
  return digestOfSpec(withoutPlacement(copiesOf(state)[0].spec)).slice(0, 16);
}

/** @throws MeshError NOT_FOUND */
export function copiesOf({ intended, name }: Pick<RuleState, "intended" | "name">): Copies {
  const [latest, ...others] = latestFirst(intended);
  if (latest === undefined) throw notFound(name);
  return [latest, ...others];
}

/** The text of the latest change, unless a node has since been given another one without a record. */
export function verifiedTextOf({ change, intended }: RuleState): PlacedSpec | undefined {
  const spec = change && specOfChange(change);
  if (change === undefined || spec === undefined) return undefined;
  const isCurrent = intended.every(
    (copy) => targetsOf(change).includes(copy.node) && fingerprintOf(copy.spec) === fingerprintOf(spec),
  );
  return isCurrent ? spec : undefined;
}

/** Like `verifiedTextOf`, but as users see the rule. */
export function verifiedSpecOf(state: RuleState, meshZone: string | undefined): RuleSpec | undefined {
  const spec = verifiedTextOf(state);
  return spec && withoutPlacement(currentSpec({ ...state.change?.rule, spec }, meshZone));
}

function notFound(name: string): MeshError {
  return new MeshError("NOT_FOUND", `There is no rule named ${name}`);
}
