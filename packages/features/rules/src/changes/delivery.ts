import { MAX_RECORD_LENGTH } from "@pi-controller/document";
import { type CallContext, endDryRun } from "@pi-controller/procedures";
import { unlessLate } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { NEEDS_PENDING } from "@pi-controller/schema/save-pending";
import type { Rule } from "../contract/index.ts";
import * as messages from "../messages.ts";
import { forgetWithdrawals } from "../migrations/withdrawals.ts";
import {
  absentAmong,
  awaitDocument,
  briefly,
  countDown,
  deleteAt,
  explained,
  hasCode,
  isUnanswered,
  nothingChanged,
} from "../node-calls.ts";
import type { RulesComponents } from "../ports.ts";
import { type Change, isShared } from "../published.ts";
import {
  blockedOutputsOf,
  digestOfSpec,
  fingerprintOf,
  rankOf,
  specOfChange,
  submissionFor,
  targetsOf,
} from "./change.ts";
import { publishedAt, type RuleState } from "./progress.ts";
import type { Draft, RuleChanges } from "./rule-changes.ts";

/** The part of a change that comes from the user. */
export type Request = Pick<Change, "action" | "isCancellation" | "rule">;

/** The rule as each node that has applied the change shows it. */
export type Answers = ReadonlyMap<NodeId, Rule | null>;

export interface DeliveryComponents extends RulesComponents {
  readonly changes: Pick<RuleChanges, "awaitReports" | "commit" | "states">;
}

interface DeliveryOptions {
  readonly allowPending: boolean;
  /** Nodes that count as up, but have not answered. */
  readonly absentNodes?: readonly NodeId[];
}

/** A node whose check takes longer is asked whether it is there at all. */
const USUAL_CHECK_MS = 1_000;
/** Kept back from a request's time, to tell the caller that the change is pending. */
const ANSWER_MS = 500;

/** Takes one change to the nodes of a rule. The caller checks the user's rights first. */
export class Delivery {
  readonly #components: DeliveryComponents;
  readonly #state: RuleState;
  readonly #draft: Draft;
  readonly #call: CallContext;
  readonly #restOfCall: () => CallContext;
  readonly #answers = new Map<NodeId, Rule | null>();
  /** The nodes that are down, or have not answered. */
  readonly #absent: Set<NodeId>;
  #mayPend = true;

  constructor(components: DeliveryComponents, state: RuleState, request: Request, call: CallContext) {
    const { nodes } = components;
    const { name } = state;
    const replaces = Object.fromEntries(
      nodes.all().flatMap((node) => {
        const copy = publishedAt(components, node, name);
        return copy === undefined ? [] : [[node, copy.revision] as const];
      }),
    );
    const concerned = nodesOf({ ...request, replaces });
    const gainsNode = targetsOf(request).some((node) => !(node in replaces));
    this.#components = components;
    this.#state = state;
    this.#draft = { ...request, name, replaces, ...earlierOf(state, request, { gainsNode }) };
    this.#call = call;
    this.#restOfCall = countDown(components.clock, { ...call, timeoutMs: call.timeoutMs - ANSWER_MS });
    this.#absent = new Set(concerned.filter((node) => !nodes.isAlive(node)));
  }

