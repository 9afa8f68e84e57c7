import type { GpioView } from "@pi-controller/hardware/schemas";
import { type CallContext, type Implementation, implement } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import * as contract from "./contract/index.ts";
import type { GpioBatch, GpioBatchResult } from "./contract/schemas/writes.ts";
import { isIdOf } from "./reservation-id.ts";
import type { GpioUseCases } from "./use-cases.ts";

export function pinProcedures(gpio: GpioUseCases): readonly Implementation[] {
  return [
    implement(contract.showPins, ({ id, levels }, context) =>
      gpio.node(id, context, levels?.split(",").map(Number)),
    ),
    implement(contract.listReservations, (query, context) => gpio.list(query, context)),
    implement(contract.reservePin, async (request, context) => {
      context.tell?.({ target: `${request.resource} of ${request.node} in ${request.namespace}` });
      return named(await gpio.reserve(request, context), context);
    }),
    implement(
      contract.watchPins,
      (query, context) => gpio.watch(query, context),
      ({ changes }, { node, limit }) =>
        changes.length <= limit &&
        // A node may report only its own pins, so that it cannot forge changes of another node's reservation.
        changes.every(
          (each) => each.node === node && (each.reservation === null || isIdOf(node, each.reservation)),
        ),
    ),
    implement(contract.getReservation, ({ id }, context) => gpio.get(id, context)),
    implement(contract.releasePin, ({ id, ...options }, context) => gpio.release(id, options, context)),
    implement(contract.renewPin, ({ id, ...renewal }, context) => gpio.renew(id, renewal, context)),
    implement(contract.setPinMode, async ({ id, ...change }, context) =>
      named(await gpio.setMode(id, change, context), context),
    ),
    implement(contract.transferPin, async ({ id, ...transfer }, context) => {
      const view = await gpio.transfer(id, transfer, context);
      context.tell?.({ target: `${nameOf(view)} to ${view.holder.userName}` });
      return view;
    }),
    // Must precede the procedures whose `{id}` would match `batch`.
    {
      ...implement(contract.writePins, async (batch, context) => {
        const result = await gpio.batch(batch, context);
        context.tell?.({ target: ownersOf(result), refusal: refusalIn(result) });
        return result;
      }),
      turnsOff: ({ writes }: GpioBatch) => writes.some(gpio.turnsOff),
    },
    {
      ...implement(contract.writePin, async ({ id, ...write }, context) =>
        named(await gpio.write(id, write, context), context),
      ),
      turnsOff: gpio.turnsOff,
    },
    implement(contract.transferI2c, ({ id, ...steps }, context) => gpio.i2c(id, steps, context)),
    implement(contract.transferSpi, ({ id, ...transfers }, context) => gpio.spi(id, transfers, context)),
    implement(contract.scanI2c, ({ id, bus }, context) => gpio.scan(id, bus, context)),
    implement(contract.listStops, (_, context) => gpio.stops(context)),
    implement(contract.stopAllPins, (request, context) => gpio.stop(allNodes(context), request, context)),
    implement(contract.clearStopOfAll, ({ stops }, context) =>
      gpio.clear(allNodes(context), context, stops?.split(",")),
    ),
    implement(contract.stopPins, ({ id, ...request }, context) => gpio.stop(id, request, context)),
    implement(contract.clearStop, ({ id, stops }, context) => gpio.clear(id, context, stops?.split(","))),
  ];
}

function allNodes({ tell }: CallContext): NodeId | null {
  tell?.({ target: "all nodes" });
  return null;
}

function named(view: GpioView, { tell }: CallContext): GpioView {
  tell?.({ target: nameOf(view) });
  return view;
}

/** Names a reservation for the audit log. */
function nameOf({ id, resource, nodeName, namespace }: GpioView): string {
  return `${id} (${resource} of ${nodeName} in ${namespace})`;
}

/** Finds a refusal in a batch, which is audited even if other writes succeeded. */
function refusalIn({ results }: GpioBatchResult): MeshError | undefined {
  const refused = results.find(({ error }) => error?.code === "PERMISSION_DENIED");
  return refused && new MeshError("PERMISSION_DENIED", `Not allowed to write to ${refused.id}`);
}

const MAX_NAMED = 8;

/** The id prefixes of the nodes whose pins were written. */
function ownersOf({ results }: GpioBatchResult): string {
  const written = results.filter(({ ok }) => ok);
  if (written.length === 0) return "no pin";
  const owners = [...new Set(written.map(({ id }) => id.slice(0, 8)))].sort();
  const more = owners.length - MAX_NAMED;
  return `pins of ${owners.slice(0, MAX_NAMED).join(", ")}${more > 0 ? ` and ${more} more nodes` : ""}`;
}
