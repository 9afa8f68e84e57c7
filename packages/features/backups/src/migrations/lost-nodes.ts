// The lost nodes of a mesh that 0.4.0 or earlier has restored, or given new keys. Only the authority could sign them, so they are read as
// they were stored. A mesh that was founded later ignores these records, because any member can write them.
import { defineCollection } from "@pi-controller/document";
import type { FeatureContext } from "@pi-controller/feature";
import { type BackupPart, type SavedNode, savedNodeSchema } from "@pi-controller/feature/backup";
import { stateList } from "@pi-controller/feature/state";
import { answerRequest, askPeer, peerMethod } from "@pi-controller/mesh";
import { backgroundService, type Service } from "@pi-controller/runtime";
import { MeshError, type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { SavedParts } from "../format/mesh-content.ts";
import type { LostParts } from "../lost-files.ts";
import type { manifest } from "../manifest.ts";
import { type ListedNode, listedLostNodes, lostNodesCollection } from "../records.ts";

/** A user's request has 8 s. */
const TIMEOUT_MS = 6_000;
const objectSchema = z.looseObject({ node: z.string() });
const objectsSchema = z.array(objectSchema);

/** By `NODE/RESOURCE`. */
const reservationsCollection = defineCollection({
  name: "lost-reservations",
  backup: { part: "reservations" },
  schema: objectSchema,
});
/** By name. */
const devicesCollection = defineCollection({
  name: "lost-devices",
  backup: { part: "devices" },
  schema: objectSchema,
});
/** By the id of a lost node: the member that has its history in a file. */
const holdersCollection = defineCollection({
  name: "lost-history",
  backup: { part: "history" },
  schema: z.object({ holder: nodeIdSchema }),
});

export const lostHistoryFormat = stateList(objectSchema, { isRemovedWhenEmpty: true });
const historyMethod = peerMethod({
  name: "backups.lost-history",
  input: z.object({ node: nodeIdSchema }),
  output: objectsSchema,
});

/** What `restored.json` has in place of `lost`, if the upgrade has interrupted the founding. */
export const unsignedFieldsSchema = z.object({
  nodes: z.array(savedNodeSchema).optional(),
  reservations: objectsSchema.optional(),
});

export interface UnsignedLostNodesComponents
  extends Pick<FeatureContext<typeof manifest>, "documents" | "network" | "nodes" | "state"> {
  readonly trust: { readonly view: { readonly foundingFormat?: number | undefined } };
  readonly parts: () => readonly BackupPart[];
}

export class UnsignedLostNodes {
  readonly service: Service;
  readonly #components: UnsignedLostNodesComponents;

  constructor(components: UnsignedLostNodesComponents) {
    this.#components = components;
    this.service = backgroundService("history of lost nodes", (subscriptions) =>
      subscriptions.add(
        components.network.handle(historyMethod.name, ({ payload }) =>
          answerRequest(historyMethod, payload, ({ node }) => this.#heldHistory(node)),
        ),
      ),
    );
  }

  all(): ListedNode[] {
    const { documents, trust } = this.#components;
    if (trust.view.foundingFormat !== undefined) return [];
    return listedLostNodes(documents.mesh).flatMap((node) => {
      if ("signature" in node) return [];
      const { devices, reservations } = this.partsOf(node.id);
      return { ...node, devices: devices.length, reservations: reservations.length };
    });
  }

  /** Without the history, which only one node has. */
  partsOf(lost: NodeId): LostParts {
    const { documents, parts } = this.#components;
    // One invalid record must not make the whole part unreadable.
    const validIn = (collection: typeof devicesCollection, part: string) => {
      const schema = parts().find(({ name }) => name === part)?.schema;
      const all = documents.mesh.collection(collection).all();
      return all.filter((each) => each.node === lost && schema?.safeParse([each]).success);
    };
    return {
      reservations: validIn(reservationsCollection, "reservations"),
      devices: validIn(devicesCollection, "devices"),
      history: [],
    };
  }

  /** @throws MeshError UNAVAILABLE while the member that has the history is down */
  async withHistory({ id, name }: SavedNode): Promise<LostParts> {
    const { documents, network, nodes } = this.#components;
    const holder = documents.mesh.collection(holdersCollection).get(id)?.holder;
    if (holder === undefined || !nodes.all().includes(holder)) return this.partsOf(id);
    const history = await (holder === nodes.self
      ? this.#heldHistory(id)
      : askPeer(network, holder, historyMethod, { node: id }, { timeoutMs: TIMEOUT_MS })
    ).catch((cause: unknown) => {
      const message = `Could not fetch the history of ${name} from ${nodes.nameOf(holder)}. Start that node, or revoke it, and try again`;
      throw new MeshError("UNAVAILABLE", message, { cause });
    });
    return { ...this.partsOf(id), history };
  }

  /** Stores the lost nodes of an interrupted founding, as that release would have. */
  async publish(
    { nodes: lost, reservations = [] }: z.infer<typeof unsignedFieldsSchema>,
    saved: SavedParts,
  ): Promise<void> {
    if (lost === undefined) return;
    const { documents, nodes, state } = this.#components;
    const objectsIn = (part: string) => objectsSchema.safeParse(saved[part]).data ?? [];
    await state.open("lostHistory", lostHistoryFormat).replace(objectsIn("history"));
    await documents.mesh.transact((transaction) => {
      for (const node of lost) {
        transaction.put(lostNodesCollection, node.id, node);
        transaction.put(holdersCollection, node.id, { holder: nodes.self });
      }
      for (const each of reservations)
        transaction.put(reservationsCollection, `${each.node}/${String(each["resource"])}`, each);
      for (const each of objectsIn("devices")) transaction.put(devicesCollection, String(each["name"]), each);
    });
  }

  async #heldHistory(lost: NodeId): Promise<LostParts["history"]> {
    const file = this.#components.state.open("lostHistory", lostHistoryFormat);
    await file.load();
    return file.all().filter(({ node }) => node === lost);
  }
}