  /**
   * Stores a text once all its nodes that are up have accepted it.
   *
   * @throws MeshError whose message says so if the change was stored nevertheless
   */
  async save({ absentNodes = [], allowPending }: DeliveryOptions): Promise<Answers> {
    for (const node of absentNodes) this.#absent.add(node);
    this.#mayPend = allowPending;
    this.#requireNodes();
    await Promise.all(nodesOf(this.#draft).map((node) => this.#check(node)));
    this.#requireNodes();
    endDryRun(this.#call);
    await this.#deliverInOrder(await this.#commit());
    return this.#answers;
  }

  /** Disables or deletes the rule on each of its nodes, whatever the others do. @throws MeshError naming a node that has failed */
  async withdraw({ absentNodes = [], allowPending }: DeliveryOptions): Promise<Answers> {
    for (const node of absentNodes) this.#absent.add(node);
    this.#mayPend = allowPending;
    const holders = nodesOf(this.#draft);
    if (this.#draft.action === "delete" && !this.#needsRecord()) await this.#deleteFirst(holders);
    const change = await this.#commit().catch((error: unknown) =>
      this.#withdrawWithoutRecord(holders, error),
    );
    if (change !== undefined) await this.#deliver(change, holders);
    return this.#answers;
  }

  /** Replaces the pending change, which needs none of the rule's nodes. */
  async cancel(): Promise<void> {
    const change = await this.#commit();
    await forgetWithdrawals(this.#components, this.#state.change);
    if (change.action !== "keep") await this.#deliverInOrder(change);
  }

  /** @throws MeshError UNAVAILABLE if a save would have to wait for an absent node, and may not */
  #requireNodes(): void {
    const targets = targetsOf(this.#draft);
    const isLeftBehind = (node: NodeId) =>
      !targets.includes(node) && (targets.length > 1 || isShared(this.#state.running));
    const missing = [...this.#absent].find((node) => !isLeftBehind(node));
    if (missing === undefined || this.#mayPend) return;
    const message = `${nothingChanged(this.#components.nodes, missing)}. Save the rule when it is back`;
    throw new MeshError("UNAVAILABLE", `${message}, or send allowPending`, NEEDS_PENDING);
  }

  async #noteIfAbsent(node: NodeId): Promise<void> {
    const absent = await absentAmong(
      this.#components,
      { name: this.#draft.name, holders: [node] },
      this.#call,
    );
    if (absent.length > 0) this.#absent.add(node);
  }

  /** Only a record reaches a node that is down, replaces a pending change, or makes one block wait for another. */
  #needsRecord(): boolean {
    const { running, waiting } = this.#state;
    if (this.#absent.size + waiting.length > 0) return true;
    const blocked = running.flatMap(({ spec }) => blockedOutputsOf(spec));
    const blocksSame = ({ change }: RuleState) =>
      blockedOutputsOf(change && specOfChange(change)).some((output) => blocked.includes(output));
    return this.#components.changes.states().some((other) => other.waiting.length > 0 && blocksSame(other));
  }

  /**
   * A record takes effect sooner or later, so there must be none for a deletion that is refused, as on a full disk.
   *
   * @throws MeshError if no node has deleted the rule, unless the deletion may wait for a node that has not answered
   */
  async #deleteFirst(holders: readonly NodeId[]): Promise<void> {
    const results = await Promise.allSettled(
      holders.map((node) =>
        this.#withdrawAt(node, this.#mayWaitFor(node) ? briefly(this.#call) : this.#call),
      ),
    );
    const refusals = results.filter(
      (result, index): result is PromiseRejectedResult =>
        result.status === "rejected" && !(this.#mayWaitFor(holders[index]) && isUnanswered(result.reason)),
    );
    if (refusals[0] !== undefined && refusals.length === holders.length) throw refusals[0].reason;
  }

  /** Whether the change stays pending if this node does not answer. */
  #mayWaitFor(node: NodeId | undefined): boolean {
    return this.#mayPend && node !== this.#components.nodes.self;
  }

  /**
   * A login that cannot sign, or a disk that takes no record, must not keep anybody from stopping a rule.
   *
   * @throws the `cause` if a node is down or an earlier change is still pending, because only a record settles those
   */
  async #withdrawWithoutRecord(holders: readonly NodeId[], cause: unknown): Promise<undefined> {
    const { nodes } = this.#components;
    const live = holders.filter((node) => !this.#absent.has(node));
    const results = await Promise.allSettled(live.map((node) => this.#withdrawAt(node)));
    for (const result of results) if (result.status === "rejected") throw result.reason;
    if (this.#absent.size + this.#state.waiting.length === 0) return undefined;
    if (live.length === 0) throw cause;
    const names = live.map((node) => nodes.nameOf(node)).join(" and ");
    const rest =
      this.#absent.size > 0 ? "not on its nodes that are down" : "its earlier change is still pending";
    throw explained(cause, `The rule was stopped on ${names}, but ${rest}`);
  }

  #commit(): Promise<Change> {
    const { change: base, intended, running } = this.#state;
    const before = [...running, ...intended].map(({ spec }) => spec);
    return this.#components.changes.commit(
      this.#draft,
      { base, rank: rankOf(this.#draft, before) },
      this.#call,
    );
  }

  #isNewAt(node: NodeId): boolean {
    return this.#draft.action === "create" && !(node in this.#draft.replaces);
  }

  async #check(node: NodeId): Promise<void> {
    const { calls, clock, nodes } = this.#components;
    const submission = submissionFor(this.#draft, node);
    if (this.#absent.has(node)) return;
    if (submission === undefined) return this.#noteIfAbsent(node);
    const check = this.#isNewAt(node) ? messages.checkAddAtNode : messages.checkReplaceAtNode;
    const checked = calls.call(check, submission, this.#mayWaitFor(node) ? briefly(this.#call) : this.#call);
    // A slow or full card looks like a lost node, but such a node still answers a request that needs no card.
    const isInDoubt = checked.then(() => false, isUnanswered);
    if (!this.#mayPend && (await unlessLate(clock, USUAL_CHECK_MS, isInDoubt, async () => true)))
      await this.#noteIfAbsent(node);
    if (this.#absent.has(node)) return;
    try {
      await checked;
    } catch (error) {
      if (this.#mayWaitFor(node) && isUnanswered(error)) return void this.#absent.add(node);
      if (targetsOf(this.#draft).length === 1) throw error;
      throw explained(error, `${nodes.nameOf(node)} did not accept the rule, so nothing was changed`);
    }
  }

  /** Deletes or disables the rule without a record. */
  async #withdrawAt(node: NodeId, call = this.#call): Promise<void> {
    const { calls } = this.#components;
    const target = { name: this.#draft.name, node };
    if (this.#draft.action === "delete") return deleteAt(this.#components, target, call);
    const saved = await calls.call(messages.disableAtNode, target, call).catch((error: unknown) => {
      if (!hasCode(error, "NOT_FOUND")) throw error;
    });
    if (saved === undefined) return;
    await awaitDocument(this.#components, target, saved.revision);
    this.#answers.set(node, saved.rule);
  }

  /** The nodes that lose the rule come last, so that it is never missing. */
  async #deliverInOrder(change: Change): Promise<void> {
    const targets = targetsOf(change);
    const leaving = Object.keys(change.replaces).filter((node) => !targets.includes(node));
    await this.#deliver(change, targets);
    await this.#deliver(change, leaving);
  }

  async #deliver(change: Change, nodes: readonly NodeId[]): Promise<void> {
    const results = await Promise.allSettled(nodes.map((node) => this.#deliverTo(change, node)));
    for (const [index, result] of results.entries())
      if (result.status === "rejected") throw explained(result.reason, this.#outcome(nodes[index] ?? ""));
  }

  async #deliverTo(change: Change, node: NodeId): Promise<void> {
    const { calls, changes, clock } = this.#components;
    if (this.#absent.has(node)) return;
    const call = this.#mayPend ? halved(this.#restOfCall()) : this.#restOfCall();
    const answer = await calls.call(messages.applyAtNode, { node, change }, call).catch((error: unknown) => {
      if (!this.#mayPend || !isUnanswered(error)) throw error;
    });
    if (answer === undefined || answer.state === "pending") return;
    await unlessLate(
      clock,
      this.#restOfCall().timeoutMs,
      changes.awaitReports(change, [node]),
      async () => {},
    );
    if (answer.state === "failed") throw new MeshError(answer.code, answer.message);
    this.#answers.set(node, answer.rule);
  }

  #outcome(failed: NodeId): string {
    const { nodes } = this.#components;
    const { action } = this.#draft;
    const done = action === "delete" || action === "disable" ? `${action}d` : "saved";
    const others = Array.from(this.#answers.keys(), (node) => nodes.nameOf(node));
    const what = others.length === 0 ? `was not ${done}` : `was ${done} on ${others.join(" and ")}, but not`;
    return `The rule ${what} on ${nodes.nameOf(failed)}. The change stays pending until it is applied, replaced or cancelled`;
  }
}

/** The nodes that have the rule, or are to get it. */
function nodesOf(change: Pick<Change, "replaces" | "rule">): NodeId[] {
  return [...new Set([...targetsOf(change), ...Object.keys(change.replaces)])];
}

/** Leaves time for what follows if the node does not answer. */
function halved(call: CallContext): CallContext {
  return { ...call, timeoutMs: call.timeoutMs / 2 };
}

/** What a cancellation goes back to. Only a text that this node has verified counts, because that signs it again. */
function earlierOf(
  { change, running, waiting }: RuleState,
  request: Request,
  { gainsNode }: { readonly gainsNode: boolean },
): Pick<Change, "earlier" | "earlierRule"> {
  const fitting = (earlierRule: Change["earlierRule"]) =>
    earlierRule && JSON.stringify([request, earlierRule]).length < MAX_RECORD_LENGTH / 2 && { earlierRule };
  if (waiting.length > 0)
    return {
      ...(change?.earlier !== undefined && { earlier: change.earlier }),
      ...fitting(change?.earlierRule),
    };
  if (running.length === 0) return { earlier: null };
  const spec = change && specOfChange(change);
  if (spec === undefined || running.some((copy) => fingerprintOf(copy.spec) !== fingerprintOf(spec)))
    return {};
  const { followsZone, nodes = [], text = "" } = change?.rule ?? {};
  const earlierRule = { text, nodes, ...(followsZone && { followsZone }) };
  return { earlier: digestOfSpec(spec), ...(gainsNode && fitting(earlierRule)) };
}
