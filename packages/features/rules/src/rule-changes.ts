import { OnNodes, type ResourceContext, ResourceStore } from "@pi-controller/feature/resources";
import type { State } from "@pi-controller/feature/state";
import type { CallContext } from "@pi-controller/procedures";
import { type Service, Subscriptions } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { alertPage } from "./alert-page.ts";
import {
  appliedFormat,
  cautionOf,
  changeOf,
  describeChange,
  proposalFor,
  type Request,
  requestOf,
  rightToMake,
  specOfChange,
  wantedAt,
} from "./change.ts";
import { needsPassword, type RuleEdit, rightsToRun, ruleResource } from "./contract/index.ts";
import * as messages from "./messages.ts";
import { formerChanges } from "./migrations/changes.ts";
import { applyEdit, inSafeOrder } from "./node/apply.ts";
import type { LocalRules } from "./node/local-rules.ts";
import type { RuleSignaturesContext, RulesPorts } from "./ports.ts";
import { intendedOf, isSettledAt, type RuleState } from "./progress.ts";
import { type PlacedRule, publishedAt, publishedRules, REPORTS, withoutPlacement } from "./published.ts";
import { unpacked } from "./room.ts";
import { signedChanges } from "./signed-changes.ts";

type Components = ResourceContext &
  RuleSignaturesContext &
  RulesPorts & {
    readonly state: Pick<State<"appliedChanges">, "open">;
    readonly local: () => Promise<LocalRules>;
    /** See `Editor.saveAgain`. */
    readonly saveAgain: (request: Request, call: CallContext) => Promise<unknown>;
  };

const VERBS = {
  create: { doing: "Adding", done: "saved" },
  update: undefined,
  disable: { doing: "Disabling", done: "disabled" },
  keep: undefined,
};

/** The rules in the resource store, combined with the copies that their nodes have published. */
export class RuleChanges implements Service {
  readonly name = "rule changes";
  readonly store: ResourceStore<RuleEdit>;
  readonly onNodes: OnNodes<RuleEdit>;
  readonly #components: Components;
  readonly #subscriptions = new Subscriptions();
  readonly #started = Promise.withResolvers<void>();
  #isObservingDevices = false;

  constructor(components: Components) {
    const { local, nodes, rights, saveAgain, state } = components;
    this.#components = components;
    this.store = new ResourceStore(components, ruleResource, {
      // The edit is the rule's evidence, so a node that has accepted it has also seen that its author may run the rule.
      rightsOf: (name, spec) => {
        const text = spec && specOfChange(spec);
        return [rightToMake(requestOf(name, spec)), ...(text?.enabled ? rightsToRun(text, rights) : [])];
      },
      isCautious: (spec, _before, name) => {
        const { intended, running } = this.stateOf(name);
        const before = [...running, ...intended].map((copy) => copy.spec);
        return cautionOf(requestOf(name, spec), before);
      },
      restorable: (spec) => whyNotRestorable(spec) ?? spec,
      saveAgain: (name, spec, call) => saveAgain(requestOf(name, spec), call),
      present,
      describe: describeChange,
      pageOf: alertPage,
      conflicts: { note: "Restoring brings back the whole rule, including whether it is enabled." },
      signedRecords: (standard) => ({
        kind: "rule-change",
        list: async () => signedChanges(components, this.onNodes, await standard.list()),
      }),
      // A backup also has the rules without an edit; see `backup-part.ts`.
      backup: false,
      formerly: formerChanges,
    });
    this.onNodes = new OnNodes(this.store, {
      nodesOf: ({ action, rule }) => (action === "keep" ? undefined : (rule?.nodes ?? [])),
      heldAt: (node, name) => publishedAt(components, node, name)?.revision,
      checkAt: (...check) => this.#checkAt(...check),
      isSettledAt: (node, wanted) => isSettledAt(components, changeOf(wanted), node),
      inOrder: (due) => inSafeOrder(due, nodes.self),
      apply: async (due, attempt) => {
        this.#observeDevices();
        return applyEdit({ ...components, onNodes: this.onNodes, rules: await local() }, due, attempt);
      },
      answerOf: async (name) => (await local()).find(name),
      verbOf: ({ action }) => VERBS[action],
      applied: state.open("appliedChanges", appliedFormat),
      reportsAs: REPORTS.name,
    });
  }

  /** Resolves once it can apply edits. */
  get started(): Promise<void> {
    return this.#started.promise;
  }

  async start(): Promise<void> {
    await this.onNodes.start();
    this.#started.resolve();
  }

  stop(): Promise<void> {
    this.#subscriptions.end();
    return this.onNodes.stop();
  }

