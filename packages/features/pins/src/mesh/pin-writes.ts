import type { GpioView, ReservationId } from "@pi-controller/hardware/schemas";
import { type CallContext, isAway } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { GpioBatch, GpioBatchResult, GpioWrite } from "../contract/schemas/writes.ts";
import type { PinWrite, WriteResult } from "../owner/pin-owner.ts";
import { remaining, withTimeout } from "./call-context.ts";
import type { DesiredValues } from "./desired-values.ts";
import { pinOwner } from "./owner-procedures.ts";
import type { GpioUseCaseComponents } from "./ports.ts";
import type { ReservationViews } from "./reservation-views.ts";

type Components = Pick<GpioUseCaseComponents, "procedures" | "network" | "nodes" | "clock"> & {
  readonly nodeOf: (id: ReservationId) => NodeId;
  readonly turnsOff: (write: PinWrite) => boolean;
  readonly views: ReservationViews;
  readonly desired: DesiredValues;
};

/** Implements `GpioUseCases.write`. If the owner is unreachable, the write is deferred on request. */
export async function writePin(
  components: Components,
  id: ReservationId,
  write: GpioWrite,
  context: CallContext,
): Promise<GpioView> {
  const { clock, desired, network, nodeOf, nodes, procedures, views } = components;
  const node = nodeOf(id);
  const left = remaining(context, clock);
  const { token, value, applyWithinMs } = write;
  // Leave time to store a deferred write.
  const mine = applyWithinMs === undefined ? context : withTimeout(context, context.timeoutMs / 2);
  const startedMs = clock.monotonic();
  let results: readonly WriteResult[];
  try {
    results = await procedures.call(pinOwner.write, { node, writes: [{ id, token, value }] }, mine);
  } catch (error) {
    if (applyWithinMs === undefined || node === network.self || !isAway(error, nodes.stateOf(node)))
      throw error;
    // Such a client has sent the write again through another node, and perhaps later ones.
    if (context.clientEpoch !== undefined && context.isAbandoned?.() === true) throw error;
    const timing = { applyWithinMs, waitedMs: clock.monotonic() - startedMs };
    const record = await desired.leave(id, node, write, timing, left());
    return views.ofRecord(node, record);
  }
  // The owner has answered, so it is reachable whatever the result.
  const [result] = results;
  if (result === undefined) throw new MeshError("INTERNAL", "No result was returned for a write");
  if ("error" in result) throw errorOfWrite(result.error);
  await desired.withdraw(id, node);
  // Build the response without another request if the owner's record is known here.
  const record = views.recordOf(node, id);
  if (record !== undefined) {
    const kept = record.keep ? { ...record, desired: { ...record.desired, ...value } } : record;
    return views.ofWrite(node, kept, result.observed, new Date(clock.now()).toISOString());
  }
  const [owned] = await procedures.call(pinOwner.list, { node, ids: [id] }, left());
  if (owned === undefined)
    throw new MeshError("NOT_FOUND", "The value was set, but the reservation has since ended");
  return views.ofOwner(node, owned);
}

/** The share of the timeout that each node gets, so that the caller still receives the other nodes' results. */
const TIME_FRACTION = 0.9;

/**
 * Writes to pins on many nodes concurrently, with one request per node.
 *
 * @returns one result per write, in order; a failed node or write never causes a rejection
 */
export async function writeBatch(
  { nodeOf, procedures, turnsOff }: Pick<Components, "nodeOf" | "procedures" | "turnsOff">,
  { writes }: GpioBatch,
  context: CallContext,
): Promise<GpioBatchResult> {
  const results: (WriteResult | undefined)[] = writes.map(() => undefined);
  const groups = new Map<NodeId, { readonly index: number; readonly write: PinWrite }[]>();
  for (const [index, write] of writes.entries()) {
    try {
      if (context.overLimit !== undefined && !turnsOff(write)) throw context.overLimit;
      const owner = nodeOf(write.id);
      groups.set(owner, [...(groups.get(owner) ?? []), { index, write }]);
    } catch (error) {
      results[index] = failed(write.id, error);
    }
  }
  const brief = withTimeout(context, context.timeoutMs * TIME_FRACTION);
  const running = [...groups].map(async ([node, group]) => {
    const asked = group.map(({ write }) => write);
    const made = await procedures
      .call(pinOwner.write, { node, writes: asked }, brief)
      .catch((error: unknown) => asked.map(({ id }) => failed(id, error)));
    for (const [place, { index }] of group.entries()) results[index] = made[place];
  });
  await Promise.all(running);
  return { results: writes.map(({ id }, index) => shown(id, results[index])) };
}

export function errorOfWrite({
  code,
  detail,
  reason,
}: Extract<WriteResult, { error: object }>["error"]): MeshError {
  return new MeshError(code, detail, reason === undefined ? {} : { reason });
}

/** @throws the error itself if it is not a MeshError */
function failed(id: ReservationId, error: unknown): WriteResult {
  if (!(error instanceof MeshError)) throw error;
  return { id, error: { code: error.code, reason: error.details.reason, detail: error.message } };
}

function shown(id: ReservationId, result: WriteResult | undefined): GpioBatchResult["results"][number] {
  if (result === undefined) throw new MeshError("INTERNAL", "No result was returned for a write");
  return "error" in result
    ? { id, ok: false, observed: null, error: result.error }
    : { id, ok: true, observed: result.observed, error: null };
}
