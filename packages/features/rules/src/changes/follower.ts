import type { NodeReport, NodeStatuses } from "@pi-controller/feature/node-status";
import type { VersionedCollection } from "@pi-controller/feature/versioned-collection";
import { demand } from "@pi-controller/procedures";
import { Reconciler } from "@pi-controller/runtime";
import { MAX_GROUP_SIZE } from "@pi-controller/runtime/group-commit";
import { MeshError } from "@pi-controller/schema";
import { outputsOf } from "../contract/index.ts";
import type { LocalRules } from "../node/local-rules.ts";
import type { RulesComponents } from "../ports.ts";
import type { Change } from "../published.ts";
import { shareOf } from "../shares.ts";
import {
  blockedOutputsOf,
  digestOfChange,
  fingerprintOf,
  rightToMake,
  specOfChange,
  submissionFor,
  targetsOf,
} from "./change.ts";
import type { Memory } from "./memory.ts";
import { publishedAt, statusAt } from "./progress.ts";
import { type Applied, concerns, endedBlocks, verdictOn } from "./verdict.ts";

export type OwnRules = Pick<LocalRules, "delete" | "disable" | "find" | "held" | "replace">;

export interface FollowerComponents extends RulesComponents {
  readonly local: () => Promise<OwnRules>;
  readonly statuses: NodeStatuses;
  readonly accepted: Pick<Memory<Change>, "all" | "get">;
  readonly applied: Memory<Applied>;
  readonly records: Pick<VersionedCollection<Change>, "problemOf" | "unverified">;
}

interface Failure {
  readonly change: Change;
  readonly error: MeshError;
}

const REFUSALS = {
  "unseen-edit": "The rule was changed on its node in the meantime",
  "unseen-block": "That would end a block which its author had not seen",
} as const;

/** Errors of the disk, whose end no event announces. */
const TRANSIENT_CODES = ["UNAVAILABLE", "RESOURCE_EXHAUSTED"];

/** Applies the accepted changes to this node's rules, and reports how far it has come. */
export class Follower {
  readonly #components: FollowerComponents;
  readonly #failures = new Map<string, Failure>();
  readonly #settled = new WeakSet<Change>();
  readonly #passes: Reconciler;
  /** Separate, because a write to the document can wait for other nodes, and outputs wait for a pass. */
  readonly #reports: Reconciler;

