import type { CallContext } from "@pi-controller/procedures";
import { isAway, type MeshNodes, type Procedures } from "@pi-controller/procedures";
import type { Clock } from "@pi-controller/runtime";
import {
  type GpioView,
  type GpioWrite,
  MeshError,
  type NodeId,
  type Observed,
  type ReservationId,
} from "@pi-controller/schema";
import type { WriteResult } from "../owner/pin-owner.ts";
import type { DesiredValues } from "./desired-values.ts";
import type { NodeRouter } from "./node-router.ts";
import { pinOwner } from "./owner-procedures.ts";
import type { ReservationViews } from "./reservation-views.ts";
import { remaining, withTimeout } from "./time-left.ts";

interface Components {
  readonly procedures: Pick<Procedures, "call">;
  readonly router: NodeRouter;
  readonly nodes: Pick<MeshNodes, "stateOf">;
  readonly views: ReservationViews;
  readonly desired: DesiredValues;
  readonly clock: Clock;
}

/** As `GpioUseCases.write`: where the owner is away, the value is left for it if that was asked for. */
export async function writePin(
  components: Components,
  id: ReservationId,
  write: GpioWrite,
  context: CallContext,
): Promise<GpioView> {
  const { clock, desired, nodes, procedures, router, views } = components;
  const node = router.ownerOf(id);
  const left = remaining(context, clock);
  const { token, value, applyWithinMs } = write;
  // Some of the time is needed to leave the value for later.
  const mine = applyWithinMs === undefined ? context : withTimeout(context, context.timeoutMs / 2);
  let results: readonly WriteResult[];
  try {
    results = await procedures.call(pinOwner.write, { node, writes: [{ id, token, value }] }, mine);
  } catch (error) {
    if (applyWithinMs === undefined || node === router.self || !isAway(error, nodes.stateOf(node)))
      throw error;
    const record = await desired.leave(id, node, write, applyWithinMs, left());
    return views.ofRecord(node, record);
  }
  // From here on its owner has answered: whatever that says, it is there.
  const [result] = results;
  if (result === undefined) throw new MeshError("INTERNAL", "A write has no result");
  if ("error" in result) throw new MeshError(result.error.code, result.error.detail);
  await desired.withdraw(id, node);
  return written(components, node, write, result, left);
}

/** What was written, without asking the owner again where it has told of the reservation. */
async function written(
  { clock, procedures, views }: Components,
  node: NodeId,
  { value }: GpioWrite,
  { id, observed }: { readonly id: ReservationId; readonly observed: Observed },
  left: () => CallContext,
): Promise<GpioView> {
  const record = views.recordOf(node, id);
  if (record !== undefined) {
    const shown = record.keep ? { ...record, desired: { ...record.desired, ...value } } : record;
    return views.ofWrite(node, shown, observed, new Date(clock.now()).toISOString());
  }
  const [owned] = await procedures.call(pinOwner.list, { node, ids: [id] }, left());
  if (owned === undefined)
    throw new MeshError("NOT_FOUND", "The value was set, but the reservation has ended since");
  return views.ofOwner(node, owned);
}
