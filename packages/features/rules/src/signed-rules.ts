import type { Signed, SignedRecord } from "@pi-controller/feature";
import { type CallContext, demand } from "@pi-controller/procedures";
import type { Access, NodeId, SignatureProblem } from "@pi-controller/schema";
import { submissionFor } from "./change.ts";
import { deleteRule, enableRule, rightsToRun } from "./contract/index.ts";
import { describeRule } from "./describe.ts";
import { renewAtNode } from "./messages.ts";
import { awaitDocument, deleteAt } from "./node-calls.ts";
import type { RuleSignaturesContext, RuleSignaturesPorts, RulesComponents } from "./ports.ts";
import {
  type PlacedRule,
  type PlacedSpec,
  publishedRules,
  rulesCollection,
  type SignedRule,
} from "./published.ts";
import { demandEffects } from "./rights.ts";
import { leadOf } from "./shares.ts";
import { signedTextOf } from "./signature.ts";
import { signRule } from "./signing.ts";

/** A rule's node keeps running it despite any other problem, because it has verified the signature when the rule was saved. */
const SUSPENDING: readonly (SignatureProblem | undefined)[] = ["user-removed", "right-lost"];

type Components = RuleSignaturesContext & RuleSignaturesPorts;

/** A published rule. `spec` is parsed from the signed text, so that users are shown what the signature covers. */
interface Entry extends SignedRule {
  /** Its only node, or its lead. */
  readonly node: NodeId;
  /** The nodes that have this signature. One that has missed a renewal has an entry of its own. */
  readonly holders: readonly NodeId[];
  readonly spec: PlacedSpec;
  readonly digest: string;
}

/** The enabled rules of all nodes, and their job grants, as entries of the mesh's list of signed records. */
export class SignedRules {
  readonly #components: Components;

  constructor(components: Components) {
    this.#components = components;
  }

  async rules(): Promise<SignedRecord[]> {
    const { devices, nodes } = this.#components;
    const names = { device: (name: string) => devices.get(name), node: (id: NodeId) => nodes.nameOf(id) };
    const records: SignedRecord[] = [];
    for (const entry of this.#entries()) {
      const { holders, spec } = entry;
      const record = await this.#examine(entry, this.#signatureOf(entry));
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

  /**
   * Verifies the signatures that this node has not accepted yet, so that it remembers the valid ones.
   *
   * @param accepted the records that need no further look, to which it adds. A record stays the same object until it changes
   */
  async verifyNew(accepted: WeakSet<SignedRule>): Promise<void> {
    for (const copy of publishedRules(this.#components)) {
      if (copy.signed === undefined || accepted.has(copy.signed)) continue;
      const [entry] = this.#entries([copy]);
      if (entry !== undefined && (await this.#accept(entry))) accepted.add(copy.signed);
    }
  }

  /** @returns whether this node has now accepted the rule and all its grants */
  async #accept(entry: Entry): Promise<boolean> {
    const { signatures } = this.#components;
    let isAccepted = true;
    for (const signed of [this.#signatureOf(entry), ...this.#grantsOf(entry).values()]) {
      if (await signatures.wasAccepted(signed.digest)) continue;
      if ((await signatures.problemOf(signed)) !== undefined) isAccepted = false;
    }
    return isAccepted;
  }

  #entries(copies: readonly PlacedRule[] = publishedRules(this.#components)): Entry[] {
    const entries = new Map<string, Entry>();
    for (const copy of copies) {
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

  #signatureOf({ digest, signature, spec }: Entry): Signed & { readonly rights: readonly Access[] } {
    return { signature, digest, rights: rightsToRun(spec, this.#components.rights) };
  }

  /** By job. */
  #grantsOf({ jobGrants, node, spec }: Entry): Map<string, Signed> {
    const { jobs, rights } = this.#components;
    const grants = Object.entries(jobGrants).filter(([job]) =>
      spec.actions?.some((action) => action.type === "job" && action.job === job),
    );
    return new Map(
      grants.map(([job, signature]) => [
        job,
        { signature, digest: jobs.grantDigestOf(job, node), rights: [rights.runningJobs] },
      ]),
    );
  }

  /** Renewing a grant renews its whole rule. */
  async #examine(
    entry: Entry,
    signed: Signed,
  ): Promise<Omit<SignedRecord, "description" | "isInEffect" | "key" | "remove">> {
    const { isStopping, nodes, signatures } = this.#components;
    const { digest, holders, spec } = entry;
    return {
      ...signed,
      holders,
      isObsolete: holders.every(
        (holder) => !nodes.isAlive(holder) && isStopping?.(holder, spec.name) === true,
      ),
      problem: await signatures.problemOf(signed),
      rights: [...this.#signatureOf(entry).rights, { verb: "update", resource: "rules", name: spec.name }],
      wasVerified: await signatures.wasAccepted(digest),
      keep: (call) => this.#keep(entry, call),
    };
  }

  async #keep({ holders, signature, spec }: Entry, call: CallContext): Promise<void> {
    const { calls, documents, isStopping, nodes } = this.#components;
    const unchanged = holders.filter(
      (node) =>
        documents.node(node).collection(rulesCollection).get(spec.name)?.signed?.signature === signature,
    );
    const isAway = (node: NodeId) => !nodes.isAlive(node) && isStopping?.(node, spec.name) !== true;
    // Enabling signs the rule as the caller too, and waits in the mesh document for a node that is down.
    if (unchanged.some(isAway)) await calls.call(enableRule, { name: spec.name, allowPending: true }, call);
    else await renewRule(this.#components, spec, unchanged, call);
  }

  /** Deletes only the copies with this signature, so that removing a forged copy leaves the genuine rule alone. */
  async #remove({ holders, spec: { name } }: Entry, call: CallContext): Promise<void> {
    const copies = publishedRules(this.#components).filter(({ spec }) => spec.name === name);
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

/** Signs a rule again as the caller. A node ignores that unless it has exactly this rule. */
export async function renewRule(
  components: RulesComponents,
  spec: PlacedSpec,
  holders: readonly NodeId[],
  call: CallContext,
): Promise<void> {
  if (holders[0] === undefined) return;
  const signed = { name: spec.name, rule: await signRule(components, spec, holders[0], call) };
  const results = await Promise.allSettled(
    holders
      .flatMap((node) => submissionFor(signed, node) ?? [])
      .map(async (submission) => {
        const { revision } = await components.calls.call(renewAtNode, submission, call);
        await awaitDocument(components, submission, revision);
      }),
  );
  for (const result of results) if (result.status === "rejected") throw result.reason;
}
