import type { Step } from "@pi-controller/feature/recovery";
import { MeshError } from "@pi-controller/schema";
import type { Plan } from "./plan.ts";
import type { ReplacementComponents } from "./ports.ts";
import { isDone } from "./records.ts";
import { addSuccessor, deletePieces, storePieces } from "./saved-data.ts";

/**
 * Keeps the signed record of a replacement that this node coordinates. Its methods throw a MeshError if the login has ended, the
 * disk is full, or another node has taken over.
 */
export class StoredProgress {
  readonly #components: Pick<ReplacementComponents, "documents" | "nodes" | "records">;
  readonly #plan: Plan;

  constructor(components: ReplacementComponents, plan: Plan) {
    this.#components = components;
    this.#plan = plan;
  }

  /** Stores the old node's settings, and makes this node the coordinator. */
  async begin(): Promise<void> {
    const { former, pieces, progress } = this.#plan;
    await storePieces(this.#components.documents.mesh, former.node, pieces);
    await this.#put(progress);
  }

  async update(steps: readonly Step[]): Promise<void> {
    await this.#requireTurn();
    await this.#put({ ...this.#plan.progress, steps: [...steps] });
  }

  /** Deletes the old node's settings, unless a step is left. */
  async end(steps: readonly Step[]): Promise<void> {
    await this.#requireTurn();
    const progress = { ...this.#plan.progress, steps: [...steps], coordinator: null };
    await this.#put(progress);
    if (isDone(progress)) await deletePieces(this.#components.documents.mesh, this.#plan.former.node);
  }

  async #put(progress: Plan["progress"]): Promise<void> {
    const { documents, nodes, records } = this.#components;
    const { former, request } = this.#plan;
    const text = JSON.stringify({ ...former, progress, ...(isDone(progress) && { saved: {} }) });
    await records.put({ text }, request.call);
    // Until the revocation, nothing has moved, and the user may choose another node.
    if (!nodes.all().includes(former.node)) await addSuccessor(documents.mesh, former.node, request.newNode);
  }

  /** A coordinator that was cut off or paused must not overwrite the progress of the new node, or of a rival replacement. */
  async #requireTurn(): Promise<void> {
    const { nodes, records } = this.#components;
    const { newNode, oldNode } = this.#plan.request;
    const progress = nodes.all().includes(oldNode) ? undefined : (await records.get(oldNode))?.progress;
    if (progress === undefined) return;
    const isTakenOver = newNode !== nodes.self && (progress.coordinator === newNode || isDone(progress));
    if (isTakenOver || progress.newNode !== newNode)
      throw new MeshError("ABORTED", `${nodes.nameOf(progress.newNode)} has taken over the replacement`);
  }
}
