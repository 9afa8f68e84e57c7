// After a mesh is restored, the founding node holds the daily values of the lost nodes until machines replace them.

import { defineCollection } from "@pi-controller/document";
import type { MeshContext } from "@pi-controller/feature";
import { type State, stateList } from "@pi-controller/feature/state";
import { answerRequest, askPeer } from "@pi-controller/mesh";
import { MeshError, type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { ChangeLog } from "../changes/change-log.ts";
import type { LocalHistory } from "../local-history.ts";
import { restoreSeries } from "./changes.ts";
import { lostDaysMethod, type SavedHistory, savedHistorySchema, TIMEOUT_MS } from "./saved.ts";

export interface LostDaysComponents
  extends Pick<MeshContext, "documents" | "network" | "nodes" | "timeZone"> {
  readonly changes: ChangeLog;
  readonly history: LocalHistory;
  readonly state: State<"lostHistory">;
}

export const lostHistoryFormat = stateList(savedHistorySchema.element, { isRemovedWhenEmpty: true });

/** By the id of a lost node. The values themselves are too large for a document. */
const holdersCollection = defineCollection({
  name: "lost-history",
  backup: { part: "history" },
  schema: z.object({ holder: nodeIdSchema }),
});

export async function holdDays(
  { documents, nodes, state }: LostDaysComponents,
  saved: SavedHistory,
): Promise<void> {
  await documents.mesh.transact((transaction) => {
    for (const lost of new Set(saved.map(({ node }) => node))) {
      transaction.put(holdersCollection, lost, { holder: nodes.self });
    }
  });
  await state.open("lostHistory", lostHistoryFormat).replace(saved);
}

/** @returns why the history could not be restored, if it could not */
export async function takeOverDays(components: LostDaysComponents, lost: NodeId): Promise<string[]> {
  const { documents, nodes } = components;
  const holder = documents.mesh.collection(holdersCollection).get(lost)?.holder;
  if (holder === undefined || !nodes.all().includes(holder)) return [];
  try {
    for (const series of await fetchDays(components, holder, lost)) await restoreSeries(components, series);
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    return [`History stored on ${nodes.nameOf(holder)}: ${error.message}`];
  }
  await releaseDays(components, lost);
  return [];
}

export async function releaseDays(components: LostDaysComponents, lost: NodeId): Promise<void> {
  const holders = components.documents.mesh.collection(holdersCollection);
  if (holders.get(lost) === undefined) return;
  await holders.delete(lost);
  await removeUnneeded(components);
}

/** Removes the file once every lost node is replaced or forgotten. */
export async function removeUnneeded({ documents, state }: LostDaysComponents): Promise<void> {
  if (documents.mesh.collection(holdersCollection).all().length > 0) return;
  if (state.exists("lostHistory")) await state.open("lostHistory", lostHistoryFormat).replace([]);
}

export function answerLostDays(components: LostDaysComponents, payload: Uint8Array): Promise<Uint8Array> {
  return answerRequest(lostDaysMethod, payload, ({ node }) => heldDays(components, node));
}

async function fetchDays(
  components: LostDaysComponents,
  holder: NodeId,
  lost: NodeId,
): Promise<SavedHistory> {
  const { network } = components;
  if (holder === network.self) return heldDays(components, lost);
  return askPeer(network, holder, lostDaysMethod, { node: lost }, { timeoutMs: TIMEOUT_MS });
}

async function heldDays({ state }: LostDaysComponents, lost: NodeId): Promise<SavedHistory> {
  const file = state.open("lostHistory", lostHistoryFormat);
  await file.load();
  return file.all().filter(({ node }) => node === lost);
}
