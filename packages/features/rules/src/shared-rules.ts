import { signRecord } from "@pi-controller/feature/signing";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { Rule } from "./contract/index.ts";
import { mergeViews, type ShareView } from "./merge.ts";
import * as messages from "./messages.ts";
import { awaitDocument, hasCode } from "./node-calls.ts";
import type { RulesComponents } from "./ports.ts";
import {
  type PlacedRule,
  versionOf,
  type Withdrawal,
  withdrawalKey,
  withdrawalsCollection,
} from "./published.ts";
import { withdrawalDigest } from "./withdrawals.ts";

/** Carries out a user's change of a rule on each of its nodes. The caller checks the user's rights first. */
export class SharedRules {
  readonly #components: RulesComponents;

  constructor(components: RulesComponents) {
    this.#components = components;
  }

  /**
   * Stores a rule once all its nodes have accepted it, and then takes it from the nodes that no longer have a share.
   *
   * @param submissions one for each node
   * @param before the copies that it replaces; none for a new rule
   * @throws MeshError whose message says so if some nodes have the new version
   */
  async save(
    submissions: readonly messages.Submission[],
    before: readonly PlacedRule[],
    call: CallContext,
  ): Promise<Rule> {
    const { calls, nodes } = this.#components;
    const isNew = before.length === 0;
    // All saves take the nodes in the same order, so of two concurrent ones the later fails before it has changed anything.
    const checked = await Promise.all(
      submissions
        .toSorted((one, other) => one.node.localeCompare(other.node))
        .map(async (each) => (submissions.length === 1 ? each : this.#check(each, isNew, call))),
    );
    const saved: ShareView[] = [];
    const arrivals: Promise<void>[] = [];
    for (const submission of checked) {
      const answer = await calls
        .call(isNew ? messages.addAtNode : messages.replaceAtNode, submission, call)
        .catch(async (error: unknown) => {
          await Promise.all(arrivals);
          if (saved.length === 0) throw error;
          const names = saved.map(({ node }) => nodes.nameOf(node));
          const what = `The rule was saved on ${names.join(" and ")}, but not on ${nodes.nameOf(submission.node)}`;
          throw explained(error, `${what}. Update it to finish, or delete it`);
        });
      saved.push({ node: submission.node, rule: answer.rule });
      arrivals.push(awaitDocument(this.#components, submission, answer.revision));
    }
    await Promise.all(arrivals);
    const staying = submissions.map(({ node }) => node);
    await this.withdraw("release", before, call, (node) => !staying.includes(node));
    return mergeViews(saved, nodes);
  }

  /**
   * Deletes or disables a rule on each of its nodes, whatever the others do. A node that is down gets a signed withdrawal.
   *
   * @throws MeshError naming a node that has failed
   */
  async withdraw(
    action: Withdrawal["action"],
    copies: readonly PlacedRule[],
    call: CallContext,
    isAffected: (node: NodeId) => boolean = () => true,
  ): Promise<void> {
    const { nodes } = this.#components;
    const outcome = action === "disable" ? "disabled" : "removed";
    const results = await Promise.allSettled(
      nodes
        .all()
        .filter(isAffected)
        .map(async (node) => {
          // A node's own copy may not have arrived here yet.
          const copy =
            copies.find((each) => each.node === node) ??
            copies.find(({ spec }) => spec.placement?.shares.some((share) => share.node === node));
          if (copy === undefined) return;
          const withdrawal = { action, node, name: copy.spec.name, version: versionOf(copy) };
          await (nodes.isAlive(node) ? this.#send(withdrawal, call) : this.#post(withdrawal, call)).catch(
            (error: unknown) => {
              const what = action === "release" ? "The rule was saved, but its old version" : "The rule";
              throw explained(error, `${what} could not be ${outcome} on ${nodes.nameOf(node)}. Try again`);
            },
          );
        }),
    );
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }

  async #check(
    submission: messages.Submission,
    isNew: boolean,
    call: CallContext,
  ): Promise<messages.Replacement> {
    const { calls, nodes } = this.#components;
    const name = nodes.nameOf(submission.node);
    if (!nodes.isAlive(submission.node))
      throw new MeshError(
        "UNAVAILABLE",
        `${name} is down, so nothing was changed. Save the rule when it is back, or without that node's outputs`,
      );
    const { revision } = await calls
      .call(isNew ? messages.checkAddAtNode : messages.checkReplaceAtNode, submission, call)
      .catch((error: unknown) => {
        throw explained(error, `${name} did not accept the rule, so nothing was changed`);
      });
    return isNew ? submission : { ...submission, replaces: revision };
  }

  async #send({ action, name, node }: Omit<Withdrawal, "signature">, call: CallContext): Promise<void> {
    const { calls } = this.#components;
    const target = { name, node };
    if (action !== "disable") {
      await calls.call(action === "delete" ? messages.deleteAtNode : messages.releaseAtNode, target, call);
      return awaitDocument(this.#components, target, undefined);
    }
    try {
      const { revision } = await calls.call(messages.disableAtNode, target, call);
      await awaitDocument(this.#components, target, revision);
    } catch (error) {
      if (!hasCode(error, "NOT_FOUND")) throw error;
    }
  }

  async #post(withdrawal: Omit<Withdrawal, "signature">, call: CallContext): Promise<void> {
    const signature = await signRecord(call, withdrawalDigest(withdrawal));
    await this.#components.documents.mesh
      .collection(withdrawalsCollection)
      .put(withdrawalKey(withdrawal), { ...withdrawal, signature });
  }
}

function explained(error: unknown, context: string): unknown {
  if (!(error instanceof MeshError)) return error;
  return new MeshError(error.code, `${error.message}. ${context}`, error.details);
}
