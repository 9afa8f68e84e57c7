import { isDeepStrictEqual } from "node:util";
import { canonicalJson } from "@pi-controller/document";
import {
  countDown,
  type Delivery,
  type DeliveryOptions,
  explained,
  isStale,
  nothingChanged,
} from "@pi-controller/feature/resources";
import { deleterByName } from "@pi-controller/feature/signing";
import { followsAfterSave } from "@pi-controller/feature/zone-followers";
import { type CallContext, demand, endDryRun, requireRevision } from "@pi-controller/procedures";
import { fieldError, MeshError, type NodeId, problemText } from "@pi-controller/schema";
import { NEEDS_PENDING, NODE_DOWN } from "@pi-controller/schema/save-pending";
import { earlierEdit } from "./cancellation.ts";
import { type Request, requestOf, rightToMake, specOfChange } from "./change.ts";
import { placeProblems } from "./check-condition.ts";
import { checkDeletion } from "./check-deletion.ts";
import { checkFailsSafe, checkFormulas, checkRule } from "./check-rule.ts";
import {
  type ChangedRule,
  devicesOf,
  needsPassword,
  type Rule,
  type RuleEdit,
  type RuleRequest,
  type RuleSpec,
  rightsToRun,
  ruleInTimeZone,
  ruleSchema,
  ruleWithTimeZone,
  specOf,
  timeZoneOfRule,
  triggersOf,
} from "./contract/index.ts";
import * as messages from "./messages.ts";
import { withOnStale } from "./migrations/old-copies.ts";
import { forgetWithdrawals } from "./migrations/withdrawals.ts";
import { awaitSequence, deleteAt, disableAt, hasCode } from "./node-calls.ts";
import type { RulesComponents } from "./ports.ts";
import {
  awaitedCopies,
  copiesOf,
  notFound,
  type RuleState,
  revisionOf,
  verifiedSpecOf,
  verifiedTextOf,
} from "./progress.ts";
import {
  type Copies,
  currentSpec,
  isShared,
  latestFirst,
  type PlacedRule,
  type PlacedSpec,
  withoutPlacement,
} from "./published.ts";
import { requireReviewed } from "./renewal.ts";
import { demandEffects, deviceOfRule, mayDeleteWithoutGrants } from "./rights.ts";
import { requireMeshRoom } from "./room.ts";
import type { RuleChanges } from "./rule-changes.ts";
import { divide, nodesWatchedBy } from "./shares.ts";
import { withGrants } from "./signing.ts";

export interface EditorComponents extends RulesComponents {
  readonly changes: RuleChanges;
}

/** The rule as each node that has applied an edit shows it. */
export type Answers = ReadonlyMap<NodeId, Rule | null>;

