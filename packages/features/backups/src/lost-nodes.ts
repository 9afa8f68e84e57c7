import { readFile } from "node:fs/promises";
import type { WritableDocument } from "@pi-controller/document";
import type { FeatureContext } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import type { FileStore } from "@pi-controller/files";
import { type CallContext, procedure } from "@pi-controller/procedures";
import type { Logger } from "@pi-controller/runtime";
import { MeshError, type NodeId, nodeNameSchema } from "@pi-controller/schema";
import { type ReplacementResult, replaceLostNode } from "./contract/index.ts";
import { type LostParts, lostPartsSchema, TAKEN_OVER } from "./lost-files.ts";
import type { UnsignedLostNodes } from "./migrations/lost-nodes.ts";
import {
  type ListedNode,
  lostNodesCollection,
  signedLostNodes,
  takeoversCollection,
  unfinishedRestore,
} from "./records.ts";

/** A user's request has 8 s. */
const FETCH_TIMEOUT_MS = 6_000;
/** The id of a restore's step for an emergency stop, in any layer. Its key is a node's name if the stop is of one node. */
const STOP_STEP = /^(?:earlier-)*emergency-stops\/(?<key>.+)$/;
const AWAITS_STOP =
  "An emergency stop held its outputs, so the restore sets that stop first. Clear it when that is safe, and continue the restore";

/** The part of `backups.replace-node` that runs on the chosen machine. Only the user's own node can sign the rest. */
export const takeOverLostNode = procedure({
  name: "lost-node-successor.take-over",
  summary: "Give this node the name, labels, reservations and devices of a lost node",
  input: replaceLostNode.input,
  output: replaceLostNode.output,
  right: replaceLostNode.right,
  effect: "write",
  at: ({ node }) => node,
});

export interface LostNodesComponents {
  readonly mesh: WritableDocument;
  readonly own: WritableDocument;
  readonly files: Pick<FileStore, "fetch">;
  readonly trust: Parameters<typeof signedLostNodes>[1];
  readonly unsigned: Pick<UnsignedLostNodes, "all" | "partsOf" | "withHistory">;
  readonly roster: Pick<FeatureContext["roster"], "describeSelf">;
  readonly parts: () => readonly BackupPart[];
  /** Signs a node's labels as the calling user. */
  readonly confirmLabels: (node: NodeId, labels: ListedNode["labels"], call: CallContext) => Promise<void>;
  readonly logger: Logger;
}

/** The nodes of the mesh that this one was restored from. Each waits for a machine to replace it. */
export class LostNodes {
  readonly #components: LostNodesComponents;

  constructor(components: LostNodesComponents) {
    this.#components = components;
  }

  /** Sorted by name. */
  all(): ListedNode[] {
    const { mesh, trust, unsigned } = this.#components;
    return [...signedLostNodes(mesh, trust), ...unsigned.all()].sort((one, other) =>
      one.name < other.name ? -1 : 1,
    );
  }

