import { outlastingRequest, RecoveryRun } from "@pi-controller/feature/recovery";
import type { CallContext } from "@pi-controller/procedures";
import type { Service } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import type { Replacement, ReplacementRequest, ReplacementStep } from "../contract/replacement.ts";
import { saveNode } from "./handovers.ts";
import { findFormer, makePlan, type Plan, sourcesOf } from "./plan.ts";
import type { ReplacementComponents } from "./ports.ts";
import { type FormerNode, formerNodesCollection, inspectReplacement, isDone, isLeftOver } from "./records.ts";
import { deleteUnsigned, storePieces } from "./saved-data.ts";
import { StoredProgress } from "./stored-progress.ts";

/** A node refuses a step until it has heard of the ones before, such as the revocation that frees a device's name. */
const RETRY_DELAYS_MS = [500, 1_000, 2_000, 4_000, 8_000];

/** Starts, continues and shows replacements. Its methods throw the errors of their procedures. */
export class Replacements implements Service {
  readonly name = "replacements";
  readonly #components: ReplacementComponents;
  readonly #stopping = new AbortController();
  /** Those that this node coordinates, by the old node. */
  readonly #runs = new Map<NodeId, RecoveryRun>();

  constructor(components: ReplacementComponents) {
    this.#components = components;
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    this.#stopping.abort();
  }

  isCoordinating(oldNode: NodeId): boolean {
    return this.#runs.has(oldNode);
  }

  async plan(input: ReplacementRequest, call: CallContext): Promise<Replacement> {
    const { former, progress } = await makePlan(this.#components, input, call);
    return viewOf({ ...former, progress }, isDone(progress) ? "done" : "planned");
  }

  async replace(
    { password, ...input }: ReplacementRequest & { readonly password: string },
    call: CallContext,
  ): Promise<Replacement> {
    await this.#components.confirm(password, call);
    const plan = await makePlan(this.#components, input, outlastingRequest(call));
    const { former, progress } = plan;
    const current = await this.#view(former, call);
    if (isDone(progress)) return current;
    if (current.state === "running" || this.#runs.has(former.node)) {
      if (current.newNode === progress.newNode && current.stolen === progress.stolen) return current;
      throw stillRunning(former);
    }
    await this.#begin(plan, password);
    return viewOf({ ...former, progress }, "running");
  }

  /** Resolves once the replacement is stored. */
  async #begin(plan: Plan, password: string): Promise<void> {
    const { logger } = this.#components;
    const { signal } = this.#stopping;
    const { former } = plan;
    const record = new StoredProgress(this.#components, plan);
    const run = new RecoveryRun(this.#components, {
      sources: sourcesOf(plan, password),
      steps: plan.progress.steps,
      retryDelaysMs: RETRY_DELAYS_MS,
      store: (steps) => record.update(steps),
      signal,
    });
    this.#runs.set(former.node, run);
    const stored = record.begin();
    void stored
      .then(() => run.run())
      .then(() => record.end(run.steps))
      .catch((error: unknown) => {
        if (!signal.aborted)
          logger.warn({ node: former.node, error }, "A node's replacement was interrupted");
      })
      .finally(() => this.#runs.delete(former.node));
    await stored;
  }

  async list(call: CallContext): Promise<Replacement[]> {
    const newestFirst = (await this.#all()).toSorted((one, other) => other.savedAtMs - one.savedAtMs);
    return Promise.all(newestFirst.map((former) => this.#view(former, call)));
  }

  async get(nameOrId: string, call: CallContext): Promise<Replacement> {
    const former = findFormer(await this.#all(), nameOrId);
    if (former === undefined) throw new MeshError("NOT_FOUND", `There is no replacement of ${nameOrId}`);
    return this.#view(former, call);
  }

  async delete(nameOrId: string, call: CallContext): Promise<void> {
    const replacement = await this.get(nameOrId, call);
    if (replacement.state === "running") throw stillRunning(replacement);
    await this.#components.records.delete(replacement.node);
    await deleteUnsigned(this.#components.documents.mesh, replacement.node);
  }

  async inspect(oldNode: NodeId): Promise<z.infer<typeof inspectReplacement.output>> {
    const steps = this.#runs.get(oldNode)?.steps ?? null;
    const former = await this.#components.records.get(oldNode);
    return {
      steps,
      stored: former?.progress === undefined ? null : { hasEnded: former.progress.coordinator === null },
    };
  }

  /**
   * Stores a member's settings before its revocation, so that a crash in between cannot lose them.
   *
   * @returns a function that stores them again afterwards, as the member may have overwritten them; undefined if there is no need
   */
  async prepareRevocation(node: NodeId, call: CallContext): Promise<(() => Promise<void>) | undefined> {
    const { documents, logger, nodes, records } = this.#components;
    if (this.#runs.has(node) || node === nodes.self || !nodes.all().includes(node)) return undefined;
    const { former, pieces } = await saveNode(this.#components, node, (error) =>
      logger.warn({ node, error }, "Could not save all settings of a node that is being revoked"),
    );
    const record = await records.sign({ text: JSON.stringify(former) }, call);
    const store = async (): Promise<void> => {
      await storePieces(documents.mesh, node, pieces);
      await documents.mesh.collection(formerNodesCollection).put(node, record);
    };
    // The revocation may still be refused, and must then leave a replacement alone.
    if ((await records.get(node))?.progress === undefined) await store();
    return store;
  }

  /** Omits the settings that were saved for a revocation that did not happen. */
  async #all(): Promise<FormerNode[]> {
    const { nodes, records } = this.#components;
    const { inEffect } = await records.read();
    return inEffect.filter((former) => !isLeftOver(former, nodes.all()));
  }

  async #view(former: FormerNode, call: CallContext): Promise<Replacement> {
    const { calls, nodes } = this.#components;
    const { node: oldNode, progress } = former;
    if (progress === undefined) return viewOf(former, "waiting");
    const { coordinator: node } = progress;
    if (node === null) return viewOf(former, isDone(progress) ? "done" : "incomplete");
    try {
      const { steps, stored } = await calls.call(inspectReplacement, { node, oldNode }, call);
      if (steps !== null) return viewOf(former, "running", steps);
      // If it has ended, the final record is on its way here.
      return viewOf(former, stored?.hasEnded === true ? "running" : "interrupted");
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      return viewOf(former, nodes.all().includes(node) && nodes.isAlive(node) ? "running" : "interrupted");
    }
  }
}

function viewOf(
  { name, node, progress }: FormerNode,
  state: Replacement["state"],
  steps: ReplacementStep[] = progress?.steps ?? [],
): Replacement {
  const { keepName = false, newNode = null, remarks = [], stolen = false } = progress ?? {};
  return { node, name, newNode, stolen, keepName, state, steps, remarks };
}

function stillRunning({ name }: { readonly name: string }): MeshError {
  return new MeshError("ABORTED", `${name} is being replaced: wait until that has ended`);
}