interface SaveOptions {
  readonly allowPending?: boolean | undefined;
  readonly password?: string | undefined;
  /** The rule only follows one of its devices, so the password that it was saved with still counts. */
  readonly isConfirmed?: boolean;
  /** The nodes that this request has already found not to answer. */
  readonly absentNodes?: readonly NodeId[];
  /** Set for a renewal. */
  readonly reviewed?: PlacedSpec;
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
    return this.#save(this.#existing(request.name, call), request, options, call);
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
    const { reviewed } = options;
    if (reviewed !== undefined) requireReviewed(state, { reviewed, spec, timeZone: timeZone() });
    // A renewal must not enable a rule that was disabled while its nodes were asked.
    const unchanged = reviewed && { ifMatch: [revisionOf(state)], tell: () => {} };
    return this.update({ ...spec, enabled: true }, { ...options, absentNodes }, { ...rest(), ...unchanged });
  }

  /** Makes the caller the author of a rule that they have reviewed, with an edit that changes nothing else. */
  renew(reviewed: PlacedSpec, call: CallContext): Promise<unknown> {
    const { name } = reviewed;
    demand(call.requester, rightToMake({ action: "update", name }));
    return this.enable(name, { allowPending: true, isConfirmed: true, reviewed }, call);
  }

  async disable(name: string, call: CallContext): Promise<Answers> {
    const state = this.#existing(name, call);
    this.#demandControl(state, call);
    const spec = verifiedTextOf(state);
    const earlier = state.change?.rule;
    // The text is kept, so that the rule can be enabled while its node is off.
    const request = spec &&
      earlier && { rule: { ...earlier, body: { ...earlier.body, enabled: false }, jobGrants: {} } };
    const delivery = this.#delivery(state, { name, action: "disable", ...request }, call, {
      mayWaitFor: () => true,
    });
    const disableOne = (node: NodeId) => disableAt(this.#components, { name, node }, call);
    return delivery.store().then(
      () => answersOf(delivery),
      (error: unknown) =>
        isStale(error) ? this.disable(name, call) : this.#stopWithoutEdit(state, delivery, disableOne, error),
    );
  }

  async delete(name: string, options: SaveOptions, call: CallContext): Promise<void> {
    const { clock, nodes } = this.#components;
    const rest = countDown(clock, call);
    const absentNodes = await this.#absentNodesOf(name, call);
    const isAbsent = ({ node }: PlacedRule): boolean => absentNodes.includes(node);
    const state = this.#toDelete(name, call);
    const device = deviceOfRule(this.#components, name);
    // A node that is down checks the deletion when it is back, and by then the rights for its thermostat have ended.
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
    const mayWaitFor = (node: NodeId) => allowPending || absentNodes.includes(node);
    const delivery = this.#delivery(state, undefined, rest(), { absentNodes, mayWaitFor });
    await delivery.check();
    const isCertain = delivery.absent.size === 0 && (await checkDeletion(this.#components, state, rest()));
    let ending: Promise<void> | undefined;
    const end = () => (ending ??= this.#endGrants(name, device, call));
    // Grants end first, so that a crash cannot leave them behind, unless the deletion could then fail.
    const endsFirst =
      isCertain && copies.every(({ spec }) => mayDeleteWithoutGrants(this.#components, call.requester, spec));
    try {
      await delivery.store(endsFirst ? end : undefined);
    } catch (error) {
      // An edit that was saved meanwhile may have given the rule other nodes.
      if (isStale(error)) return this.delete(name, options, rest());
      if (endsFirst) await end();
      const deleteOne = (node: NodeId) => deleteAt(this.#components, { name, node }, call).then(() => null);
      await this.#stopWithoutEdit(state, delivery, deleteOne, error);
      return end();
    }
    // A stored deletion takes effect sooner or later, even if a node has failed.
    await delivery.send().finally(end);
  }

  /** Goes back to what all nodes ran before the pending change, or from a disabling to the pending edit before it. */
  async cancel(name: string, call: CallContext): Promise<void> {
    const state = this.#components.changes.stateOf(name);
    if (state.intended.length + state.waiting.length === 0) throw notFound(name);
    if (state.waiting.length === 0)
      throw new MeshError("FAILED_PRECONDITION", `The rule ${name} has no pending change`);
    const request = await earlierEdit(this.#components, state, call);
    demand(call.requester, rightToMake(requestOf(name, request)));
    // No text is signed or checked for `keep`, although it brings a rule back.
    const kept = request?.action === "keep" ? awaitedCopies(this.#components, state) : [];
    for (const { spec } of kept.filter((copy) => copy.spec.enabled))
      for (const access of rightsToRun(spec, this.#components.rights)) demand(call.requester, access);
    // The nodes that have not applied the change keep what they run, so nothing ends there.
    const untouched = state.waiting.map(({ node }) => node);
    const running = state.running.filter(({ node }) => !untouched.includes(node));
    const earlier = request && specOfChange(request);
    this.#demandControl({ running, intended: state.intended }, call, earlier);
    this.#requireDevices(state, earlier === undefined ? kept.map(({ spec }) => spec) : [earlier]);
    const delivery = this.#delivery(state, request && { ...request, isCancellation: true }, call, {
      mayWaitFor: () => true,
    });
    await delivery.store();
    await forgetWithdrawals(this.#components, state.change);
    await delivery.send();
  }

  /** Makes an edit from the history or from a conflict as an ordinary one, so that it is checked and placed again. */
  async saveAgain(request: Request, call: CallContext): Promise<unknown> {
    const { action, name, rule } = request;
    const options = { allowPending: true };
    const spec = specOfChange(request);
    if (spec === undefined) {
      demand(call.requester, rightToMake(request));
      if (action === "delete") return this.delete(name, options, call);
      if (action !== "disable") throw new MeshError("FAILED_PRECONDITION", "That change has no text to save");
      endDryRun(call);
      return this.disable(name, call);
    }
    const state = this.#components.changes.stateOf(name);
    const saved = { ...withoutPlacement(spec), enabled: spec.enabled && !isDisabledWithoutEdit(state) };
    const text = rule?.followsZone ? ruleInTimeZone(saved, undefined) : saved;
    const exists = state.intended.length > 0;
    demand(call.requester, rightToMake({ action: exists ? "update" : "create", name }));
    return exists ? this.update(text, options, call) : this.create(text, options, call);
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

  async #endGrants(name: string, device: string | undefined, call: CallContext): Promise<void> {
    await this.#components.endGrants?.("rules", name, deleterByName(call, "rules"));
    if (device !== undefined) await this.#components.endGrants?.("devices", device);
  }

  /** Those of a rule's nodes that are down or do not answer. */
  async #absentNodesOf(name: string, call: CallContext): Promise<NodeId[]> {
    const { changes } = this.#components;
    const { running, waiting } = changes.stateOf(name);
    const holders = [...new Set([...running, ...waiting].map(({ node }) => node))];
    const isAbsent = await Promise.all(holders.map((node) => changes.onNodes.isAbsent(node, call)));
    return holders.filter((_node, index) => isAbsent[index]);
  }

  /**
   * A login that cannot sign, or a disk that takes no edit, must not keep anybody from stopping a rule.
   *
   * @throws the `cause` if a node is down or an earlier change is still pending, because only an edit settles those
   */
  async #stopWithoutEdit(
    { waiting }: RuleState,
    { absent, holders }: Delivery<RuleEdit>,
    stopAt: (node: NodeId) => Promise<Rule | null>,
    cause: unknown,
  ): Promise<Answers> {
    const live = Object.keys(holders).filter((node) => !absent.has(node));
    const stops = live.map(async (node) => [node, await stopAt(node)] as const);
    await Promise.allSettled(stops);
    const answers = new Map(await Promise.all(stops));
    if (absent.size + waiting.length === 0) return answers;
    if (live.length === 0) throw cause;
    const names = live.map((node) => this.#components.nodes.nameOf(node)).join(" and ");
    const rest = absent.size > 0 ? "not on its nodes that are down" : "its earlier change is still pending";
    throw explained(cause, `The rule was stopped on ${names}, but ${rest}`);
  }

  async #save(
    state: RuleState,
    request: RuleRequest,
    options: SaveOptions,
    call: CallContext,
  ): Promise<Answers> {
    const { changes, endGrants, nodes, timeZone } = this.#components;
    const device = deviceOfRule(this.#components, request.name);
    const keepsDevice = (device === request.name ? request.kind : request.thermostat) !== undefined;
    const [latest] = latestFirst(state.intended);
    const before = latest && currentSpec(latest, timeZone());
    const spec = await this.checked(request, call, before);
    this.#demandControl(state, call, spec);
    if (needsPassword(spec) && options.isConfirmed !== true) await this.#confirm(options.password, call);
    const placed = await this.#place(spec, latest?.node ?? nodes.self, options, call);
    const rule = this.#followsZone(request, latest) ? { ...placed, followsZone: true as const } : placed;
    const action = latest === undefined ? "create" : "update";
    const edit: RuleEdit = { name: spec.name, action, rule, ...(options.reviewed && { isRenewal: true }) };
    requireMeshRoom(
      changes.onNodes.all().flatMap((each) => each.spec ?? []),
      edit,
    );
    // A rule on several nodes does not wait for one that only loses its share.
    const isLeftBehind = (node: NodeId) =>
      !rule.nodes.includes(node) && (rule.nodes.length > 1 || isShared(state.running));
    const mayWaitFor = (node: NodeId) => options.allowPending === true || isLeftBehind(node);
    const delivery = this.#delivery(state, edit, call, { absentNodes: options.absentNodes, mayWaitFor });
    await delivery.check();
    endDryRun(call);
    await delivery.store();
    // A stored edit takes effect sooner or later, even if a node has failed.
    const answers = await answersOf(delivery).finally(async () => {
      if (device !== undefined && !keepsDevice) await endGrants?.("devices", device);
    });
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
    });
    const textOf = (spec: RuleSpec) => canonicalJson(withOnStale({ ...spec, enabled: true }));
    const spec = await definitionAt(source);
    for (const { node } of divide(spec, devices, source).filter((share) => share.node !== source)) {
      const theirs = await definitionAt(node).catch((error: unknown) => {
        if (!hasCode(error, "NOT_FOUND")) throw error;
      });
      if (theirs === undefined || textOf(theirs) !== textOf(spec))
        throw new MeshError(
          "FAILED_PRECONDITION",
          `${nodes.nameOf(node)} does not have this version of the rule. Check the rule, and save it as enabled`,
        );
    }
    return spec;
  }

  /** A rule's entity tag is not the store's revision; see `revisionOf`. */
  #delivery(
    state: RuleState,
    edit: RuleEdit | undefined,
    call: CallContext,
    options: DeliveryOptions,
  ): Delivery<RuleEdit> {
    const { name, revision } = state;
    return this.#components.changes.onNodes.delivery(
      name,
      edit,
      { ...call, ifMatch: [revision], tell: ({ revision: _revision, ...facts }) => call.tell?.(facts) },
      { ...options, parentState: parentStateOf(state) },
    );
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
    return { ...state, running: awaitedCopies(this.#components, state) };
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
  #place(
    spec: RuleSpec,
    fallback: NodeId,
    { reviewed }: SaveOptions,
    call: CallContext,
  ): Promise<ChangedRule> {
    const { devices, newId, nodes } = this.#components;
    const watched = nodesWatchedBy(spec, devices);
    const candidates = [fallback, nodes.self, ...nodes.all().filter((node) => nodes.isAlive(node))];
    const shares = divide(spec, devices, candidates.find((node) => !watched.includes(node)) ?? fallback);
    // An old card compares versions, and must not take a renewal for a change.
    const kept = isDeepStrictEqual(shares, reviewed?.placement?.shares) ? reviewed?.placement : undefined;
    const placed = shares.length > 1 ? { ...spec, placement: kept ?? { version: newId(), shares } } : spec;
    return withGrants(this.#components, placed, shares[0].node, call);
  }
}

async function answersOf(delivery: Delivery<RuleEdit>): Promise<Answers> {
  const answers = await delivery.send();
  return new Map(Array.from(answers, ([node, answer]) => [node, ruleSchema.nullable().parse(answer)]));
}

/** What the next edit signs about the present one, so that a later report cannot choose what a cancellation goes back to. */
function parentStateOf(state: RuleState): DeliveryOptions["parentState"] {
  if (state.waiting.length > 0) return "pending";
  return state.running.length > 0 && verifiedTextOf(state) !== undefined ? "applied" : undefined;
}

/** History and conflicts show only edits, so a user who restores one from there has not seen that this would enable the rule. */
function isDisabledWithoutEdit({ change, intended }: RuleState): boolean {
  const isShown =
    change !== undefined && (change.action === "disable" || specOfChange(change)?.enabled === false);
  return !isShown && intended.some(({ spec }) => !spec.enabled);
}
