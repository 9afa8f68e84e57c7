import type { Signed, SignedRecord } from "@pi-controller/feature";
import { type CallContext, demand } from "@pi-controller/procedures";
import type { NodeId, SignatureProblem } from "@pi-controller/schema";
import { deleteRule } from "./contract/index.ts";
import { describeRule } from "./describe.ts";
import { deleteAt } from "./node-calls.ts";
import type { RuleSignaturesContext, RulesPorts } from "./ports.ts";
import type { PlacedRule } from "./published.ts";
import type { Registry } from "./registry.ts";
import { demandEffects } from "./rights.ts";
import type { RuleChanges } from "./rule-changes.ts";
import { leadOf } from "./shares.ts";
import { claimOf, grantsIn, type SignedText, signedTextOf } from "./signature.ts";

/** A rule's node keeps running it despite any other problem, because it has verified the signature when the rule was saved. */
const SUSPENDING: readonly (SignatureProblem | undefined)[] = ["user-removed", "right-lost"];

type Components = RuleSignaturesContext &
  RulesPorts & {
    readonly changes: Pick<RuleChanges, "afterStops" | "published">;
    readonly registry: () => Promise<Pick<Registry, "editor">>;
  };

/** A published rule. `spec` is parsed from the signed text, so that users are shown what the signature covers. */
interface Entry extends SignedText {
  /** Its only node, or its lead. */
  readonly node: NodeId;
  /** The nodes that have this signature. One that has missed a renewal has an entry of its own. */
  readonly holders: readonly NodeId[];
}

/** The enabled rules of all nodes, and their job grants, as entries of the mesh's list of signed records. */
export class SignedRules {
  readonly #components: Components;

  constructor(components: Components) {
    this.#components = components;
  }

  async rules(): Promise<SignedRecord[]> {
    const { devices, nodes, rights } = this.#components;
    const names = { device: (name: string) => devices.get(name), node: (id: NodeId) => nodes.nameOf(id) };
    const records: SignedRecord[] = [];
    for (const entry of this.#entries()) {
      const { holders, spec } = entry;
      const record = await this.#examine(entry, claimOf(entry, rights));
      records.push({
        ...record,
        key: `${holders.join("+")}/${spec.name}`,
        description: `Rule ${spec.name} on ${holders.map(names.node).join(" and ")}: ${describeRule(spec, names)}`,
        isInEffect: !SUSPENDING.includes(record.problem),
        remove: (call) => this.#remove(entry, call),
      });
    }
    return records;
  }

  async grants(): Promise<SignedRecord[]> {
    const records: SignedRecord[] = [];
    for (const entry of this.#entries()) {
      const { node, spec } = entry;
      for (const [job, grant] of this.#grantsOf(entry)) {
        const record = await this.#examine(entry, grant);
        records.push({
          ...record,
          // Renewing it signs the whole rule, so the id that the user has reviewed must change with the rule.
          key: `${entry.digest}/${job}`,
          description: `Permission for the rule ${spec.name} on ${this.#components.nodes.nameOf(node)} to run the job ${job}`,
          isInEffect: record.problem === undefined,
          // A grant goes only with its rule, which is listed too.
          remove: undefined,
        });
      }
    }
    return records;
  }

  #entries(): Entry[] {
    const entries = new Map<string, Entry>();
    for (const copy of this.#components.changes.published()) {
      const signed = signedTextOf(copy);
      if (signed === undefined) continue;
      const node = leadOf(signed.spec, copy.node);
      const key = `${signed.digest}/${signed.signature}`;
      const { holders = [], jobGrants = {} } = entries.get(key) ?? {};
      entries.set(key, {
        ...signed,
        node,
        holders: [...holders, copy.node],
        jobGrants: copy.node === node ? signed.jobGrants : jobGrants,
      });
    }
    return [...entries.values()];
  }

  /** By job. */
  #grantsOf(entry: Entry): Map<string, Signed> {
    const { node, spec } = entry;
    const { jobs, rights } = this.#components;
    const grants = Object.entries(grantsIn(entry)).filter(([job]) =>
      spec.actions?.some((action) => action.type === "job" && action.job === job),
    );
    return new Map(
      grants.map(([job, signature]) => [
        job,
        { signature, digest: jobs.grantDigestOf?.(job, node) ?? "", rights: [rights.runningJobs] },
      ]),
    );
  }

  /** Renewing a grant renews its whole rule. */
  async #examine(
    entry: Entry,
    signed: Signed,
  ): Promise<Omit<SignedRecord, "description" | "isInEffect" | "key" | "remove">> {
    const { changes, nodes, rights, signatures } = this.#components;
    const { digest, holders, spec } = entry;
    const isStopping = (holder: NodeId): boolean =>
      !changes
        .afterStops()
        .some((copy) => copy.node === holder && copy.spec.name === spec.name && copy.spec.enabled);
    return {
      ...signed,
      holders,
      isObsolete: holders.every((holder) => !nodes.isAlive(holder) && isStopping(holder)),
      problem: await signatures.problemOf(signed),
      rights: [...claimOf(entry, rights).rights, { verb: "update", resource: "rules", name: spec.name }],
      wasVerified: await signatures.wasAccepted(digest),
      keep: (call) => this.#keep(entry, call),
    };
  }

  async #keep({ holders, signature, spec }: Entry, call: CallContext): Promise<void> {
    const isUnchanged = ({ node, signed }: PlacedRule) =>
      holders.includes(node) && signed?.signature === signature;
    if (this.#components.changes.published(spec.name).some(isUnchanged))
      await (await this.#components.registry()).editor.renew(spec, call);
  }

  /** Deletes only the copies with this signature, so that removing a forged copy leaves the genuine rule alone. */
  async #remove({ holders, spec: { name } }: Entry, call: CallContext): Promise<void> {
    const copies = this.#components.changes.published(name);
    const own = copies.filter(({ node }) => holders.includes(node));
    if (own.length === 0) return;
    if (own.length === copies.length) {
      await this.#components.calls.call(deleteRule, { name, allowPending: true }, call);
      return;
    }
    demand(call.requester, { verb: "delete", resource: "rules", name });
    for (const { signed, spec: before } of own)
      demandEffects(this.#components, call.requester, { before, signature: signed?.signature });
    for (const { node } of own) await deleteAt(this.#components, { name, node }, call);
  }
}