  /** The published copies. One with the text of the accepted edit has that edit's signature, whichever its node has published. */
  published(name?: string): PlacedRule[] {
    const copies = publishedRules(this.#components).filter(({ spec }) => (name ?? spec.name) === spec.name);
    return copies.map((copy) => {
      const record = this.store.latestOf(copy.spec.name)?.record;
      const isAccepted =
        record !== undefined && "text" in record && record.text === unpacked(copy.signed?.text ?? "");
      return isAccepted ? { ...copy, signed: { ...record, jobGrants: {} } } : copy;
    });
  }

  /** The names that a node has a rule for, or is to get one for. */
  states(): RuleState[] {
    const published = Map.groupBy(this.published(), ({ spec }) => spec.name);
    const names = new Set([...published.keys(), ...this.store.log.ids()]);
    return Array.from(names, (name) => this.#stateOf(name, published.get(name) ?? [])).filter(
      ({ intended, waiting }) => intended.length + waiting.length > 0,
    );
  }

  stateOf(name: string): RuleState {
    return this.#stateOf(name, this.published(name));
  }

  has(name: string): boolean {
    return this.onNodes.wanted(name) !== undefined;
  }

  /** See `RuleState.intended`. */
  intended(): PlacedRule[] {
    return this.states().flatMap(({ intended }) => intended);
  }

  /** The rules that are left only as edits for a removed node, as they would be there. */
  strandedOn(removed: NodeId): RuleState[] {
    const present = new Set(this.intended().map(({ spec }) => spec.name));
    return this.store.log
      .ids()
      .filter((name) => !present.has(name))
      .map((name) => this.#stateOf(name, [], [removed]))
      .filter(({ intended }) => intended.length > 0);
  }

  /** The published copies, except those of nodes that are down, and will delete or disable them when they are back. */
  afterStops(): PlacedRule[] {
    return publishedRules(this.#components).flatMap((copy) => {
      const { node, spec } = copy;
      const wanted = this.onNodes.wanted(spec.name);
      if (wanted === undefined || this.#components.nodes.isAlive(node)) return copy;
      if (this.onNodes.statusAt(node, wanted).state !== "pending") return copy;
      const after = wantedAt(changeOf(wanted), node, spec);
      if (after === undefined) return [];
      return after.enabled ? copy : { ...copy, spec: after, signed: undefined, alarm: undefined };
    });
  }

  /** A failed edit may be waiting for a device. Observing them has a cost, so it begins with the first edit for this node. */
  #observeDevices(): void {
    if (this.#isObservingDevices) return;
    this.#isObservingDevices = true;
    this.#subscriptions.add(this.#components.devices.observe(() => this.onNodes.retryUnfinished()));
  }

  #stateOf(name: string, running: readonly PlacedRule[], nodes?: readonly NodeId[]): RuleState {
    const wanted = this.onNodes.wanted(name);
    const known = {
      change: wanted && changeOf(wanted),
      waiting: wanted ? this.onNodes.waitingFor(wanted, nodes) : [],
      running,
    };
    return {
      ...known,
      name,
      revision: this.store.revisionOf(name),
      intended: intendedOf(this.#components, known),
    };
  }

  #checkAt(
    node: NodeId,
    name: string,
    spec: RuleEdit | undefined,
    call: CallContext,
  ): Promise<unknown> | undefined {
    const { calls } = this.#components;
    if (spec === undefined) {
      // A node that refuses must not keep the rule running on the others, or an earlier change pending; see `Editor.delete`.
      const { running, waiting } = this.stateOf(name);
      const mayRefuse = waiting.length === 0 && running.every((copy) => copy.node === node);
      return mayRefuse ? calls.call(messages.checkDeleteAtNode, { node, name }, call) : undefined;
    }
    const proposal = proposalFor(spec, node);
    const isNew = spec.action === "create" && publishedAt(this.#components, node, name) === undefined;
    return (
      proposal && calls.call(isNew ? messages.checkAddAtNode : messages.checkReplaceAtNode, proposal, call)
    );
  }
}

function present(edit: RuleEdit): object {
  const spec = specOfChange(edit);
  if (spec !== undefined) return withoutPlacement(spec);
  return { name: edit.name, ...(edit.action === "disable" && { enabled: false }) };
}

function whyNotRestorable(edit: RuleEdit): string | undefined {
  const spec = specOfChange(edit);
  if (spec === undefined)
    return edit.action === "disable"
      ? undefined
      : "That change has no text. Check the rule, and edit it if necessary.";
  return needsPassword(spec)
    ? "It restarts or shuts down nodes, so edit or enable the rule yourself, with your password."
    : undefined;
}
