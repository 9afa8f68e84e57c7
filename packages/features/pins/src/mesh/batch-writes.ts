import type { CallContext, Procedures } from "@pi-controller/procedures";
import {
  type GpioBatch,
  type GpioBatchResult,
  MeshError,
  type NodeId,
  type ReservationId,
} from "@pi-controller/schema";
import type { PinWrite, WriteResult } from "../owner/pin-owner.ts";
import type { NodeRouter } from "./node-router.ts";
import { pinOwner } from "./owner-procedures.ts";
import { withTimeout } from "./time-left.ts";

/** What one node takes of the time: whoever asks still hears what became of the other nodes' pins. */
const TIME_FRACTION = 0.9;

/**
 * Writes to pins of many nodes: those of one node in one request, all nodes at the same time.
 *
 * @returns one result each, in the order of the writes; never rejects for what one node or write ended with
 */
export async function writeBatch(
  {
    procedures,
    router,
  }: { readonly procedures: Pick<Procedures, "call">; readonly router: Pick<NodeRouter, "ownerOf"> },
  { writes }: GpioBatch,
  context: CallContext,
): Promise<GpioBatchResult> {
  const results: (WriteResult | undefined)[] = writes.map(() => undefined);
  const groups = new Map<NodeId, { readonly index: number; readonly write: PinWrite }[]>();
  for (const [index, write] of writes.entries()) {
    try {
      const owner = router.ownerOf(write.id);
      groups.set(owner, [...(groups.get(owner) ?? []), { index, write }]);
    } catch (error) {
      results[index] = failed(write.id, error);
    }
  }
  const brief = withTimeout(context, context.timeoutMs * TIME_FRACTION);
  const run = async (
    node: NodeId,
    group: readonly { readonly index: number; readonly write: PinWrite }[],
  ) => {
    const asked = group.map(({ write }) => write);
    const made = await procedures
      .call(pinOwner.write, { node, writes: asked }, brief)
      .catch((error: unknown) => asked.map(({ id }) => failed(id, error)));
    for (const [place, { index }] of group.entries()) results[index] = made[place];
  };
  await Promise.all([...groups].map(([node, group]) => run(node, group)));
  return { results: writes.map(({ id }, index) => shown(id, results[index])) };
}

/** @throws what is no error of ours */
function failed(id: ReservationId, error: unknown): WriteResult {
  if (!(error instanceof MeshError)) throw error;
  return { id, error: { code: error.code, detail: error.message } };
}

function shown(id: ReservationId, result: WriteResult | undefined): GpioBatchResult["results"][number] {
  if (result === undefined) throw new MeshError("INTERNAL", "A write has no result");
  return "error" in result
    ? { id, ok: false, observed: null, error: result.error }
    : { id, ok: true, observed: result.observed, error: null };
}