  constructor(components: FollowerComponents) {
    this.#components = components;
    this.#passes = new Reconciler(components, {
      pass: () => this.#pass(),
      failureMessage: "Could not apply the changes of rules",
    });
    this.#reports = new Reconciler(components, {
      pass: () => this.#report(),
      failureMessage: "Could not report which changes of rules this node has applied",
    });
  }

  /** Resolves once it has tried all changes that are accepted by now. Never rejects. */
  catchUp(): Promise<void> {
    this.#passes.trigger();
    return this.#passes.caughtUp();
  }

  /** Like `catchUp`, and also reports. @returns why this rule's change has failed, if it has */
  async follow(name: string): Promise<MeshError | undefined> {
    await this.catchUp();
    await this.#reports.caughtUp();
    return this.#failures.get(name)?.error;
  }

  async stop(): Promise<void> {
    this.#passes.stop();
    this.#reports.stop();
    await this.#passes.settled();
    await this.#components.applied.flush();
  }

  /** Retries the failed changes until none succeeds, because one can depend on another, as a rule does on a sequence. */
  async #pass(): Promise<void> {
    let open = this.#open();
    for (let before = Infinity; open.length > 0 && open.length < before; open = this.#open()) {
      before = open.length;
      while (open.length > 0 && !this.#passes.isStopped) {
        await Promise.all(open.splice(0, this.#groupSize(open)).map((change) => this.#try(change)));
        // Not awaited: the rules are on the card, and `verdictOn` recovers if a crash loses this write.
        void this.#components.applied.flush();
      }
    }
    this.#reports.trigger();
  }

  /** How many of the first changes can share a write. One that may set an output or end a block needs the outcome of earlier blocks. */
  #groupSize(open: readonly Change[]): number {
    const group = open.slice(0, MAX_GROUP_SIZE);
    if (!group.some(hasBlock)) return group.length;
    const end = group.findIndex((change, index) => index > 0 && !this.#onlyAddsBlock(change));
    return end === -1 ? group.length : end;
  }

  #onlyAddsBlock(change: Change): boolean {
    const { applied, nodes } = this.#components;
    const mayReplace = nodes.self in change.replaces || (applied.get(change.name)?.result ?? null) !== null;
    return hasBlock(change) && !mayReplace && this.#outputsSetBy(change).length === 0;
  }

  /** The changes that this node has yet to apply, with blocks first. */
  #open(): Change[] {
    const { accepted, applied, nodes } = this.#components;
    const open = accepted.all().filter((change) => {
      if (this.#settled.has(change)) return false;
      const last = applied.get(change.name);
      const isApplied = last && (last.version > change.version || last.digest === digestOfChange(change));
      if (isApplied !== true && concerns(change, nodes.self, last)) return true;
      this.#settled.add(change);
      this.#failures.delete(change.name);
      return false;
    });
    // A change that has a block can end another one, which a new rule may be taking over.
    const urgencyOf = (change: Change) => Number(hasBlock(change)) + Number(this.#onlyAddsBlock(change));
    return open.sort((one, other) => urgencyOf(other) - urgencyOf(one));
  }

  async #try(change: Change): Promise<void> {
    const { accepted, applied, local } = this.#components;
    const { lineage, name, version } = change;
    if (accepted.get(name) !== change) return;
    try {
      const rules = await local();
      const isDone = await this.#apply(change, rules);
      this.#failures.delete(name);
      if (!isDone) return this.#passes.retryLater();
      const result = fingerprintOf(rules.held(name)?.spec);
      await applied.put(name, { version, lineage, digest: digestOfChange(change), result });
    } catch (cause) {
      const isExpected = cause instanceof MeshError;
      if (!isExpected) this.#components.logger.error({ error: cause, rule: name }, "Could not change a rule");
      const error = isExpected ? cause : new MeshError("INTERNAL", "It ran into an unexpected error");
      this.#failures.set(name, { change, error });
      if (TRANSIENT_CODES.includes(error.code)) this.#passes.retryLater();
    }
  }

  /** @returns false if it has to wait for another node */
  async #apply(change: Change, rules: OwnRules): Promise<boolean> {
    const { applied, nodes } = this.#components;
    const { name } = change;
    const stored = rules.held(name);
    const situation = {
      self: nodes.self,
      held: stored?.spec,
      revision: (stored ?? publishedAt(this.#components, nodes.self, name))?.revision,
      applied: applied.get(name),
    };
    if (change.rule !== undefined && specOfChange(change) === undefined)
      throw new MeshError("UNIMPLEMENTED", "It cannot read this rule: upgrade it first");
    const verdict = verdictOn(change, situation);
    if (verdict === "done") return true;
    if (verdict !== "apply") throw new MeshError("FAILED_PRECONDITION", REFUSALS[verdict]);
    const ended = endedBlocks(change, situation);
    this.#requireBlocks(name, ended, "It keeps blocking");
    this.#requireBlocks(name, this.#outputsSetBy(change), "It does not let this version set");
    if (ended.length > 0 && this.#isBlockOnItsWay(change)) return false;
    // An output that has moved keeps its block here until it is gone.
    if (ended.some((output) => this.#components.isLeaving?.(output))) return false;
    await this.#carryOut(change, rules);
    return true;
  }

  async #carryOut(change: Change, rules: OwnRules): Promise<void> {
    const { applied, evidence, nodes } = this.#components;
    const { action, name, signature } = change;
    const requester = await evidence.verifyIntent(signature, digestOfChange(change), { isLasting: true });
    const signer = { requester };
    const stored = rules.held(name);
    demand(requester, rightToMake(change));
    if (action === "create" && stored !== undefined)
      demand(requester, rightToMake({ action: "update", name }));
    const submission = submissionFor(change, nodes.self);
    if (submission === undefined && (action === "delete" || change.rule !== undefined))
      return rules.delete(name, signer);
    // A later edit, such as a device's new name, turns a pending disabling into an update.
    const isSavedAsDisabled = stored?.spec.enabled === true && specOfChange(change)?.enabled === false;
    if (isSavedAsDisabled || (action === "disable" && stored !== undefined)) {
      // This comes first and alone, so that it works even if the node would refuse the text.
      await rules.disable(name, signer);
      const result = fingerprintOf(rules.held(name)?.spec);
      if (action === "disable" && result === fingerprintOf(specOfChange(change))) return;
      await applied.put(name, { version: 0, digest: "", ...applied.get(name), result });
      await applied.flush();
    }
    if (submission === undefined) return;
    await rules.replace(
      { ...submission, replaces: rules.held(name)?.revision ?? null },
      signer,
      digestOfChange(change),
    );
  }

  #outputsSetBy(change: Change): string[] {
    const { self } = this.#components.nodes;
    const spec = specOfChange(change);
    if (spec?.enabled !== true || !targetsOf(change).includes(self)) return [];
    const share = shareOf(spec, self);
    return outputsOf(share).filter((output) => !blockedOutputsOf(share).includes(output));
  }

  /** @throws MeshError if another rule was to block one of these outputs, and has failed */
  #requireBlocks(name: string, outputs: readonly string[], consequence: string): void {
    for (const { change } of this.#failures.values()) {
      const output = blockedOutputsOf(specOfChange(change)).find((each) => outputs.includes(each));
      if (output === undefined || change.name === name) continue;
      const message = `${consequence} ${output} until it can run the rule ${change.name}`;
      throw new MeshError("FAILED_PRECONDITION", message);
    }
  }

  /** Whether a blocking rule moves away from this node, and has not arrived on all its new ones. */
  #isBlockOnItsWay(change: Change): boolean {
    const { nodes } = this.#components;
    const targets = targetsOf(change).filter((node) => nodes.all().includes(node));
    if (targets.includes(nodes.self) || !hasBlock(change)) return false;
    return targets.some((node) => statusAt(this.#components, change, node).state !== "applied");
  }

  async #report(): Promise<void> {
    const { accepted, applied, nodes, records, statuses } = this.#components;
    const failed = new Map<string, NodeReport["failed"]>();
    const fail = (change: Change, problem: string) =>
      failed.set(change.name, { version: change.version, digest: digestOfChange(change), problem });
    for (const { change, error } of this.#failures.values()) fail(change, error.message);
    for (const change of records.unverified()) {
      if (!concerns(change, nodes.self, applied.get(change.name))) continue;
      if ((await records.problemOf(change)) !== undefined)
        fail(change, "The signature of the change is not valid");
    }
    const writes: Promise<void>[] = [];
    for (const name of new Set([...accepted.all().map((each) => each.name), ...failed.keys()])) {
      const report = { applied: applied.get(name), failed: failed.get(name) };
      if ((report.applied ?? report.failed) !== undefined) writes.push(statuses.publish(name, report));
    }
    await Promise.all(writes);
  }
}

function hasBlock(change: Change): boolean {
  return blockedOutputsOf(specOfChange(change)).length > 0;
}