  /** @throws MeshError UNAVAILABLE if no node that is up has the file */
  async partsOf({ file, id, name }: ListedNode): Promise<LostParts> {
    if (file === undefined) return this.#components.unsigned.partsOf(id);
    const signal = AbortSignal.timeout(FETCH_TIMEOUT_MS);
    const path = await this.#components.files.fetch(file, { signal }).catch((cause: unknown) => {
      const message = `Could not fetch the reservations and devices of ${name}. Start the node that the mesh was restored on, and try again`;
      throw new MeshError("UNAVAILABLE", message, { cause });
    });
    return lostPartsSchema.parse(JSON.parse(await readFile(path, "utf8")));
  }

  /**
   * Gives this machine a lost node's name, labels, reservations and devices. If one fails, for example because its bus is
   * disabled, the node stays listed so that the user can try again. If the restore has yet to bring back an emergency stop that held the
   * node, the machine gets only the name and labels, and the restore does the rest after the stop.
   *
   * @param nameOrId the id is safer, because a hostile member may have taken the same name
   * @throws MeshError NOT_FOUND; ALREADY_EXISTS if another node has taken the name; as `partsOf`
   */
  async replaceWithSelf(nameOrId: string, correlationId: string): Promise<ReplacementResult> {
    const { logger, mesh, own, roster, unsigned } = this.#components;
    const node = this.#get(nameOrId);
    const { displayName, id, labels, name } = node;
    const open = own.collection(takeoversCollection).get(id)?.open;
    if (open?.length === 0) {
      await this.forget(id);
      return { reservations: 0, problems: [] };
    }
    // It comes first, because a node that moves to new keys repeats this until it has the file.
    const saved = await (node.file === undefined ? unsigned.withHistory(node) : this.partsOf(node));
    const update = { name, labels, ...(displayName === undefined ? {} : { displayName }) };
    await roster.describeSelf(update, { correlationId });
    if (this.#awaitsStop(name)) return { reservations: 0, problems: [AWAITS_STOP] };
    const result = await this.#takeOverObjects(id, saved, open);
    const { problems } = result;
    if (problems.length === 0) await mesh.collection(lostNodesCollection).delete(id);
    else logger.warn({ correlationId, node: name, problems }, "Could not take over all of a lost node");
    return result;
  }

  /** Signs the labels that a machine has taken over, so that templates follow them. Never rejects, because the takeover is done. */
  async signLabels({ file, labels, name }: ListedNode, successor: NodeId, call: CallContext): Promise<void> {
    const { confirmLabels, logger } = this.#components;
    const maySign =
      call.requester.refusal({ verb: "update", resource: "nodes", name: successor }) === undefined;
    // Any member can have written the labels of a record from 0.4.0.
    if (file === undefined || !maySign) return;
    await confirmLabels(successor, labels, call).catch((error: unknown) =>
      logger.warn({ error, node: name }, "Could not sign the labels of a replaced node"),
    );
  }

  /** Discards a lost node with its reservations and devices. @throws MeshError NOT_FOUND */
  async forget(nameOrId: string): Promise<void> {
    await this.#components.mesh.collection(lostNodesCollection).delete(this.#get(nameOrId).id);
  }

  /** @param earlier the ids of the objects that an earlier attempt has left */
  async #takeOverObjects(
    node: NodeId,
    saved: LostParts,
    earlier?: readonly string[],
  ): Promise<ReplacementResult> {
    const result: ReplacementResult = { reservations: 0, problems: [] };
    const tasks = (await this.#tasksOf(saved)).filter(({ id }) => earlier?.includes(id) ?? true);
    const open = new Set(tasks.map(({ id }) => id));
    try {
      for (const { id, part, task } of tasks) {
        try {
          await task.run();
          open.delete(id);
          if (part === "reservations") result.reservations++;
        } catch (error) {
          // A temporary failure has nothing to do with this object.
          if (!(error instanceof MeshError) || error.code === "UNAVAILABLE") throw error;
          result.problems.push(`${task.title}: ${error.message}`);
        }
      }
    } finally {
      await this.#components.own.collection(takeoversCollection).put(node, { open: [...open] });
    }
    return result;
  }

  /** A part that this version cannot read is skipped, which the founding of the mesh has reported. */
  async #tasksOf(saved: LostParts) {
    const byPart = TAKEN_OVER.map(async (name) => {
      const part = this.#components.parts().find((each) => each.name === name);
      const parsed = part?.schema.safeParse(saved[name]);
      const tasks = parsed?.success ? await part?.takeOver?.(parsed.data) : undefined;
      return (tasks ?? []).map((task) => ({ id: `${name}/${task.key}`, part: name, task }));
    });
    return (await Promise.all(byPart)).flat();
  }

  #awaitsStop(name: string): boolean {
    const steps = unfinishedRestore(this.#components.mesh)?.remaining ?? [];
    return steps
      .flatMap(({ id }) => STOP_STEP.exec(id)?.groups?.["key"] ?? [])
      .some((key) => key === name || !nodeNameSchema.safeParse(key).success);
  }

  #get(nameOrId: string): ListedNode {
    const found = this.all().find(({ id, name }) => name === nameOrId || id === nameOrId);
    if (found !== undefined) return found;
    throw new MeshError("NOT_FOUND", `Lost node ${nameOrId} not found`);
  }
}
